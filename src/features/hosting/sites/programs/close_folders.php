<?php
// Written by Nonet. Has nginx do what the files .htaccess of a site say, although it does not read them:
//   php close_folders.php FOLDER      prints what it closed, and pages that moved
// FOLDER is that of a site, or what visitors see of it. A closed folder loses its rights for all but its owner, so nobody gets what comes there later, while
// PHP, which runs as the owner, keeps it. For each closed path and each page that moved, nginx finds a file in FOLDER/.nonet.
// The lines that nginx does not follow are listed there too, for `/site status`.
// An import does this before the first visitor, and cron again, because people and plugins bring such files later, too.

require __DIR__ . '/find_pages.php';
require __DIR__ . '/list_unfollowed.php';

/** Files below a folder, by their paths there. */
function list_marks(string $folder): array {
  if (!is_dir($folder)) return [];
  $found = new RecursiveIteratorIterator(new RecursiveDirectoryIterator($folder, FilesystemIterator::SKIP_DOTS));
  return array_map(fn($file) => substr($file, strlen($folder) + 1), array_keys(iterator_to_array($found)));
}

umask(022);
$folder = find_pages($argv[1]);
$rules = read_htaccess($folder);
$closed = $rules['closed'] === ['.'] ? array_filter(scandir($folder), fn($name) => $name[0] !== '.') : $rules['closed'];
$marks = [];
foreach ($closed as $path) $marks["closed/$path"] = '';
foreach ($rules['redirects'] as $redirect) {
  $from = preg_replace('~/+~', '/', $redirect['from']);
  if (preg_match('~/\.\.?(?:/|$)|\0~', $from)) continue;
  $text = json_encode(['from' => $from] + $redirect, JSON_INVALID_UTF8_SUBSTITUTE);
  $marks["moved$from="] ??= $text;
  // nginx looks for what is below a folder of the first two levels only.
  if ($redirect['below']) $marks['moved' . (substr_count($from, '/') <= 2 ? "$from=all" : "$from/=")] ??= $text;
}
$unfollowed = list_unfollowed($folder, $rules);
if ($unfollowed['count'] > 0) $marks['unfollowed'] = json_encode($unfollowed, JSON_INVALID_UTF8_SUBSTITUTE);

$known = list_marks("$folder/.nonet");
foreach (array_diff($known, array_keys($marks)) as $mark) {
  unlink("$folder/.nonet/$mark");
  $path = "$folder/" . substr($mark, strlen('closed/'));
  if (str_starts_with($mark, 'closed/') && is_dir($path) && !is_link($path)) chmod($path, fileperms($path) & 07777 | 0055);
}
foreach ($marks as $mark => $text) {
  $file = "$folder/.nonet/$mark";
  if (!is_dir(dirname($file))) @mkdir(dirname($file), 0755, true);
  if (@file_get_contents($file) !== $text) file_put_contents($file, $text);
}
foreach ($closed as $path) {
  $mode = fileperms("$folder/$path") & 07777;
  if (is_dir("$folder/$path") && !is_link("$folder/$path") && ($mode & 0077) !== 0) chmod("$folder/$path", $mode & ~0077);
}
foreach (array_diff(array_keys($marks), $known) as $mark) echo $mark, "\n";
