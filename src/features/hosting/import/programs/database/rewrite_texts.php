<?php
// Written by Nonet. Changes texts in a database that no site uses yet, and nothing else: no trigger fires, no timestamp
// moves, no history is written, no key cascades. A text that cannot be changed so stays, and is named.
declare(strict_types=1);
require_once __DIR__ . '/list_names.php';
require_once __DIR__ . '/site_session.php';
require_once __DIR__ . '/suspend_triggers.php';
require_once __DIR__ . '/text_rewriter.php';

final class TextColumn {
  public function __construct(
    public readonly string $table,
    public readonly string $name,
    public readonly string $type,
    /** Null for a blob. */
    public ?string $collation,
    /** Why none of its texts may change. */
    public readonly ?string $obstacle,
  ) {}
}

final class DatabaseRewriter {
  private const TOO_LONG = 1406;
  private const UNKNOWN_LETTER = 1366;

  /** How many texts were changed. */
  public int $changed = 0;
  /** @var array<string, int> how many stayed, by column and reason */
  private array $left = [];
  /** @var list<string> */
  private array $widened = [];
  private mysqli $reader;
  private mysqli $writer;

  /**
   * @param Closure(TextColumn): ?string $select SQL that finds the texts to look at; null leaves the column alone
   * @param bool $mayWiden whether a column becomes utf8mb4 where it lacks letters of its new texts
   */
  public function __construct(
    private readonly TextRewriter $texts,
    private readonly Closure $select,
    private readonly bool $mayWiden = false,
  ) {
    $this->reader = connect_strictly();
    $this->writer = connect_strictly();
    // The reader waits for as long as the writer needs.
    $this->reader->query('SET net_write_timeout = 86400, wait_timeout = 86400');
    // The cache takes texts for the same that differ only in case or accents.
    $this->writer->query("SET optimizer_switch = 'subquery_cache=off'");
  }

  public function run(): void {
    foreach ($this->listColumns() as $table => $columns) {
      try {
        $this->rewriteTable((string) $table, $columns);
      } catch (mysqli_sql_exception $error) {
        $message = "The texts of table $table could not be changed: {$error->getMessage()}";
        throw new mysqli_sql_exception($message, $error->getCode(), $error);
      }
    }
  }

  /** @return list<string> what there is to say beside the number of changed texts, which `$stays` introduces */
  public function describe(string $stays): array {
    $said = [];
    if ($this->widened !== []) $said[] = 'Columns that became utf8mb4 for that: ' . abridge_list($this->widened) . '.';
    $left = [];
    foreach ($this->left as $where => $count) $left[] = "$count in $where";
    if ($left !== []) $said[] = "$stays: " . abridge_list($left) . '.';
    return $said;
  }

  /** @return array<string, list<TextColumn>> */
  private function listColumns(): array {
    $tables = $this->reader->query(
      'SELECT table_name, table_type, engine FROM information_schema.tables WHERE table_schema = DATABASE()',
    )->fetch_all();
    $types = array_column($tables, 1, 0);
    $engines = array_column($tables, 2, 0);
    $linked = [];
    $keys = $this->reader->query(
      'SELECT table_name, column_name, referenced_table_name, referenced_column_name
      FROM information_schema.key_column_usage WHERE table_schema = DATABASE() AND referenced_table_name IS NOT NULL',
    );
    foreach ($keys->fetch_all() as [$child, $reference, $parent, $key]) {
      $linked[$child][strtolower($reference)] = true;
      $linked[$parent][strtolower($key)] = true;
    }
    $found = $this->reader->query(
      "SELECT table_name, column_name, column_type, collation_name FROM information_schema.columns
      WHERE table_schema = DATABASE() AND data_type REGEXP 'char|text|blob|enum|set' AND is_generated = 'NEVER'
      ORDER BY table_name, ordinal_position",
    );
    $columns = [];
    foreach ($found->fetch_all() as [$table, $name, $type, $collation]) {
      // The rows of a MERGE table are those of its members.
      if ($types[$table] === 'VIEW' || $engines[$table] === 'MRG_MyISAM') continue;
      $obstacle = match (true) {
        $types[$table] === 'SYSTEM VERSIONED' => 'the table would record it in its history',
        $engines[$table] === 'ARCHIVE' => 'its engine changes no rows',
        isset($linked[$table][strtolower($name)]) => 'it is part of a foreign key',
        preg_match('~^(?:enum|set)\b~', $type) === 1 => 'the column has a fixed list of values',
        default => null,
      };
      $columns[$table][] = new TextColumn($table, $name, $type, $collation, $obstacle);
    }
    return $columns;
  }

  /** @param list<TextColumn> $columns */
  private function rewriteTable(string $table, array $columns): void {
    $conditions = array_filter(array_map($this->select, $columns));
    if ($conditions === []) return;
    // Most tables have nothing to change, which one pass tells of all their columns.
    $any = implode(', ', array_map(fn(string $condition): string => "MAX($condition)", $conditions));
    $hits = $this->reader->query("SELECT $any FROM " . quote_identifier($table))->fetch_row();
    foreach (array_filter(array_combine(array_keys($conditions), $hits)) as $at => $_) {
      $count = $this->collectTexts($columns[$at], $conditions[$at]);
      if ($count > 0) $this->update($columns[$at], $count);
      $this->writer->query('DROP TEMPORARY TABLE nonet_texts');
    }
  }

