<?php
// Written by Nonet. Unpacks zip archives as people have them: of Windows, of a Mac, with links and executable files.
require_once __DIR__ . '/ledger.php';

/** Where an entry goes below its folder. */
function read_entry_name(string $entry, string $name): string {
  // Some programs of Windows write its own separator.
  $path = ltrim(strtr($entry, '\\', '/'), '/');
  if (preg_match('~(?:^|/)\.\.(?:/|$)~', $path)) refuse("$name has a path outside of its folder: $entry");
  return normalize_path($path);
}

function open_zip(string $file, string $name): ZipArchive {
  $zip = new ZipArchive();
  $status = $zip->open($file, ZipArchive::RDONLY);
  if ($status === ZipArchive::ER_MULTIDISK) refuse("$name is one part of several. Pack it again as one file.");
  if ($status !== true) refuse("$name is damaged, or not all of it has arrived. Bring it again.");
  return $zip;
}

/** Names of all entries. Those that are not in UTF-8 have the letters of the Windows on which they were packed. */
function read_names(ZipArchive $zip): array {
  $names = [];
  for ($at = 0; $at < $zip->numFiles; $at += 1) $names[] = $zip->getNameIndex($at, ZipArchive::FL_ENC_RAW);
  $foreign = implode(' ', array_filter($names, fn($name) => !preg_match('//u', $name)));
  $encoding = match (true) {
    // In Western Europe, most letters of a word are plain.
    !preg_match('~[\x80-\xFF]{3}~', $foreign) => 'CP850',
    !preg_match('~[\xB0-\xDF\xF2-\xFF]~', $foreign) => 'CP866',
    preg_match('~^(?:[\x00-\x7F]|[\xA1-\xF7][\xA1-\xFE])+$~', $foreign) === 1 => 'GB18030',
    default => 'SJIS-win',
  };
  return array_map(fn($name) => preg_match('//u', $name) ? $name : mb_convert_encoding($name, 'UTF-8', $encoding), $names);
}

/** @return list<LedgerEntry> */
function unpack_zip(string $file, string $folder, string $name): array {
  $zip = open_zip($file, $name);
  $names = read_names($zip);
  $bytes = 0;
  $hasDeflate64 = false;
  for ($at = 0; $at < $zip->numFiles; $at += 1) {
    $entry = $zip->statIndex($at);
    read_entry_name($names[$at], $name);
    if ($entry['encryption_method'] !== ZipArchive::EM_NONE) refuse("$name has a password. Pack it again without one.");
    if ($entry['comp_method'] === ZipArchive::CM_DEFLATE64) $hasDeflate64 = true;
    $bytes += $entry['size'];
  }
  demand_room($bytes, $folder, $name);
  // PHP cannot read what Windows writes for large files. unzip prints all entries in their order, one after the other.
  $unzip = $hasDeflate64 ? start_unzip($file, $name, $contents) : null;
  $entries = [];
  $links = [];
  for ($at = 0; $at < $zip->numFiles; $at += 1) {
    $path = read_entry_name($names[$at], $name);
    $entry = $zip->statIndex($at);
    $zip->getExternalAttributesIndex($at, $system, $attributes);
    $mode = $system === ZipArchive::OPSYS_UNIX ? $attributes >> 16 : 0;
    $is_folder = $path === '.' || preg_match('~[/\\\\]$~', $names[$at]);
    @mkdir($is_folder ? "$folder/$path" : dirname("$folder/$path"), 0755, true);
    if ($is_folder) continue;
    $from = $unzip === null ? $zip->getStreamIndex($at) : $contents;
    if ($from === false) {
      refuse("$name has $path in a compression that is not read here (number $entry[comp_method]). " . PACK_AS_TAR);
    }
    if (($mode & 0170000) === 0120000) {
      $entries[] = new LedgerEntry($path, 0);
      $links[] = [end($entries), (string) stream_get_contents($from, min($entry['size'], PHP_MAXPATHLEN))];
      continue;
    }
    // It may hold more than it says, and fill the disk.
    unpack_entry($from, $entry, $entry['size'] + ($unzip === null ? 1 : 0), "$folder/$path", $name);
    chmod("$folder/$path", 0644 | ($mode & 0111));
    touch("$folder/$path", $entry['mtime']);
    $entries[] = new LedgerEntry($path, $entry['size']);
  }
  // Status 1 is a warning, such as of the separator of Windows in names.
  $hasFailed = $unzip !== null && (fread($contents, 1) !== '' || proc_close($unzip) > 1);
  if ($hasFailed) refuse("$name is damaged. " . PACK_AS_TAR);
  make_links($links, $folder);
  return $entries;
}

const PACK_AS_TAR = 'Pack it again with `tar -czf site.tar.gz FOLDER`, which also works in the terminal of Windows.';

/**
 * @param resource|null $contents is set to its output
 * @return resource the process
 */
function start_unzip(string $file, string $name, &$contents) {
  $folders = explode(':', (string) getenv('PATH'));
  if (array_filter($folders, fn(string $folder): bool => is_executable("$folder/unzip")) === []) {
    refuse("$name is compressed with Deflate64, which Windows uses for large files, and this web server has no unzip "
      . 'to read it. Run /cluster build, which installs it. Or: ' . PACK_AS_TAR);
  }
  $streams = [['file', '/dev/null', 'r'], ['pipe', 'w'], ['file', '/dev/null', 'w']];
  // It takes the name of the archive for a pattern.
  $process = proc_open(['unzip', '-p', addcslashes($file, '*?[]\\')], $streams, $pipes);
  $contents = $pipes[1];
  return $process;
}

/**
 * Makes the links of an archive: last, so that nothing is written through them.
 * @param list<array{LedgerEntry, string}> $links each with its target
 */
function make_links(array $links, string $folder): void {
  foreach ($links as [$entry, $target]) {
    if (str_contains($target, "\0") || !@symlink($target, "$folder/$entry->name")) {
      $entry->why = 'is a link without a valid target, or with the name of another file';
    }
  }
}

/**
 * Writes one file, in parts: it may be larger than the memory.
 * @param resource $from
 * @param array{name: string, size: int, crc: int} $entry
 * @param int $limit how many bytes to read at most
 */
function unpack_entry($from, array $entry, int $limit, string $path, string $name): void {
  $to = @fopen($path, 'w') ?: refuse("{$entry['name']} of $name cannot be written: a folder has that name, or the name is too long.");
  $checksum = hash_init('crc32b');
  for ($written = 0; $written < $limit; $written += strlen($part)) {
    $part = (string) @fread($from, min($limit - $written, 1 << 18));
    if ($part === '' || @fwrite($to, $part) !== strlen($part)) break;
    hash_update($checksum, $part);
  }
  fclose($to);
  if ($written !== $entry['size'] || hexdec(hash_final($checksum)) !== $entry['crc']) {
    refuse("{$entry['name']} of $name is damaged, or there is no room for it.");
  }
}
