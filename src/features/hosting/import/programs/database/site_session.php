<?php
// Written by Nonet. Connections that change the new database of a site, and their settings.
declare(strict_types=1);
require_once __DIR__ . '/site_database.php';

/** Views, triggers and events keep those under which they were created. */
const KEPT_SETTINGS = ['sql_mode', 'time_zone', 'character_set_client', 'collation_connection'];

/** A connection on which what does not fit is refused, not cut, while odd dates of old rows stay what they are. */
function connect_strictly(): mysqli {
  $database = connect();
  $database->set_charset('utf8mb4');
  $database->query("SET sql_mode = 'STRICT_ALL_TABLES,ALLOW_INVALID_DATES', foreign_key_checks = 0");
  return $database;
}

/** Whether an error says nothing about the statement: the server ends, is gone, or has become the standby one. */
function is_server_away(mysqli_sql_exception $error): bool {
  return in_array($error->getCode(), CHANGING_PLACES, true);
}

function quote_identifier(string $name): string {
  return '`' . str_replace('`', '``', $name) . '`';
}

/** @return array<string, string> */
function read_session_settings(mysqli $database): array {
  return array_combine(KEPT_SETTINGS, $database->query('SELECT @@' . implode(', @@', KEPT_SETTINGS))->fetch_row());
}

/** @param array<string, string> $settings */
function apply_session_settings(mysqli $database, array $settings): void {
  $database->query(render_session_settings($database, $settings));
}

/** @param array<string, string> $settings */
function render_session_settings(mysqli $database, array $settings): string {
  $assign = fn(string $name, string $value): string => "$name = '{$database->real_escape_string($value)}'";
  return 'SET ' . implode(', ', array_map($assign, array_keys($settings), $settings));
}