  /**
   * Puts the new texts into a temporary table, by the hash of the old ones: so a table needs no key, and memory does
   * not grow with it. Returns how many rows are to get one.
   */
  private function collectTexts(TextColumn $column, string $condition): int {
    $left = $this->left;
    $count = $this->fillTemporaryTable($column, $condition, $lacksLetters);
    if (!$lacksLetters || !$this->mayWiden || !$this->widen($column)) return $count;
    $this->left = $left;
    return $this->fillTemporaryTable($column, $condition, $lacksLetters);
  }

  private function fillTemporaryTable(TextColumn $column, string $condition, ?bool &$lacksLetters): int {
    // Of the column's own type, it refuses what the column could not hold.
    $type = $column->type . ($column->collation === null ? '' : " COLLATE $column->collation");
    $this->writer->query("CREATE OR REPLACE TEMPORARY TABLE nonet_texts (hash BINARY(32) PRIMARY KEY, text $type)");
    $insert = $this->writer->prepare('REPLACE INTO nonet_texts VALUES (UNHEX(?), ?)');
    $name = quote_identifier($column->name);
    $select = "SELECT SHA2($name, 256), $name FROM " . quote_identifier($column->table) . " WHERE $condition";
    $rows = $this->reader->query($select, MYSQLI_USE_RESULT);
    $count = 0;
    $lacksLetters = false;
    while ([$hash, $text] = $rows->fetch_row()) {
      try {
        $new = $this->texts->rewrite($text);
        if ($new !== $text) {
          if ($column->obstacle !== null) throw new UnsafeChange($column->obstacle);
          $insert->execute([$hash, $new]);
          $count += 1;
        }
        if ($this->texts->remainder !== null) $this->leave($column, $this->texts->remainder);
      } catch (UnsafeChange $error) {
        $this->leave($column, $error->getMessage());
      } catch (mysqli_sql_exception $error) {
        $this->leave($column, match ($error->getCode()) {
          self::TOO_LONG => 'the new text is too long for it',
          self::UNKNOWN_LETTER => 'its character set lacks letters of the new text',
          default => throw $error,
        });
        $lacksLetters = $lacksLetters || $error->getCode() === self::UNKNOWN_LETTER;
      }
    }
    $rows->free();
    return $count;
  }

  private function update(TextColumn $column, int $count): void {
    $table = quote_identifier($column->table);
    $name = "$table." . quote_identifier($column->name);
    // Not a join, which counts a row that a unique key refuses as changed.
    $lookup = "FROM nonet_texts WHERE nonet_texts.hash = UNHEX(SHA2($name, 256))";
    $changes = ["$name = (SELECT nonet_texts.text $lookup)"];
    $stamps = $this->writer->execute_query(
      "SELECT column_name FROM information_schema.columns
      WHERE table_schema = DATABASE() AND table_name = ? AND extra LIKE '%on update%'",
      [$column->table],
    );
    // A timestamp that is assigned does not move.
    foreach ($stamps->fetch_all() as [$stamp]) {
      $changes[] = "$table." . quote_identifier($stamp) . " = $table." . quote_identifier($stamp);
    }
    // No event may write to the table while its triggers are gone.
    $this->writer->query("LOCK TABLES $table WRITE");
    $triggers = drop_triggers($this->writer, $column->table);
    $this->writer->query("UPDATE IGNORE $table SET " . implode(', ', $changes) . " WHERE (SELECT 1 $lookup) = 1");
    $changed = (int) $this->writer->affected_rows;
    restore_triggers($this->writer, $triggers);
    $this->writer->query('UNLOCK TABLES');
    $this->changed += $changed;
    if ($changed < $count) $this->leave($column, 'a unique key or a check refuses the new text', $count - $changed);
  }

  /** Makes one column utf8mb4, with the closest collation and all else as it is. Returns whether that was possible. */
  private function widen(TextColumn $column): bool {
    $collation = match (true) {
      str_starts_with($column->collation, 'utf8mb3_') => str_replace('utf8mb3_', 'utf8mb4_', $column->collation),
      str_ends_with($column->collation, '_bin') => 'utf8mb4_bin',
      str_ends_with($column->collation, '_cs') => 'utf8mb4_uca1400_as_cs',
      default => 'utf8mb4_general_ci',
    };
    $table = quote_identifier($column->table);
    $start = quote_identifier($column->name) . " $column->type";
    $line = '~^  ' . preg_quote($start, '~') . '(?: CHARACTER SET \w+)?(?: COLLATE \w+)?(.*?),?$~m';
    if (!preg_match($line, $this->writer->query("SHOW CREATE TABLE $table")->fetch_row()[1], $found)) return false;
    try {
      $this->writer->query("ALTER TABLE $table MODIFY $start CHARACTER SET utf8mb4 COLLATE $collation$found[1]");
    } catch (mysqli_sql_exception $error) {
      // Keys may collide or get too long, and a full-text index needs one character set for all its columns.
      if (is_server_away($error)) throw $error;
      return false;
    }
    $column->collation = $collation;
    $this->widened[] = "$column->table.$column->name";
    return true;
  }

  private function leave(TextColumn $column, string $reason, int $count = 1): void {
    $where = "$column->table.$column->name ($reason)";
    $this->left[$where] = ($this->left[$where] ?? 0) + $count;
  }
}
