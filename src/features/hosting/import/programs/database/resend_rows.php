<?php
// Written by Nonet. Each database runs an ALTER TABLE itself, so each numbers rows in the order in which it has stored
// them, and draws its own random values. Inserted rows reach the standby, and a restore, with their values.
declare(strict_types=1);
require_once __DIR__ . '/suspend_triggers.php';
require_once __DIR__ . '/table_definition.php';

/** Under these, a row is copied as it is, whatever a dump has set. */
const VERBATIM = "SET STATEMENT sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES', time_zone = '+00:00',
  foreign_key_checks = 0, check_constraint_checks = 0, auto_increment_increment = 1, auto_increment_offset = 1 FOR";

/**
 * Whether a statement that is about to run may leave each database with other rows.
 *
 * @param callable(string): bool $hasKey of a table
 */
function may_alter_differently(string $statement, callable $hasKey): bool {
  if (!preg_match(ALTER, $statement, $found)) return false;
  $words = preg_replace('~`[^`]*`~', '``', blank_texts($statement));
  // Which of equal rows it keeps depends on their order.
  if (preg_match('~\balter\s+(?:online\s+)?ignore\b~i', $words)) return true;
  $numbers = preg_match('~\bauto_increment\b(?!\s*[=\d])|[\w`]\s+serial\b~i', $words) === 1;
  $computes = preg_match('~\bdefault\b\s*(?:\w*\s*\(|next\s|@)~i', $words) === 1;
  if (preg_match('~\badd\b~i', $words)) return $numbers || $computes;
  // phpMyAdmin adds AUTO_INCREMENT to each table, but only after the key, by which both databases order the rows.
  return $numbers && !$hasKey(unquote_name($found['table']));
}

/** Empties a table that no site uses yet, and inserts its rows again in their order. After an error it lacks rows. */
function resend_rows(mysqli $database, string $name): void {
  $table = quote_identifier($name);
  if ($database->query("SELECT 1 FROM $table LIMIT 1")->num_rows === 0) return;
  $columns = implode(', ', list_columns_where($database, $name, "is_generated = 'NEVER'"));
  [$nextNumber, $rowBytes] = $database->query(
    "SELECT auto_increment, avg_row_length FROM information_schema.tables
    WHERE table_schema = DATABASE() AND table_name = '{$database->real_escape_string($name)}'",
  )->fetch_row();
  // A temporary table is not replicated. As InnoDB, it would keep its room until the server restarts.
  $database->query(
    VERBATIM . " CREATE TEMPORARY TABLE nonet_resent (nonet_place BIGINT AUTO_INCREMENT PRIMARY KEY) ENGINE=MyISAM
    SELECT $columns FROM $table USE INDEX ()",
  );
  $last = (int) $database->query('SELECT MAX(nonet_place) FROM nonet_resent')->fetch_row()[0];
  $triggers = drop_triggers($database, $name);
  $database->query(VERBATIM . " TRUNCATE TABLE $table");
  // The commits of all sites would wait behind one large transaction.
  $batchRows = 1 + intdiv(2_000_000, max(200, (int) $rowBytes));
  for ($done = 0; $done < $last; $done += $batchRows) {
    $database->query(
      VERBATIM . " INSERT INTO $table ($columns) SELECT $columns FROM nonet_resent
      WHERE nonet_place > $done AND nonet_place <= $done + $batchRows ORDER BY nonet_place",
    );
    $database->commit();
  }
  $database->query('DROP TEMPORARY TABLE nonet_resent');
  if ($nextNumber !== null) $database->query(VERBATIM . " ALTER TABLE $table AUTO_INCREMENT = $nextNumber");
  restore_triggers($database, $triggers);
}

/** @return list<string> quoted */
function list_columns_where(mysqli $database, string $table, string $condition): array {
  $found = $database->query(
    "SELECT column_name FROM information_schema.columns WHERE table_schema = DATABASE()
    AND table_name = '{$database->real_escape_string($table)}' AND $condition ORDER BY ordinal_position",
  );
  return array_map(quote_identifier(...), array_column($found->fetch_all(), 0));
}
