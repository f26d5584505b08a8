<?php
// Written by Nonet. Reads a dump that Nonet has made itself. One that is packed by gzip stays so: unpacked, it may exceed the disk.
declare(strict_types=1);
require_once __DIR__ . '/run_program.php';

/** As `exact_dump/manifest.py` begins and ends it. Copies of earlier versions lack that, and load like foreign dumps. */
const EXACT_DUMP_BEGINNING = '-- Nonet exact dump ';
const EXACT_DUMP_END = "\n-- Dump completed";

/** zlib passes on unchanged what is not packed. */
function is_exact_dump(string $file): bool {
  return @file_get_contents("compress.zlib://$file", length: strlen(EXACT_DUMP_BEGINNING)) === EXACT_DUMP_BEGINNING;
}

/**
 * Reads it through once, with gzip, which also notices damage.
 * @return array{bytes: int, isWhole: bool}
 */
function measure_exact_dump(string $file): array {
  static $measured = [];
  if (isset($measured[$file])) return $measured[$file];
  [$bytes, $end] = [0, ''];
  $parts = read_output(['gzip', '-dcf', $file]);
  foreach ($parts as $part) {
    $bytes += strlen($part);
    $end = substr($end . substr($part, -100), -100);
  }
  return $measured[$file] = ['bytes' => $bytes, 'isWhole' => $parts->getReturn() === 0 && str_ends_with(rtrim($end), EXACT_DUMP_END)];
}
