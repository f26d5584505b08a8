<?php
// Written by Nonet. Unpacks archives of Akeeba Backup in its own, openly described format, which it uses unless somebody chooses zip.
require_once __DIR__ . '/run_program.php';
require_once __DIR__ . '/unpack_zip.php';

/** Yields what an archive holds: path, type (0 folder, 1 file, 2 link), compression, sizes and rights; who asks has to read or skip what it holds. */
function read_jpa($archive, string $name): Generator {
  $damaged = "$name is damaged, or not all of it has arrived. Bring it again.";
  $read = fn(int $length): string => strlen($text = $length === 0 ? '' : (string) stream_get_contents($archive, $length)) === $length ? $text : refuse($damaged);
  $size = fstat($archive)['size'];
  fseek($archive, unpack('v', substr($read(5), 3))[1]);
  while (ftell($archive) < $size) {
    if ($read(3) !== 'JPF') refuse($damaged);
    ['block' => $block, 'path' => $length] = unpack('vblock/vpath', $read(4));
    $entry = ['path' => $read($length)] + unpack('Ctype/Ccompression/Vpacked/Vsize/Vmode', $read(14));
    // What newer versions add: each part with its number and length.
    for ($extra = $read($block - 21 - $length); strlen($extra) >= 4; $extra = substr($extra, max(4, $part['length']))) {
      $part = unpack('nnumber/vlength', $extra);
      if ($part['number'] === 2 && $part['length'] >= 20) $entry = unpack('Ppacked/Psize', $extra, 4) + $entry;
    }
    $end = ftell($archive) + $entry['packed'];
    if ($end > $size) refuse("$name has not all parts, or not all of it has arrived. Have Akeeba Backup make one file, and bring that.");
    yield $entry;
    fseek($archive, $end);
  }
}

/** @return list<LedgerEntry> */
function unpack_jpa(string $file, string $folder, string $name): array {
  return unpack_entries(read_jpa(...), $file, $folder, $name);
}

/**
 * Writes what `$read` yields of an archive.
 * @return list<LedgerEntry>
 */
function unpack_entries(callable $read, string $file, string $folder, string $name): array {
  $archive = fopen($file, 'r');
  $bytes = 0;
  // Read once before anything is written: it may be damaged, or too large.
  foreach ($read($archive, $name) as $entry) {
    read_entry_name($entry['path'], $name);
    if ($entry['compression'] > 1) refuse("$name is compressed in a way that is not read here. Choose ZIP in Akeeba Backup.");
    $bytes += $entry['size'];
  }
  demand_room($bytes, $folder, $name);
  rewind($archive);
  $entries = [];
  $links = [];
  foreach ($read($archive, $name) as $entry) {
    $path = read_entry_name($entry['path'], $name);
    @mkdir($entry['type'] === 0 ? "$folder/$path" : dirname("$folder/$path"), 0755, true);
    if ($entry['type'] === 0) continue;
    $entries[] = new LedgerEntry($path, $entry['type'] === 2 ? 0 : $entry['size']);
    if ($entry['type'] === 2) $links[] = [end($entries), stream_get_contents($archive, $entry['packed'])];
    else inflate_entry($archive, $entry, "$folder/$path", $name);
  }
  make_links($links, $folder);
  return $entries;
}

/** Writes one file, in parts: it may be larger than the memory. */
function inflate_entry($archive, array $entry, string $path, string $name): void {
  $to = @fopen($path, 'w') ?: refuse("$entry[path] of $name cannot be written: a folder has that name, or the name is too long.");
  $inflate = $entry['compression'] === 1 ? inflate_init(ZLIB_ENCODING_RAW) : null;
  $written = 0;
  for ($left = $entry['packed']; $left > 0; $left -= strlen($part)) {
    $part = (string) fread($archive, min($left, 1 << 18));
    $text = $part === '' ? false : ($inflate === null ? $part : @inflate_add($inflate, $part));
    if ($text === false || @fwrite($to, $text) !== strlen($text)) break;
    $written += strlen($text);
    if ($written > $entry['size']) break;
  }
  fclose($to);
  if ($written !== $entry['size']) refuse("$entry[path] of $name is damaged, or there is no room for it.");
  chmod($path, 0644 | ($entry['mode'] & 0111));
}
