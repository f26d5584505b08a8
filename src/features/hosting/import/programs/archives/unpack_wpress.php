<?php
// Written by Nonet. Unpacks archives of All-in-One WP Migration, which hold the content of a WordPress and a dump without its prefix.
require_once __DIR__ . '/unpack_jpa.php';
require_once __DIR__ . '/join_dumps.php';

/** Its name, size, time and folder stand before each file, in fields of that length. Newer versions add a checksum. */
const WPRESS_HEAD = 'Z255name/Z14size/Z12time/Z4088folder';
const WPRESS_HEAD_LENGTH = 4377;
/** What the plugin writes for the beginning of names. */
const WPRESS_PREFIX = 'SERVMASK_PREFIX_';

/** Whether a file begins as its first one does, which says what the site was. */
function is_wpress(string $start): bool {
  return str_starts_with($start, "package.json\0") && strlen($start) > WPRESS_HEAD_LENGTH;
}

/** Yields what an archive holds, as `read_jpa` does. */
function read_wpress($archive, string $name): Generator {
  $size = fstat($archive)['size'];
  while (strlen($head = (string) stream_get_contents($archive, WPRESS_HEAD_LENGTH)) === WPRESS_HEAD_LENGTH) {
    ['name' => $file, 'size' => $bytes, 'folder' => $folder] = unpack(WPRESS_HEAD, $head);
    // The last one has no name.
    if ($file === '') return;
    $end = ftell($archive) + (int) $bytes;
    if ($end > $size) break;
    $isRecord = $folder === '.' && preg_match('~^(?:database\.sql|(?:package|multisite|blogs|settings)\.json)$~', $file);
    $path = ($isRecord ? '' : 'wp-content/') . ($folder === '.' ? '' : "$folder/") . $file;
    yield ['path' => $path, 'type' => 1, 'compression' => 0, 'packed' => (int) $bytes, 'size' => (int) $bytes, 'mode' => 0];
    fseek($archive, $end);
  }
  refuse("$name is damaged, or not all of it has arrived. Bring it again.");
}

/** @return list<LedgerEntry> */
function unpack_wpress(string $file, string $folder, string $name): array {
  $entries = unpack_entries(read_wpress(...), $file, $folder, $name);
  $about = json_decode((string) @file_get_contents("$folder/package.json"), true);
  if (!empty($about['Encrypted'])) refuse("$name has a password. Export it again without one.");
  if (!empty($about['Compression']['Enabled'])) refuse("$name is compressed. Export it again without compression.");
  $prefix = $about['Database']['Prefix'] ?? '';
  if (is_file("$folder/database.sql")) rename_tables("$folder/database.sql", [WPRESS_PREFIX => preg_match('~^\w+$~', $prefix) ? $prefix : 'wp_']);
  return $entries;
}
