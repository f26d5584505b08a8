<?php
// Written by Nonet. Keeps triggers from firing in a database that no site uses yet. MariaDB cannot switch them off.
declare(strict_types=1);
require_once __DIR__ . '/site_session.php';

/** @return list<array{settings: array<string, string>, statement: string}> what `restore_triggers` needs */
function drop_triggers(mysqli $database, string $table): array {
  $names = $database->query(
    "SELECT trigger_name FROM information_schema.triggers WHERE trigger_schema = DATABASE()
    AND event_object_table = '{$database->real_escape_string($table)}' ORDER BY action_order",
  )->fetch_all();
  $triggers = [];
  foreach ($names as [$name]) {
    // As the bytes that it was created with.
    $database->query('SET @nonet_results = @@character_set_results, character_set_results = binary');
    $trigger = $database->query('SHOW CREATE TRIGGER ' . quote_identifier($name))->fetch_assoc();
    $database->query('SET character_set_results = @nonet_results');
    $triggers[] = [
      'settings' => array_intersect_key($trigger, array_flip(KEPT_SETTINGS)),
      'statement' => $trigger['SQL Original Statement'],
    ];
    $database->query('DROP TRIGGER ' . quote_identifier($name));
  }
  return $triggers;
}

/** @param list<array{settings: array<string, string>, statement: string}> $triggers */
function restore_triggers(mysqli $database, array $triggers): void {
  if ($triggers === []) return;
  $before = read_session_settings($database);
  foreach ($triggers as ['settings' => $settings, 'statement' => $statement]) {
    apply_session_settings($database, $settings);
    $database->query($statement);
  }
  apply_session_settings($database, $before);
}
