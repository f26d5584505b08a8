<?php
// Written by Nonet. Runs the statements of a filtered dump so that the database holds what the dump holds: no trigger
// fires, no event runs, and views come in an order that works.
declare(strict_types=1);
require_once __DIR__ . '/dump_events.php';
require_once __DIR__ . '/resend_rows.php';
require_once __DIR__ . '/suspend_triggers.php';
require_once __DIR__ . '/table_engines.php';

final class DumpLoader {
  /** A view reads a table, a column or a function that is not there yet. */
  private const NOT_THERE_YET = [1054, 1146, 1305, 1356];
  /** Warnings by which MariaDB says that it stored something else than it was given, or skipped the row. */
  private const CHANGED_VALUE = [1048, 1062, 1263, 1264, 1265, 1292, 1299, 1300, 1366, 1406, 1526, 1977, 4025];

  private TableEngines $engines;
  private DumpStatement $current;
  /** @var array<string, array{DumpStatement, array<string, string>}> views that wait, with their settings */
  private array $views = [];
  private DumpEvents $events;
  private bool $hasTriggers = false;
  /** @var array<string, list<array{settings: array<string, string>, statement: string}>> by table */
  private array $droppedTriggers = [];
  /** @var array<string, true> tables whose rows came after their triggers */
  private array $shielded = [];
  /** @var array<string, string> the first few */
  private array $changedValues = [];
  private bool $hasMoreChangedValues = false;

  public function __construct(private readonly mysqli $database) {
    $database->set_charset('utf8mb4');
    // A dump that names neither is read as the site would read it.
    $database->query('SET sql_mode = DEFAULT, time_zone = DEFAULT');
    // Nodes have it off. With it, InnoDB refuses a table whose longest rows would not fit, and TableEngines finds a better format.
    $database->query('SET innodb_strict_mode = ON');
    // Harmless warnings must not crowd out those about values.
    $database->query('SET max_error_count = 65535');
    $this->engines = new TableEngines($database, $this->execute(...));
    $this->events = new DumpEvents($database);
  }

  /** Loads all but the events, which it writes to their file. */
  public function load(SqlReader $dump): void {
    foreach (read_statements($dump) as $statement) $this->attempt($statement, $this->run(...));
    $this->restoreTriggers();
    $this->createViews();
    $this->events->save();
  }

  /** @return list<string> */
  public function describe(): array {
    $said = $this->engines->describe();
    if ($this->changedValues !== []) {
      $said[] = 'Some values did not fit, and are not what they were: ' . implode('; ', $this->changedValues)
        . ($this->hasMoreChangedValues ? '; and more.' : '.');
    }
    if ($this->shielded !== []) {
      $said[] = 'Triggers did not fire for the rows that follow them in the dump, in: '
        . abridge_list(array_keys($this->shielded)) . '.';
    }
    return [...$said, ...$this->events->describe()];
  }

  /** @param callable(DumpStatement): void $action */
  private function attempt(DumpStatement $statement, callable $action): void {
    $this->current = $statement;
    try {
      $action($statement);
    } catch (mysqli_sql_exception $error) {
      throw new DumpError(
        "The dump could not be loaded ({$statement->locate($error->getMessage())}): "
          . describe_cause($error->getMessage()) . " (error {$error->getCode()}). "
          . (is_server_away($error) ? 'Give the command again.' : 'Mend that in the dump, and import it again.'),
      );
    }
  }

  private function run(DumpStatement $statement): void {
    if ($statement->verb === 'insert') {
      $this->shield($statement->name);
    } elseif ($statement->verb !== '') {
      if ($statement->verb !== 'alter' || $statement->kind !== 'table') $this->restoreTriggers();
      if (in_array($statement->kind, ['table', 'view'], true)) unset($this->views[$statement->name]);
    }
    if ($statement->kind === 'trigger') $this->hasTriggers = true;
    if ($statement->kind === 'event') {
      $this->events->add($statement);
    } elseif ($statement->kind === 'view' && $statement->verb !== 'drop') {
      $this->createView($statement);
    } elseif ($statement->kind === 'table') {
      $hasKey = fn(string $table): bool => list_columns_where($this->database, $table, "column_key = 'PRI'") !== [];
      $mayDiffer = may_alter_differently($statement->text, $hasKey);
      $this->engines->run($statement);
      if ($mayDiffer) resend_rows($this->database, $statement->name);
    } else {
      $this->execute($statement->text);
      // A dump may switch it off.
      if (stripos($statement->text, 'innodb_strict_mode') !== false) $this->execute('SET innodb_strict_mode = ON');
      // Without them, one duplicate makes InnoDB discard all rows of a new table, even with IGNORE, and stops the standby.
      if (stripos($statement->text, 'unique_checks') !== false) $this->execute('SET unique_checks = 1');
    }
  }

  /** The rows of a dump are what its triggers have made of them already. */
  private function shield(string $table): void {
    if (!$this->hasTriggers || isset($this->droppedTriggers[$table])) return;
    $this->droppedTriggers[$table] = drop_triggers($this->database, $table);
    if ($this->droppedTriggers[$table] !== []) $this->shielded[$table] = true;
  }

  private function restoreTriggers(): void {
    foreach ($this->droppedTriggers as $triggers) restore_triggers($this->database, $triggers);
    $this->droppedTriggers = [];
  }

  private function createView(DumpStatement $statement): void {
    try {
      $this->execute($statement->text);
    } catch (mysqli_sql_exception $error) {
      if (!in_array($error->getCode(), self::NOT_THERE_YET, true)) throw $error;
      $this->views[$statement->name] = [$statement, read_session_settings($this->database)];
    }
  }

  /** Tries those that wait until none is left, or until a round creates none. */
  private function createViews(): void {
    do {
      $waiting = $this->views;
      $this->views = [];
      foreach ($waiting as [$statement, $settings]) {
        apply_session_settings($this->database, $settings);
        $this->attempt($statement, $this->createView(...));
      }
    } while (count($this->views) < count($waiting));
    // The one to blame reads none of the others.
    $readsOthers = fn(array $view): int => count(array_filter(
      array_keys($this->views),
      fn(int|string $name): bool => preg_match('~\b' . preg_quote((string) $name, '~') . '\b~', $view[0]->text) === 1,
    ));
    usort($waiting, fn(array $one, array $other): int => $readsOthers($one) <=> $readsOthers($other));
    foreach ($waiting as [$statement, $settings]) {
      apply_session_settings($this->database, $settings);
      $this->attempt($statement, fn() => $this->execute($statement->text));
    }
  }

  /** Between two delimiters of a dump may stand several statements. */
  private function execute(string $sql): void {
    $this->database->multi_query($sql);
    do {
      $result = $this->database->use_result();
      if ($result !== false) $result->free();
    } while ($this->database->more_results() && $this->database->next_result());
    if ($this->database->warning_count > 0 && $this->current->verb !== 'drop') $this->readWarnings();
  }

  /** Dumps have MariaDB take what does not fit, and cut it. */
  private function readWarnings(): void {
    $statement = $this->current;
    foreach ($this->database->query('SHOW WARNINGS')->fetch_all() as [, $code, $message]) {
      if ($statement->kind !== 'table' || !in_array((int) $code, self::CHANGED_VALUE, true)) continue;
      $cause = describe_cause($message);
      $key = "$statement->name $cause";
      if (isset($this->changedValues[$key])) continue;
      if (count($this->changedValues) < 5) $this->changedValues[$key] = "$cause ({$statement->locate($message)})";
      else $this->hasMoreChangedValues = true;
    }
  }
}
