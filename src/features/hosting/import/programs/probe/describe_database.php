<?php
// Written by Nonet. Says which database a site opens, and what to enter where if it is not the new one.
declare(strict_types=1);

require_once __DIR__ . '/ask_site.php';
require_once __DIR__ . '/read_settings.php';

const DRIVER_NAMES = ['sqlite' => 'SQLite', 'pgsql' => 'PostgreSQL', 'sqlsrv' => 'SQL Server'];

/** One of three: the site opens the new database, it opens another one, or Nonet cannot tell. */
function describe_answer(string $site, SiteAnswer $answer): string {
  $misdirected = $answer->list_misdirected();
  if ($misdirected === [] && $answer->opens_new_database()) return 'The site opens its database on this cluster.';
  if ($misdirected === []) {
    return "Nonet could not tell which database the site opens: $answer->why_unknown. "
      . 'If the site cannot connect, ' . describe_values(find_settings($site, '.'));
  }
  $begin = $answer->opens_new_database()
    ? 'The site opens its database on this cluster, but also '
    : 'Warning: the site does not open its database on this cluster, but ';
  $descriptions = array_unique(array_map(
    fn(ObservedConnection $connection): string => describe_connection($site, $connection),
    array_slice($misdirected, 0, 20),
  ));
  $more = count($descriptions) > 3 ? '; and more' : '';
  return $begin . implode('; ', array_slice($descriptions, 0, 3)) . "$more. Unless that is intended, "
    . describe_values(find_setting($site, $misdirected[0])['file'] ?? $misdirected[0]->caller?->file);
}

/** Why a version must not go live. */
function describe_refusal(string $site, ObservedConnection $connection): string {
  $begin = 'The site does not open its new database, but ' . describe_connection($site, $connection) . '.';
  if ($connection->driver !== 'mysql') return "$begin " . describe_missing_driver();
  $file = find_setting($site, $connection)['file'] ?? $connection->caller?->file;
  return "$begin " . ucfirst(describe_values($file)) . ' Then try again.';
}

function describe_missing_driver(): string {
  return 'Sites on this cluster can only use MariaDB. Convert the data at the old host, switch the site to MySQL or '
    . 'MariaDB there, and import it with a dump of that database.';
}

/** Names variables and never their values, so that no password gets into chat. */
function describe_values(?string $file): string {
  $place = $file === null ? 'its settings' : to_printable($file);
  if (str_starts_with(basename($place), '.env')) {
    return 'enter "${DB_HOST}", "${DB_DATABASE}", "${DB_USERNAME}" and "${DB_PASSWORD}" as host, database, user and '
      . "password in $place.";
  }
  $is_php = $file === null || preg_match('~(?<!\.ini)\.(?:php\d?|inc)$~i', $file) === 1;
  return "enter getenv('DB_HOST'), getenv('DB_DATABASE'), getenv('DB_USERNAME') and getenv('DB_PASSWORD') as host, "
    . 'database, user and password in ' . ($is_php ? "$place." : "the code that reads $place.");
}

/** `the database shop at localhost as root (opened in db.php, line 4; named in config.ini, line 2)` */
function describe_connection(string $site, ObservedConnection $connection): string {
  $setting = find_setting($site, $connection);
  $places = [];
  $caller = $connection->caller;
  // What calls a library is rarely near the settings.
  if ($caller !== null && ($setting === null || $connection->driver_calls !== [])) {
    $places[] = 'opened in ' . to_printable($caller->file) . ", line $caller->line";
  }
  if ($setting !== null && ($places === [] || $setting !== ['file' => $caller?->file, 'line' => $caller?->line])) {
    $places[] = 'named in ' . to_printable($setting['file']) . ", line $setting[line]";
  }
  return name_target($connection) . ($places === [] ? '' : ' (' . implode('; ', $places) . ')');
}

function name_target(ObservedConnection $connection): string {
  $name = to_printable($connection->database);
  if ($connection->driver !== 'mysql') {
    return 'the ' . (DRIVER_NAMES[$connection->driver] ?? 'unsupported') . " database $name";
  }
  if ($connection->is_former_database()) return "$name, the database of the live site or of another version";
  $database = $name === '' ? 'a database' : "the database $name";
  $host = to_printable($connection->host ?: 'localhost') . ($connection->port === 0 ? '' : ":$connection->port");
  $account = $connection->user === '' ? 'without a user' : 'as ' . to_printable($connection->user);
  $has_site_user = $connection->user === getenv('DB_USERNAME');
  return "$database at $host $account" . ($has_site_user && !$connection->has_password ? ' with a wrong password' : '');
}

/**
 * Finds where the name of a database is written as a value, outside of comments: in a file that was loaded, else in
 * one of settings.
 * @return ?array{file: string, line: int}
 */
function find_setting(string $site, ObservedConnection $connection): ?array {
  if ($connection->database === '') return null;
  $pattern = '~(?:[\'"]|[=:]\h*)' . preg_quote($connection->database, '~') . '(?:[\'";]|\h*\r?$)~m';
  $settings = preg_grep('~(?:^|/)\.env|\.(?:ini|ini\.php|json|ya?ml|xml|conf|cfg)$~', list_files($site, 2));
  $settings = preg_grep(LIBRARY_PATH, preg_grep('~\.orig$~', $settings, PREG_GREP_INVERT), PREG_GREP_INVERT);
  $usual = array_intersect($connection->files, SETTINGS);
  foreach ([...$usual, ...$connection->files, ...$settings] as $file) {
    $text = (string) @file_get_contents("$site/$file", length: 1 << 20);
    if (!str_contains($text, $connection->database) || !preg_match('~pass|pwd|mysql|PDO|database~i', $text)) continue;
    $lines = preg_grep('~^\s*(?:/?\*|//|#|;)~', preg_grep($pattern, explode("\n", $text)), PREG_GREP_INVERT);
    // The user often has the same name as the database.
    $line = array_key_first(preg_grep('~user|login|pass~i', $lines, PREG_GREP_INVERT) ?: $lines);
    if ($line !== null) return ['file' => $file, 'line' => $line + 1];
  }
  return null;
}

/** Text from a site, on one line and without the site's secrets. */
function to_printable(string $text): string {
  $secrets = array_filter([getenv('DB_PASSWORD'), getenv('SITE_SECRET')]);
  return mb_strimwidth(preg_replace('~[\x00-\x1f\x7f]~', '?', str_replace($secrets, '…', $text)), 0, 120, '…');
}
