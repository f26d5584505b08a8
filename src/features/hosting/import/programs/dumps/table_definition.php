<?php
// Written by Nonet. Knows of a table in a dump what decides whether it can become InnoDB and get a primary key.
declare(strict_types=1);
require_once __DIR__ . '/sql_reader.php';

/** Engines whose tables become InnoDB: they do not survive a crash, and a backup cannot read them at one moment. */
const REPLACED_ENGINES = ['myisam', 'aria', 'memory'];
const ENGINE_OPTION = '\bENGINE\s*=?\s*[\'"`]?(\w+)[\'"`]?';

const WIDE_ROWS = 'its rows can be longer than InnoDB allows';
const NOT_INNODB_MEANS = 'Such a table may need a repair after a crash, and a backup may catch it in mid-change.';
const NO_KEY_MEANS = 'Changing many rows of such a table delays the standby database, and with it a failover.';

/**
 * Divides CREATE TABLE into what precedes its list of columns and keys, that list with its brackets, and the options.
 *
 * @return ?array{string, string, string} null where there is no such list
 */
function split_create_table(string $text): ?array {
  $pattern = '~^((?:[^(`"]++|`[^`]*+`|"[^"]*+")*+)' . ROW . '(.*)$~sD';
  return preg_match($pattern, $text, $found) ? [$found[1], $found[2], $found[3]] : null;
}

/**
 * Divides a list at its own commas. Texts are emptied and comments removed, so that no word in them is taken for SQL.
 *
 * @return list<string>
 */
function split_definitions(string $list): array {
  preg_match_all('~(?:[^,()`]++|`[^`]*+`|(\((?:[^()`]++|`[^`]*+`|(?1))*+\)))++~', blank_texts($list), $found);
  return array_map(trim(...), $found[0]);
}

function blank_texts(string $sql): string {
  $blank = fn(array $found): string => ['`' => $found[0], "'" => "''", '"' => "''"][$found[0][0]] ?? ' ';
  return preg_replace_callback('~' . QUOTED . '|' . COMMENT . '~s', $blank, $sql);
}

final class TableDefinition {
  /** Half a page of 16 kB, less what InnoDB needs itself. */
  private const LONGEST_ROW = 8126;
  private const LETTER_BYTES = ['utf8mb4' => 4, 'utf8mb3' => 3, 'utf8' => 3, 'ucs2' => 2, 'utf16' => 4, 'utf32' => 4];
  private const NUMBER_BYTES = ['int' => 4, 'bigint' => 8, 'float' => 4, 'double' => 8, 'datetime' => 5, 'date' => 3];

  public string $engine = 'InnoDB';
  /** @var list<string> the tables that it consists of, where its engine is MERGE */
  public array $members = [];
  private string $charset = 'utf8mb4';
  private bool $isCopy;
  private bool $isPartitioned = false;
  private bool $isVersioned = false;
  private bool $hasForeignKey = false;
  private bool $hasPrimaryKey = false;
  private ?string $counter = null;
  /** The least that its longest row takes inside of a page of InnoDB. */
  private int $rowBytes = 0;
  /** @var array<string, true> */
  private array $firstInKeys = [];
  /** @var array<string, true> */
  private array $requiredColumns = [];
  /** @var list<list<string>> */
  private array $uniqueKeys = [];

  public function __construct(string $create) {
    $parts = split_create_table($create);
    // The columns of a copy are not in its statement.
    $this->isCopy = $parts === null || preg_match('~\s(?:like|select)\s*$~i', $parts[0]) === 1;
    if ($this->isCopy) return;
    $options = blank_texts($parts[2]);
    if (preg_match('~' . ENGINE_OPTION . '~i', $options, $found)) $this->engine = $found[1];
    if (preg_match('~\b(?:charset|character\s+set|collate)\s*=?\s*([a-z0-9]+)~i', $options, $found)) {
      $this->charset = $found[1];
    }
    if (preg_match('~\bunion\s*=?\s*\(([^)]*)~i', $options, $found)) {
      preg_match_all('~' . TABLE . '~', $found[1], $names);
      $this->members = array_map(unquote_name(...), $names['table']);
    }
    $this->isPartitioned = preg_match('~\bpartition\s+by\b~i', $options) === 1;
    $this->isVersioned = preg_match('~\bwith\s+system\s+versioning\b~i', blank_texts($create)) === 1;
    foreach (split_definitions(substr($parts[1], 1, -1)) as $definition) $this->read($definition);
  }

  /** Reads what follows the name in ALTER TABLE, by which phpMyAdmin adds keys and AUTO_INCREMENT after the rows. */
  public function alter(string $changes): void {
    foreach (split_definitions($changes) as $change) {
      $pattern = '~^(?:(add)|modify|change(?:\s+column)?\s+' . NAME . ')\s+(?:column\s+)?(.*)~is';
      if (!preg_match($pattern, $change, $found)) continue;
      $bytes = $this->rowBytes;
      $this->read($found[2]);
      if ($found[1] === '') $this->rowBytes = $bytes;
    }
  }

