<?php
// Written by Nonet. Finds the files that are one dump together, by what they hold: a file for each table, structure
// and rows apart, views and routines in a file of their own.
declare(strict_types=1);

/** What a file of SQL does, as far as the beginnings of its lines tell. */
final class DumpOutline {
  private const NAME = '(?:`[^`]+`|"[^"]+"|[\w$\x80-\xFF]+)';
  private const TABLE = '(?:' . self::NAME . '\.)?(' . self::NAME . ')';
  private const CREATE = '~(?:^|;)\s*create\s+(?:or\s+replace\s+)?table\s+(?:if\s+not\s+exists\s+)?'
    . self::TABLE . '~i';
  private const INSERT = '~^\s*(?:insert|replace)\s+(?:(?:delayed|ignore|into)\s+)+' . self::TABLE . '~i';
  private const DATABASE = '~^(?:use\s+|(?:--|\#) .*\bDatabase: )(' . self::NAME . ')~i';
  private const OBJECT = '~^\s*(?:/\*!\d+\s+)?(?:view\s|create\b[^(]*?'
    . '\b(?:view|trigger|procedure|function|event)\s)~i';

  /** @var array<string, true> tables that it creates */
  public array $tables = [];
  /** @var array<string, true> tables that it writes rows to */
  public array $filled = [];
  /** @var array<string, true> */
  public array $triggers = [];
  /** Whether it has views, triggers, routines or events. */
  public bool $hasObjects = false;
  public ?string $database = null;

  public function __construct(string $folder, public readonly string $name) {
    $isInRoutine = false;
    foreach (read_line_pieces("$folder/$name") as $isStart => $line) {
      if (!$isStart) continue;
      if (preg_match('~^delimiter\s+(\S+)~i', $line, $found)) $isInRoutine = $found[1] !== ';';
      if (!$isInRoutine && preg_match(self::INSERT, $line, $found)) {
        $this->filled[trim($found[1], '`"')] = true;
      } elseif (!$isInRoutine && preg_match(self::CREATE, $line, $found)) {
        $this->tables[trim($found[1], '`"')] = true;
      } elseif (preg_match(self::DATABASE, $line, $found)) {
        $this->database ??= trim($found[1], '`"');
      } elseif (preg_match(self::OBJECT, $line)) {
        $this->hasObjects = true;
        $trigger = self::findTrigger($line);
        if ($trigger !== null) $this->triggers[$trigger] = true;
      }
    }
  }

  /** The name of the trigger that a text creates. */
  public static function findTrigger(string $text): ?string {
    $trigger = '~^\s*(?:/\*!\d+\s+)?create\b[^(\n]*?\btrigger\s+(?:if\s+not\s+exists\s+)?' . self::TABLE . '~im';
    return preg_match($trigger, $text, $found) ? trim($found[1], '`"') : null;
  }

  /** `shop_` for `shop_orders.sql`, if that has only the table `orders`; null for a file not named after its table. */
  public function findNamePrefix(): ?string {
    if (count($this->tables) !== 1) return null;
    $table = preg_quote((string) array_key_first($this->tables), '~');
    return preg_match("~^(|.*[._@-])$table\\.sql$~is", $this->name, $found) ? $found[1] : null;
  }
}

/** @return Generator<bool, string> the lines of a file, long ones in pieces, each with whether it begins a line */
function read_line_pieces(string $file): Generator {
  $stream = fopen($file, 'r');
  for ($isStart = true; ($piece = fgets($stream, 1 << 16)) !== false; $isStart = str_ends_with($piece, "\n")) {
    yield $isStart => $piece;
  }
}

/**
 * @param list<DumpOutline> $files those of one folder
 * @return list<list<DumpOutline>> the files of each dump that has several, in the order in which they are loaded
 */
function group_dumps(array $files): array {
  $structures = group_structures(array_filter($files, fn(DumpOutline $file): bool => $file->tables !== []));
  $rows = array_fill_keys(array_keys($structures), []);
  $objects = $rows;
  foreach ($files as $file) {
    if ($file->tables !== [] || ($file->filled === [] && !$file->hasObjects)) continue;
    $fitting = array_filter($structures, fn(array $structure): bool => completes_structure($file, $structure));
    if (count($fitting) !== 1) continue;
    if ($file->filled !== []) $rows[array_key_first($fitting)][] = $file;
    else $objects[array_key_first($fitting)][] = $file;
  }
  $groups = [];
  foreach ($structures as $at => $structure) {
    // A lone dump takes views and routines from another file only if that names the same database.
    $isAlone = count($structure) === 1 && $rows[$at] === [] && $structure[0]->findNamePrefix() === null;
    $isSure = fn(DumpOutline $file): bool => !$isAlone || ($file->database !== null && !$structure[0]->hasObjects);
    $last = array_filter($objects[$at], $isSure);
    foreach (list_row_sets($rows[$at]) as $set) $groups[] = [...$structure, ...$set, ...$last];
  }
  return array_values(array_filter($groups, fn(array $group): bool => count($group) > 1));
}

/**
 * Files belong together if they create different tables, and name the same database or are named after their tables.
 * @param array<DumpOutline> $files
 * @return list<list<DumpOutline>>
 */
function group_structures(array $files): array {
  $related = [];
  foreach ($files as $file) {
    $unnamed = $file->findNamePrefix() === null ? "file $file->name" : 'one table';
    $related[$file->database === null ? $unnamed : "database $file->database"][] = $file;
  }
  $groups = [];
  foreach ($related as $candidates) {
    $isOneDump = are_disjoint(array_column($candidates, 'tables'));
    $byPrefix = [];
    foreach ($candidates as $file) $byPrefix[$isOneDump ? '' : $file->findNamePrefix() ?? "/$file->name"][] = $file;
    array_push($groups, ...array_values($byPrefix));
  }
  return $groups;
}

/**
 * Whether a file without tables is of the same database, and has no rows but for tables that would stay empty.
 * @param list<DumpOutline> $structure
 */
function completes_structure(DumpOutline $file, array $structure): bool {
  if ($file->database !== null && ($structure[0]->database ?? $file->database) !== $file->database) return false;
  if ($file->filled === []) return true;
  $tables = array_replace(...array_column($structure, 'tables'));
  $filled = array_replace(...array_column($structure, 'filled'));
  return array_intersect_key($file->filled, $tables) !== [] && are_disjoint([$file->filled, $filled]);
}

/**
 * Files with rows of the same table are alternatives, unless they are numbered parts: `data-1.sql`, `data-2.sql`.
 * @param list<DumpOutline> $files
 * @return list<list<DumpOutline>>
 */
function list_row_sets(array $files): array {
  $series = [];
  foreach ($files as $file) {
    $isDated = preg_match('~\d{4}[_-]\d\d[_-]\d\d~', $file->name);
    $series[$isDated ? $file->name : preg_replace('~(?<!\d)(?:\d{1,3}|0\d+)\.sql$~i', '#', $file->name)][] = $file;
  }
  $filled = array_map(fn(array $parts): array => array_replace(...array_column($parts, 'filled')), $series);
  return are_disjoint($filled) ? [$files] : array_values($series);
}

/** @param array<array<string, true>> $sets */
function are_disjoint(array $sets): bool {
  return count(array_replace([], ...array_values($sets))) === array_sum(array_map(count(...), $sets));
}
