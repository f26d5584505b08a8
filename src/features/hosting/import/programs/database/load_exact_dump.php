<?php
// Written by Nonet. Loads a dump that Nonet has made itself: as it is, and compared with the server that it came from.
declare(strict_types=1);
require_once __DIR__ . '/read_exact_dump.php';
require_once __DIR__ . '/set_keys_aside.php';

const EDITED_DUMP_HINT = 'If you have edited the dump on purpose, delete its first line and import it again:'
  . ' it is then loaded like the dump of another host, and not compared.';

/**
 * Returns the path of the dump that was found, if it is one of Nonet.
 * @param array{database: ?array{path: string}} $look
 */
function find_exact_dump(string $work, array $look): ?string {
  if ($look['database'] === null) return null;
  // Outside the tree, a repetition finds it also after the files of the site were taken.
  $linked = "$work/exact.sql";
  $found = "$work/tree/{$look['database']['path']}";
  if (!is_file($found)) return is_file($linked) ? $linked : null;
  if (is_file($linked)) unlink($linked);
  if (!is_exact_dump($found)) return null;
  link($found, $linked) || refuse('There is no room left for the dump on this web server.');
  return $linked;
}

/** Replaces a database by the dump. Returns sentences for the card; an error or a difference ends the program. */
function load_exact_dump(string $file, string $work, string $database): string {
  $words = ['bash', '--norc', '-o', 'pipefail', '-c', 'gzip -dcf 2>/dev/null | "$@"', 'load', 'python3', '-B', __DIR__ . '/exact_dump', 'load', '--', $database];
  // One pipe takes both: it prints a single line, to one of them.
  $process = proc_open($words, [0 => ['file', $file, 'r'], 1 => ['pipe', 'w'], 2 => ['redirect', 1]], $pipes);
  $said = trim((string) stream_get_contents($pipes[1]));
  if (proc_close($process) === 0) {
    set_keys_aside($database);
    return $said;
  }
  // People can edit an export, but no copy that is a dump alone.
  refuse(is_dir("$work/tree/site") ? rtrim($said, '.') . '. ' . EDITED_DUMP_HINT : $said);
}
