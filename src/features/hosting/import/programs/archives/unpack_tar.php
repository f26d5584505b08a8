<?php
// Written by Nonet. Unpacks tar archives, compressed or not.
require_once __DIR__ . '/ledger.php';

/** Whether a file begins as a tar archive does: its first block has a sum of itself, in the oldest forms, too. */
function is_tar(string $start): bool {
  if (strlen($start) < 512) return false;
  $block = substr_replace(substr($start, 0, 512), '        ', 148, 8);
  return $block[0] !== "\0" && array_sum(unpack('C*', $block)) === octdec(trim(substr($start, 148, 8), " \0"));
}

/**
 * Yields the entries of an archive, and refuses a damaged one. `type` is the first letter of tar's listing.
 * @return Generator<array{type: string, name: string, path: ?string, bytes: int}>
 */
function list_tar(string $file, string $name): Generator {
  $rest = '';
  // Quoted as in C, so that no name can look like two lines, or like a link.
  $listing = read_output(['tar', '-tvf', $file, '--numeric-owner', '--quoting-style=c']);
  foreach ($listing as $part) {
    $lines = explode("\n", $rest . $part);
    $rest = array_pop($lines);
    foreach ($lines as $line) {
      if (!preg_match('~^(.)\S+ +\S+ +(\S+) [^"]*"((?:[^"\\\\]++|\\\\.)*+)"~', $line, $found)) continue;
      $entry = stripcslashes($found[3]);
      // POSIX has "contiguous" files, which are ordinary ones everywhere.
      $type = $found[1] === 'C' ? '-' : $found[1];
      $bytes = $type === '-' ? (int) $found[2] : 0;
      yield ['type' => $type, 'name' => $entry, 'path' => normalize_path($entry), 'bytes' => $bytes];
    }
  }
  if ($listing->getReturn() !== 0) refuse("$name is damaged, or not all of it has arrived. Bring it again.");
}

/** @return list<LedgerEntry> */
function unpack_tar(string $file, string $folder, string $name): array {
  $entries = [];
  $excluded = [];
  // Read once before anything is written: it may be damaged, or too large.
  foreach (list_tar($file, $name) as ['type' => $type, 'name' => $entry, 'path' => $path, 'bytes' => $bytes]) {
    if (preg_match('~(?:^|/)\.\.(?:/|$)~', $entry)) refuse("$name has a path outside of its folder: $entry");
    // Folders, and the label of a volume.
    if (in_array($type, ['d', 'V'], true)) continue;
    $isDevice = in_array($type, ['b', 'c', 'p'], true);
    if ($isDevice) $excluded[] = "--exclude=$entry";
    $entries[] = new LedgerEntry($path, $bytes, $isDevice ? DEVICE_OR_PIPE : null);
  }
  // Where one ends between two files, tar has no complaint: only two empty blocks say that nothing is missing.
  $end = (string) file_get_contents($file, false, null, max(0, filesize($file) - 512));
  $isCut = is_tar(read_start($file)) && trim($end, "\0") !== '';
  if ($isCut) refuse("$name is damaged, or not all of it has arrived. Bring it again.");
  demand_room(array_sum(array_column($entries, 'bytes')), $folder, $name);
  $options = ['--no-same-owner', '--no-same-permissions', '--anchored', '--no-wildcards', ...$excluded];
  run(['tar', '-xf', $file, '-C', $folder, ...$options]);
  // Owners may lack rights to their own folders.
  run(['chmod', '-R', 'u+rwX', $folder]);
  return $entries;
}
