<?php
// Written by Nonet. Names tables and columns on a card, which has room for a few.
declare(strict_types=1);

/** @param array<int|string> $names */
function abridge_list(array $names, string $separator = ', '): string {
  $more = count($names) > 5 ? ' and ' . count($names) - 5 . ' more' : '';
  return mb_scrub(implode($separator, array_slice($names, 0, 5))) . $more;
}

/** @param array<string, string> $reasons by name */
function list_with_reasons(array $reasons): string {
  $describe = fn(int|string $name, string $reason): string => "$name ($reason)";
  return abridge_list(array_map($describe, array_keys($reasons), $reasons));
}

function count_things(int $count, string $thing): string {
  return $count === 1 ? "1 $thing" : "$count {$thing}s";
}
