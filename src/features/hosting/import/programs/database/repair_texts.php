<?php
// Written by Nonet. Repairs what an old site wrote as UTF-8 into a database that took it for latin1: here, visitors
// would get "MÃ¼ller". Each text is judged by itself, because others beside it are right.
declare(strict_types=1);
require_once __DIR__ . '/rewrite_texts.php';

/** @return list<string> sentences for the card */
function repair_texts(): array {
  $rewriter = new DatabaseRewriter(new TextRewriter(repair_text(...)), select_garbled(...), mayWiden: true);
  $rewriter->run();
  $repaired = match ($rewriter->changed) {
    0 => [],
    1 => ['1 text was stored as if UTF-8 were latin1, and is right now.'],
    default => ["$rewriter->changed texts were stored as if UTF-8 were latin1, and are right now."],
  };
  return [...$repaired, ...$rewriter->describe('Texts that look like UTF-8 stored as latin1, and stay so')];
}

/** Texts whose letters are all in latin1, and whose bytes there are other letters in UTF-8. */
function select_garbled(TextColumn $column): ?string {
  if (!preg_match('~^(?:latin1|utf8mb[34])_~', (string) $column->collation)) return null;
  $text = 'CONVERT(' . quote_identifier($column->name) . ' USING utf8mb4)';
  $latin = "CONVERT($text USING latin1)";
  $bytes = "CAST($latin AS BINARY)";
  return "$bytes <> CAST($text AS BINARY) AND CAST(CONVERT($latin USING utf8mb4) AS BINARY) = CAST($text AS BINARY)"
    . " AND CAST(CONVERT($bytes USING utf8mb4) AS BINARY) = $bytes";
}

/** MariaDB's latin1 is Windows-1252, with control characters in its five gaps, as it is for mbstring. */
function repair_text(string $text): string {
  $bytes = mb_convert_encoding($text, 'Windows-1252', 'UTF-8');
  $isGarbled = mb_check_encoding($bytes, 'UTF-8') && mb_convert_encoding($bytes, 'UTF-8', 'Windows-1252') === $text;
  return $isGarbled ? $bytes : $text;
}
