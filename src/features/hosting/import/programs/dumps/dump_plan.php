<?php
// Written by Nonet. Says on the plan what an import will change about a dump, and what it cannot change.
declare(strict_types=1);
require_once __DIR__ . '/adapt_statement.php';
require_once __DIR__ . '/list_names.php';
require_once __DIR__ . '/resend_rows.php';
require_once __DIR__ . '/table_definition.php';

/** Adapts each statement as the import will, and keeps only what there is to say. */
final class DumpPlan {
  /** What InnoDB adds to each row: a header of 5 bytes, 13 for its transaction, and the key. */
  private const ROW_OVERHEAD = 26;

  /** @var array<string, array<string, TableDefinition>> by database and name */
  private array $tables = [];
  /** @var array<string, array<string, array<string, true>>> names of what is changed, by database and kind of change */
  private array $adapted = [];
  /** @var array<string, array<string, int>> the size of the rows so far, by database and table */
  private array $bytes = [];
  /** @var array<string, list<int>> by database, the size of a table for each statement after which it is written again */
  private array $resent = [];

  public function __construct(private readonly DumpContents $contents) {}

  /** Reads a statement that the contents have just read. */
  public function readStatement(string $text): void {
    $database = $this->contents->database;
    $report = function (Adaptation $kind, string $name) use ($database): void {
      $this->adapted[$kind === Adaptation::LeftOut ? '' : $database][$kind->value][$name] = true;
    };
    $this->tables[$database] ??= [];
    $adapted = adapt_statement($text, $this->contents, $report);
    $hasKey = fn(string $table): bool => ($this->tables[$database][$table] ?? null)?->needsKey() === false;
    if (preg_match(ALTER, $adapted, $found) && may_alter_differently($adapted, $hasKey)) {
      $this->resent[$database][] = $this->measureTable($database, unquote_name($found['table']));
    }
    track_definition($this->tables[$database], $adapted);
  }

  public function readRows(string $text): void {
    $this->bytes[$this->contents->database][$this->contents->table] ??= 0;
    $this->bytes[$this->contents->database][$this->contents->table] += strlen($text);
  }

  /** The room for tables that are written again: each stays in the binary log, and one at a time has a temporary copy. */
  public function measureCopies(string $database): int {
    $sizes = $this->resent[$database] ?? [];
    foreach ($this->tables[$database] ?? [] as $name => $table) {
      if ($table->needsKey() && $table->findKeyObstacle() === null) $sizes[] = $this->measureTable($database, (string) $name);
    }
    return array_sum($sizes) + max([0, ...$sizes]);
  }

  private function measureTable(string $database, string $table): int {
    $rows = $this->contents->databases[$database][$table] ?? 0;
    return ($this->bytes[$database][$table] ?? 0) + self::ROW_OVERHEAD * $rows;
  }

  /** @return list<string> */
  public function describe(string $database): array {
    // Without those that were dropped again, such as stand-ins for views.
    $tables = array_intersect_key($this->tables[$database] ?? [], $this->contents->databases[$database]);
    $notes = describe_table_changes($tables);
    foreach (($this->adapted[$database] ?? []) + ($this->adapted[''] ?? []) as $change => $names) {
      $notes[] = "$change: " . abridge_list(array_keys($names)) . '.';
    }
    $views = $this->contents->brokenViews[$database] ?? [];
    if ($views !== []) $notes[] = 'Views that the export skipped as broken: ' . abridge_list($views) . '.';
    // The look names other databases that have tables. One without a name takes all that is not the server's own.
    $others = array_keys(array_diff_key($this->contents->filled, $this->contents->listDatabases()));
    if ($database === '') $others = array_filter($others, fn($name): bool => $this->contents->isOwn((string) $name));
    $others = array_map(fn(int|string $name): string => $name === '' ? 'one without a name' : (string) $name, $others);
    if ($others !== []) $notes[] = 'Rows of other databases are left out: ' . abridge_list($others) . '.';
    return $notes;
  }
}

/**
 * @param array<string, TableDefinition> $tables those of one database
 * @return list<string>
 */
function describe_table_changes(array $tables): array {
  $converted = [];
  $kept = [];
  $keyed = [];
  $keyless = [];
  foreach ($tables as $name => $table) {
    $obstacle = $table->hasReplacedEngine() ? find_engine_obstacle((string) $name, $tables) : null;
    $staysOther = $obstacle !== null || in_array(strtolower($table->engine), ['csv', 'merge', 'mrg_myisam'], true);
    if ($staysOther) $kept[$name] = $table->engine . ($obstacle === null ? '' : ": $obstacle");
    elseif (strcasecmp($table->engine, 'InnoDB') !== 0) $converted[] = $name;
    if (!$table->needsKey()) continue;
    $obstacle = $staysOther ? 'it is not InnoDB' : $table->findKeyObstacle();
    if ($obstacle === null) $keyed[] = $name;
    else $keyless[$name] = $obstacle;
  }
  $notes = [];
  if ($converted !== []) $notes[] = 'Tables that become InnoDB, to survive a crash: ' . abridge_list($converted) . '.';
  if ($kept !== []) $notes[] = describe_kept_engines($kept);
  if ($keyed !== []) $notes[] = 'Tables that get a key, the invisible nonet_row: ' . abridge_list($keyed) . '.';
  if ($keyless !== []) $notes[] = describe_keyless($keyless);
  return $notes;
}

/** @param array<string, string> $reasons by table */
function describe_kept_engines(array $reasons): string {
  return 'Tables that keep their engine: ' . list_with_reasons($reasons) . '. ' . NOT_INNODB_MEANS;
}

/** @param array<string, string> $reasons by table */
function describe_keyless(array $reasons): string {
  return 'Tables that stay without a primary key: ' . list_with_reasons($reasons) . '. ' . NO_KEY_MEANS;
}
