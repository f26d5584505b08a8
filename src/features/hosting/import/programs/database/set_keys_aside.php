<?php
// Written by Nonet. Takes foreign keys into other databases off the tables of a version: its rows would keep the live site
// from deleting their parents. `switch_database` finds them beside the version's events, and adds them when it goes live.
declare(strict_types=1);
require_once __DIR__ . '/site_session.php';
require_once __DIR__ . '/write_durably.php';

function set_keys_aside(string $name): void {
  $events = (string) getenv('NONET_EVENTS_FILE');
  if ($events === '') return;
  $database = connect($name);
  $keys = read_outward_keys($database, $name);
  if ($keys === []) return;
  $path = dirname($events) . '/foreign_keys.json';
  if (!write_durably($path, json_encode(['keys' => $keys], JSON_THROW_ON_ERROR))) {
    refuse("The foreign keys of the dump could not be written to $path. Check that the storage has room, and run the command again.");
  }
  $database->query('SET foreign_key_checks = 0, system_versioning_alter_history = KEEP');
  foreach ($keys as $key) {
    $database->query('ALTER TABLE ' . quote_identifier($key['table']) . ' DROP FOREIGN KEY ' . quote_identifier($key['name']));
  }
}

/** @return list<array<string, string|list<string>>> with the fields of `ForeignKey` in `switch_database` */
function read_outward_keys(mysqli $database, string $name): array {
  $keys = [];
  $found = $database->query(
    'SELECT table_name, constraint_name, unique_constraint_schema, referenced_table_name, delete_rule, update_rule
    FROM information_schema.referential_constraints WHERE constraint_schema = DATABASE() AND unique_constraint_schema <> DATABASE()',
  );
  foreach ($found->fetch_all() as [$table, $key, $parentDatabase, $parent, $onDelete, $onUpdate]) {
    $columns = $database->query(
      "SELECT column_name, referenced_column_name FROM information_schema.key_column_usage WHERE table_schema = DATABASE()
      AND table_name = '{$database->real_escape_string($table)}' AND constraint_name = '{$database->real_escape_string($key)}'
      AND referenced_table_name IS NOT NULL ORDER BY ordinal_position",
    )->fetch_all();
    $keys[] = [
      'database' => $name,
      'table' => $table,
      'name' => $key,
      'columns' => array_column($columns, 0),
      'parent_database' => $parentDatabase,
      'parent' => $parent,
      'parent_columns' => array_column($columns, 1),
      'rules' => implode(' ', preg_grep('~RESTRICT$~', ["ON DELETE $onDelete", "ON UPDATE $onUpdate"], PREG_GREP_INVERT)),
    ];
  }
  return $keys;
}