  public function hasReplacedEngine(): bool {
    return in_array(strtolower($this->engine), REPLACED_ENGINES, true);
  }

  /** Why it would not be the same table as InnoDB. The server may know further reasons. */
  public function findEngineObstacle(): ?string {
    return match (true) {
      $this->counter !== null && !isset($this->firstInKeys[$this->counter]) => 'it numbers its rows by group',
      $this->hasForeignKey => 'InnoDB would enforce its foreign keys',
      $this->rowBytes > self::LONGEST_ROW => WIDE_ROWS,
      default => null,
    };
  }

  /** Whether the standby database has no index by which it finds one row. AUTO_INCREMENT always has one. */
  public function needsKey(): bool {
    $isWhole = fn(array $columns): bool => array_diff($columns, array_keys($this->requiredColumns)) === [];
    if ($this->isCopy || $this->hasPrimaryKey || $this->counter !== null) return false;
    return array_filter($this->uniqueKeys, $isWhole) === [];
  }

  public function findKeyObstacle(): ?string {
    return $this->isPartitioned ? 'it is partitioned' : ($this->isVersioned ? 'it keeps its history' : null);
  }

  private function read(string $definition): void {
    $words = preg_replace('~`[^`]*`~', '``', $definition);
    if (preg_match('~\breferences\s~i', $words)) $this->hasForeignKey = true;
    if (preg_match('~\bprimary\s+key\b~i', $words)) $this->hasPrimaryKey = true;
    if (preg_match('~^(?:constraint|primary|unique|key|index|fulltext|spatial|foreign|check)\b~i', $words)) {
      $this->readKey($definition, preg_match('~\bunique\b~i', $words) === 1);
    } elseif (preg_match('~^(' . NAME . ')\s*(\w+)(?:\s*\(\s*(\d+))?~', $definition, $found)) {
      $name = strtolower(unquote_name($found[1]));
      $isSerial = strcasecmp($found[2], 'serial') === 0;
      if ($isSerial || preg_match('~\bauto_increment\b~i', $words)) $this->counter = $name;
      if ($isSerial || preg_match('~\b(?:key|unique)\b~i', $words)) $this->firstInKeys[$name] = true;
      if (preg_match('~\bnot\s+null\b~i', $words)) $this->requiredColumns[$name] = true;
      if (preg_match('~\bunique\b~i', $words)) $this->uniqueKeys[] = [$name];
      $this->rowBytes += $this->measureColumn(strtolower($found[2]), (int) ($found[3] ?? 1), $words);
    }
  }

  private function readKey(string $definition, bool $isUnique): void {
    if (!preg_match('~^(?:[^(`]++|`[^`]*+`)*+\((.*)~s', $definition, $found)) return;
    $columns = [];
    foreach (split_definitions(substr($found[1], 0, (int) strrpos($found[1], ')'))) as $part) {
      if (preg_match('~^' . NAME . '~', $part, $name)) $columns[] = strtolower(unquote_name($name[0]));
    }
    if ($columns === []) return;
    $this->firstInKeys[$columns[0]] = true;
    if ($isUnique) $this->uniqueKeys[] = $columns;
  }

  private function measureColumn(string $type, int $length, string $words): int {
    if (preg_match('~\bas\s*\(~i', $words)) return 0;
    if (preg_match('~text$|blob$~', $type)) return 21;
    if (!preg_match('~^(?:var)?(char|binary)$~', $type, $kind)) return self::NUMBER_BYTES[$type] ?? 1;
    $charset = preg_match('~\b(?:character\s+set|collate)\s+([a-z0-9]+)~i', $words, $own) ? $own[1] : $this->charset;
    $bytes = $length * ($kind[1] === 'binary' ? 1 : self::LETTER_BYTES[strtolower($charset)] ?? 1);
    // What can be longer than 255 bytes is moved out of the page, and leaves a pointer.
    return $bytes > 255 ? 21 : $bytes;
  }
}

/**
 * Why a table keeps the engine that it came with; null where nothing in the dump speaks against InnoDB.
 *
 * @param array<string, TableDefinition> $tables all of its database
 */
function find_engine_obstacle(string $name, array $tables): ?string {
  foreach ($tables as $other => $table) {
    if ($table->members !== [] && in_array($name, $table->members, true)) return "it is part of the MERGE table $other";
  }
  return $tables[$name]->findEngineObstacle();
}

/**
 * Brings the definitions of tables up to date with a statement.
 *
 * @param array<string, TableDefinition> $tables
 */
function track_definition(array &$tables, string $statement): void {
  if (preg_match(CREATE, $statement, $found)) {
    $tables[unquote_name($found['table'])] = new TableDefinition($statement);
  } elseif (preg_match(ALTER, $statement, $found)) {
    ($tables[unquote_name($found['table'])] ?? null)?->alter(substr($statement, strlen($found[0])));
  }
}
