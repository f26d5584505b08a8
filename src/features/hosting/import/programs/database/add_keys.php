<?php
// Written by Nonet. Gives tables without a key an invisible one. Without it, the standby database looks through the
// whole table for each row that changes.
declare(strict_types=1);
require_once __DIR__ . '/dump_plan.php';
require_once __DIR__ . '/dump_statements.php';
require_once __DIR__ . '/resend_rows.php';
require_once __DIR__ . '/site_session.php';

/** Once the rows are numbered, AUTO_INCREMENT is left to the application. ops/table-key.ts explains the default. */
const KEY_COLUMN = 'nonet_row BIGINT UNSIGNED NOT NULL INVISIBLE
  DEFAULT (UNIX_TIMESTAMP() << 32 | (UUID_SHORT() >> 56 & 1) << 31 | UUID_SHORT() & 2147483647)';

/** @return list<string> sentences for the card */
function add_keys(mysqli $database): array {
  // A unique key without NULL shows as PRI, too. A column with AUTO_INCREMENT has an index, but need not be unique.
  $keyed = $database->query(
    "SELECT table_name FROM information_schema.columns WHERE table_schema = DATABASE()
    AND (column_key = 'PRI' OR extra LIKE '%auto_increment%')",
  )->fetch_all();
  $tables = $database->query(
    "SELECT table_name, engine, table_type, create_options FROM information_schema.tables
    WHERE table_schema = DATABASE() AND table_type IN ('BASE TABLE', 'SYSTEM VERSIONED') ORDER BY table_name",
  )->fetch_all();
  $isKeyed = array_flip(array_column($keyed, 0));
  $added = [];
  $keyless = [];
  foreach ($tables as [$name, $engine, $type, $options]) {
    if (isset($isKeyed[$name])) continue;
    $obstacle = match (true) {
      $engine !== 'InnoDB' => 'it is not InnoDB',
      str_contains((string) $options, 'partitioned') => 'it is partitioned',
      $type === 'SYSTEM VERSIONED' => 'it keeps its history',
      default => add_key($database, $name),
    };
    if ($obstacle === null) $added[] = $name;
    else $keyless[$name] = $obstacle;
  }
  $said = [];
  if ($added !== []) $said[] = 'Tables that got a key, the invisible nonet_row: ' . abridge_list($added) . '.';
  if ($keyless !== []) $said[] = describe_keyless($keyless);
  return $said;
}

/** Returns why not, or null. */
function add_key(mysqli $database, string $table): ?string {
  // InnoDB uses it as the primary key, until the application adds one of its own.
  $column = 'nonet_row BIGINT UNSIGNED NOT NULL AUTO_INCREMENT INVISIBLE UNIQUE';
  try {
    $database->query('ALTER TABLE ' . quote_identifier($table) . " ADD COLUMN $column");
  } catch (mysqli_sql_exception $error) {
    if (is_server_away($error)) throw $error;
    return describe_cause($error->getMessage());
  }
  try {
    resend_rows($database, $table);
    $database->query('ALTER TABLE ' . quote_identifier($table) . ' MODIFY ' . KEY_COLUMN);
  } catch (mysqli_sql_exception $error) {
    throw new DumpError(
      "The table $table could not be copied to give it a key: " . describe_cause($error->getMessage()) . '. '
        . (is_server_away($error) ? 'Give the command again.' : 'Give it a key in the dump, and import that.'),
    );
  }
  return null;
}
