<?php
// Written by Nonet. What programs that bring sites in share: running others, and ending with a reason.

/** Ends with a sentence for the person who asked. */
function refuse(string $reason): never {
  fwrite(STDERR, "$reason\n");
  exit(1);
}

/** Runs a program that must succeed, without a shell. */
function run(array $words, array $files = [], array $variables = []): void {
  $said = tempnam('/tmp', 'said');
  $process = proc_open($words, $files + [0 => ['file', '/dev/null', 'r'], 1 => ['file', '/dev/null', 'w'], 2 => ['file', $said, 'w']], $pipes, null, $variables + getenv());
  $status = proc_close($process);
  // Before its reason, MariaDB's client repeats a statement with all its rows.
  $end = preg_replace('~^.*\n-{14}\n~s', '', file_get_contents($said, false, null, max(0, filesize($said) - 4000)));
  $lines = preg_split('/\n+/', trim($end));
  // Its reason begins with the number of the error, and may quote many lines.
  $last = implode(' ', array_slice($lines, array_key_last(preg_grep('~^ERROR \d+~', $lines)) ?? -3));
  unlink($said);
  if ($status !== 0) refuse($last === '' ? "$words[0] ended with status $status." : $last);
}

/** Yields what a program prints, in parts, and ends it when nobody wants more. */
function read_output(array $words, int $size = 1 << 20): Generator {
  $process = proc_open($words, [0 => ['file', '/dev/null', 'r'], 1 => ['pipe', 'w'], 2 => ['file', '/dev/null', 'w']], $pipes, null, ['LC_ALL' => 'C.UTF-8'] + getenv());
  try {
    while (!feof($pipes[1])) yield stream_get_contents($pipes[1], $size);
  } finally {
    fclose($pipes[1]);
    $status = proc_close($process);
  }
  return $status;
}

/** How many bytes one site may still bring to a disk: a tenth of it stays for all others. */
function measure_room(string $folder): float {
  return max(0, disk_free_space($folder) - disk_total_space($folder) / 10);
}

/** Refuses what would fill the disk, before it does. */
function demand_room(int|float $bytes, string $folder, string $name): void {
  $free = measure_room($folder);
  if ($bytes < $free) return;
  $megabytes = fn($count) => number_format(ceil($count / 1e6)) . ' MB';
  refuse("$name needs {$megabytes($bytes)} unpacked, and {$megabytes($free)} are free for it where it is looked at. Leave out what the site does not need, such as old backups.");
}
