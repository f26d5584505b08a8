<?php
// Written by Nonet. Asks Apache whether it accepts the .htaccess files of a site, as the site's own user:
//   php check_htaccess.php FOLDER DOCUMENT-ROOT [follow-links]
// FOLDER has a version or a release, and DOCUMENT-ROOT is relative to it. Prints each refused line with its file, and fails if
// there is one. Changes nothing.
declare(strict_types=1);

require dirname(__DIR__) . '/find_pages.php';

/** The bot reads the last 3000 bytes. */
const MOST_LINES = 8;
const UNKNOWN = 'NotForHtaccess';

/** @return list<string> the files that Apache reads: those in and below the document root, and those on the way there */
function list_files(string $top, string $pages, bool $follows_links): array {
  $find = ['find', $follows_links ? '-L' : '-H', $pages, '-name', '.htaccess', '-type', 'f', '-print0'];
  $process = proc_open($find, [1 => ['pipe', 'w'], 2 => ['null']], $pipes);
  $files = array_filter(explode("\0", (string) stream_get_contents($pipes[1])));
  proc_close($process);
  for ($folder = dirname($pages); strlen($folder) >= strlen($top); $folder = dirname($folder)) {
    if (is_file("$folder/.htaccess")) $files[] = "$folder/.htaccess";
  }
  sort($files);
  return $files;
}

/** @return array<int, string> the lines by the number at which each begins; a backslash at the end continues one */
function split_lines(string $text): array {
  $lines = [];
  $start = null;
  foreach (preg_split('~\r?\n~', preg_replace('~^\xEF\xBB\xBF~', '', $text)) as $index => $line) {
    $start ??= $index + 1;
    $is_continued = str_ends_with($line, '\\');
    $lines[$start] = ($lines[$start] ?? '') . ($is_continued ? substr($line, 0, -1) : $line);
    if (!$is_continued) $start = null;
  }
  return $lines;
}

/**
 * Apache can only test its main configuration, which may say more than .htaccess. So a directive that is not for .htaccess gets a
 * name that Apache refuses, unless it stands in a section that Apache skips.
 * @param list<string> $directives in lower case
 */
function translate_line(string $line, array $directives): string {
  $word = '(?:"(?:[^"\\\\]|\\\\.)*"|\'(?:[^\'\\\\]|\\\\.)*\'|[^\s"\']\S*)';
  if (preg_match("~^\s*php_(?:value|flag)\s+$word\s+$word\s*$~i", $line)) return '';
  if (!preg_match('~^\s*(</?|)([^\s#>][^\s>]*)~', $line, $found)) return $line;
  [, $bracket, $name] = $found;
  if (in_array(substr($bracket, 0, 1) . strtolower($name), $directives, true)) return $line;
  return $bracket === '' ? UNKNOWN : $bracket . UNKNOWN . '>';
}

/**
 * @param list<string> $lines
 * @return ?array{int, string} the index of the first line that Apache refuses, and its reason
 */
function ask_apache(array $lines): ?array {
  $rules = tmpfile();
  fwrite($rules, implode("\n", $lines) . "\n");
  $path = stream_get_meta_data($rules)['uri'];
  $main = tmpfile();
  fwrite($main, 'Include ' . __DIR__ . "/modules.conf\nServerName localhost\nErrorLog /dev/null\n<Directory /site>\nInclude $path\n</Directory>\n");
  // Without the site's environment, which .htaccess could have Apache print.
  $test = ['/usr/sbin/apache2', '-t', '-d', '/', '-f', stream_get_meta_data($main)['uri']];
  $process = proc_open($test, [1 => ['pipe', 'w'], 2 => ['redirect', 1]], $pipes, null, []);
  $said = (string) stream_get_contents($pipes[1]);
  if (proc_close($process) === 0) return null;
  $quoted = preg_quote($path, '~');
  if (!preg_match("~.*(?|line (\d+) of $quoted:|$quoted:(\d+):)\s*(.*)~s", $said, $found)) {
    echo 'Apache could not test the files: ', trim($said), "\n";
    exit(2);
  }
  $reason = str_contains($found[2], UNKNOWN) ? 'this directive is not available in .htaccess' : strtok($found[2], "\n");
  return [min((int) $found[1], count($lines)) - 1, (string) $reason];
}

/**
 * @param list<string> $directives
 * @return list<string> `12: SecFilterEngine Off (why)` for each refused line
 */
function list_refusals(string $text, array $directives): array {
  $lines = split_lines($text);
  $numbers = array_keys($lines);
  $tested = array_map(fn(string $line): string => translate_line($line, $directives), array_values($lines));
  $refusals = [];
  while (count($refusals) < MOST_LINES && ($refusal = ask_apache($tested)) !== null) {
    [$index, $reason] = $refusal;
    $number = $numbers[$index];
    $refusals[] = "$number: " . substr(trim($lines[$number]), 0, 100) . ' (' . substr($reason, 0, 120) . ')';
    // Without one end of a section, Apache would only refuse the other.
    if (!preg_match('~^\s*[^\s<]~', $tested[$index])) break;
    $tested[$index] = '';
  }
  return $refusals;
}

[, $folder, $document_root] = $argv;
$top = realpath($folder);
if ($top === false) exit("The site has no files yet.\n");
$pages = $document_root === '.' ? $top : "$top/$document_root";
// nginx looks for the document root only among uploaded files, which are not a release.
if (!str_contains($top, '/releases/')) $pages = find_pages($pages);
$directives = array_map('strtolower', file(__DIR__ . '/directives', FILE_IGNORE_NEW_LINES));
$files = list_files($top, $pages, in_array('follow-links', array_slice($argv, 3), true));

$refused = $by_text = [];
foreach ($files as $file) {
  $text = @file_get_contents($file);
  $refusals = $text === false ? ['1: (the site may not read this file)'] : ($by_text[$text] ??= list_refusals($text, $directives));
  foreach ($refusals as $refusal) $refused[] = substr($file, strlen($top) + 1) . ":$refusal";
  if (count($refused) >= MOST_LINES) break;
}
if ($refused === []) exit('Apache accepts ' . (count($files) === 1 ? 'the .htaccess file' : 'all ' . count($files) . ' .htaccess files') . ".\n");
echo implode("\n", array_slice($refused, 0, MOST_LINES)), "\n";
exit(1);
