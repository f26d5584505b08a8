<?php
// Written by Nonet. Connects to the database of a site, whose account the variables name, and creates one for an import.

function connect(?string $name = null): mysqli {
  mysqli_report(MYSQLI_REPORT_ERROR | MYSQLI_REPORT_STRICT);
  $database = new mysqli(getenv('DB_HOST'), getenv('DB_USERNAME'), getenv('DB_PASSWORD'), $name ?? getenv('DB_DATABASE'));
  $database->query(file_get_contents(__DIR__ . '/session_settings.sql'));
  return $database;
}

/** Errors while the databases change places: nobody answers, or one that does not accept writes yet. */
const CHANGING_PLACES = [1053, 1290, 1927, 2002, 2003, 2006, 2013];

/** Runs statements that may be repeated. While the databases change places, which takes up to a minute, it waits. */
function change_databases(string ...$statements): void {
  for ($end = time() + 120; ; sleep(1)) {
    try {
      $database = connect('');
      foreach ($statements as $statement) $database->query($statement);
      return;
    } catch (mysqli_sql_exception $error) {
      if (time() > $end || !in_array($error->getCode(), CHANGING_PLACES, true)) throw $error;
    }
  }
}

/** Makes an empty database, which all that follows uses. */
function create_database(string $name): void {
  // There may be one of an interrupted import.
  change_databases("DROP DATABASE IF EXISTS `$name`", "CREATE DATABASE `$name` CHARACTER SET utf8mb4 COLLATE utf8mb4_general_ci");
  putenv("DB_DATABASE=$name");
}
