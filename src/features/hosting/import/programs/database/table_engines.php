<?php
// Written by Nonet. Makes the tables of a dump InnoDB while it is loaded, and leaves those that cannot be as they came.
declare(strict_types=1);
require_once __DIR__ . '/dump_plan.php';
require_once __DIR__ . '/dump_statements.php';
require_once __DIR__ . '/site_session.php';

final class TableEngines {
  private const UNKNOWN_TABLE = 1051;

  private const ROW_TOO_LARGE = 1118;
  /** Errors about what only some engines can do: options, keys, numbering, sizes, names, full-text indexes. */
  private const ENGINE_LIMITS = [1005, 1030, 1031, 1069, 1070, 1071, 1075, 1117, 1118, 1166, 1214, 1280, 1283, 1478,
    1709, 1713, 1795, 1911];
  /** Options that InnoDB refuses. */
  private const OTHER_OPTIONS = '\b(?:ROW_FORMAT\s*=\s*(?:FIXED|PAGE)|(?:PAGE_CHECKSUM|TRANSACTIONAL)\s*=\s*\d)\b';

  /** @var array<string, TableDefinition> as the dump has them */
  private array $tables = [];
  /** @var array<string, string> of each table that was made InnoDB, the options that make it what it was */
  private array $converted = [];
  /** @var array<string, string> why a table is not made InnoDB */
  private array $obstacles = [];
  /** @var array<string, true> */
  private array $madeDynamic = [];

  /** @param Closure(string): void $execute runs SQL in place of the current statement of the dump */
  public function __construct(private readonly mysqli $database, private readonly Closure $execute) {}

  /** Runs a statement about a table. InnoDB undoes one that fails, so it can be tried again. */
  public function run(DumpStatement $statement): void {
    $name = $statement->name;
    if ($statement->verb !== 'insert') track_definition($this->tables, $statement->text);
    if ($statement->verb === 'create' && isset($this->tables[$name])) {
      $this->create($name, $statement->text);
      foreach ($this->tables[$name]->members as $member) $this->revertIfHindered($member);
      return;
    }
    if ($statement->verb === 'alter') $this->revertIfHindered($name);
    try {
      ($this->execute)($statement->text);
    } catch (mysqli_sql_exception $error) {
      // Home-made dumps drop their tables without IF EXISTS, and the new database has none yet.
      if ($statement->verb === 'drop' && $error->getCode() === self::UNKNOWN_TABLE) return;
      if (!isset($this->converted[$name])) throw $error;
      $this->revert($name, $this->explain($error));
      ($this->execute)($statement->text);
    }
  }

  /** @return list<string> what the engines are in the end, where that is not InnoDB as in the dump */
  public function describe(): array {
    $found = $this->database->query(
      "SELECT table_name, engine FROM information_schema.tables WHERE table_schema = DATABASE()
      AND table_type IN ('BASE TABLE', 'SYSTEM VERSIONED') ORDER BY table_name",
    );
    $changed = [];
    $kept = [];
    foreach ($found->fetch_all() as [$name, $engine]) {
      $former = $this->tables[$name]->engine ?? $engine;
      $obstacle = $this->obstacles[$name] ?? null;
      if ($engine !== 'InnoDB') $kept[$name] = $obstacle === null ? $engine : "$engine: $obstacle";
      elseif (strcasecmp($former, $engine) !== 0) $changed[$name] = "was $former";
    }
    $said = [];
    if ($changed !== []) $said[] = 'Tables that are InnoDB now: ' . list_with_reasons($changed) . '.';
    if ($kept !== []) $said[] = describe_kept_engines($kept);
    if ($this->madeDynamic !== []) {
      $said[] = 'Tables that have ROW_FORMAT=DYNAMIC now, because their rows can be too long for their former one: '
        . abridge_list(array_keys($this->madeDynamic)) . '.';
    }
    return $said;
  }

  private function create(string $name, string $text): void {
    $table = $this->tables[$name];
    unset($this->converted[$name], $this->obstacles[$name]);
    if (strcasecmp($table->engine, 'InnoDB') === 0) {
      $this->createInnodb($name, $this->replaceOptions(self::OTHER_OPTIONS, '', $text));
      return;
    }
    $obstacle = $table->hasReplacedEngine() ? find_engine_obstacle($name, $this->tables) : null;
    if ($table->hasReplacedEngine() && $obstacle === null) {
      try {
        $innodb = $this->replaceOptions(ENGINE_OPTION, 'ENGINE=InnoDB', $text);
        ($this->execute)($this->replaceOptions(self::OTHER_OPTIONS, '', $innodb));
        preg_match_all('~' . self::OTHER_OPTIONS . '~i', blank_texts(split_create_table($text)[2]), $options);
        $this->converted[$name] = implode(' ', ["ENGINE=$table->engine", ...$options[0]]);
        return;
      } catch (mysqli_sql_exception $error) {
        $obstacle = $this->explain($error);
      }
    }
    if ($obstacle !== null) $this->obstacles[$name] = $obstacle;
    ($this->execute)($text);
  }

  /**
   * Older servers created tables whose longest rows would not fit their format. DYNAMIC holds all that the older
   * formats do.
   */
  private function createInnodb(string $name, string $text): void {
    try {
      ($this->execute)($text);
    } catch (mysqli_sql_exception $error) {
      $dynamic = $this->replaceOptions('\bROW_FORMAT\s*=\s*(?:COMPACT|REDUNDANT)\b', 'ROW_FORMAT=DYNAMIC', $text);
      if ($error->getCode() !== self::ROW_TOO_LARGE || $dynamic === $text) throw $error;
      ($this->execute)($dynamic);
      $this->madeDynamic[$name] = true;
    }
  }

  private function replaceOptions(string $pattern, string $with, string $create): string {
    $parts = split_create_table($create);
    return $parts === null ? $create : $parts[0] . $parts[1] . replace_code($pattern, $with, $parts[2], QUOTED);
  }

  private function revertIfHindered(string $name): void {
    $obstacle = isset($this->converted[$name]) ? find_engine_obstacle($name, $this->tables) : null;
    if ($obstacle !== null) $this->revert($name, $obstacle);
  }

  private function revert(string $name, string $obstacle): void {
    $this->database->query('ALTER TABLE ' . quote_identifier($name) . " {$this->converted[$name]}");
    unset($this->converted[$name]);
    $this->obstacles[$name] = $obstacle;
  }

  /** Why InnoDB cannot hold a table. Throws an error that has nothing to do with the engine. */
  private function explain(mysqli_sql_exception $error): string {
    if (!in_array($error->getCode(), self::ENGINE_LIMITS, true)) throw $error;
    if ($error->getCode() === self::ROW_TOO_LARGE) return WIDE_ROWS;
    return 'as InnoDB, "' . describe_cause($error->getMessage()) . '"';
  }
}
