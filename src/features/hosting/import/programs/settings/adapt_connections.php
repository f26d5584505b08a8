<?php
// Written by Nonet. Has programs that somebody wrote for one site use the database that the site has here: what they connect with
// tells what is its host, name, account and password, wherever those are written.
require_once __DIR__ . '/adapt_calls.php';
require_once __DIR__ . '/adapt_values.php';

const ARGUMENTS = '(?<arguments>(?:' . TEXT . '|\((?&arguments)\)|[^\'"()])*+)';
/** Calls that open a database, with what they are given. */
const CONNECTIONS = [
  '(?:new\s+\\\\?mysqli|mysqli?_p?connect|real_connect)' => ['HOST', 'USERNAME', 'PASSWORD', 'DATABASE'],
  'new\s+\\\\?PDO' => ['DSN', 'USERNAME', 'PASSWORD'],
  'mysqli_real_connect' => ['', 'HOST', 'USERNAME', 'PASSWORD', 'DATABASE'],
  'mysql_select_db' => ['DATABASE'],
];
/** Calls that select a database on a connection that is open. */
const SELECTIONS = ['mysqli_select_db' => ['', 'DATABASE'], 'select_db' => ['DATABASE']];

/**
 * Changes all programs in the folder of a site that open a database, and those that say with what.
 * @param ?string $database its name at the old host
 */
function adapt_connections(string $site, ?string $database, FileChanges $changes): void {
  $files = list_programs($site);
  $kept = list_further_databases($site, $files, $database);
  foreach ($files as $path) adapt_class($site, $path, $database, $changes);
  $names = [];
  foreach ($files as $path) {
    $text = file_get_contents("$site/$path");
    $changed = $text;
    foreach (CONNECTIONS + SELECTIONS as $call => $roles) {
      $pattern = "~\\b$call\\s*\\(\\K" . ARGUMENTS . '(?=\))~i';
      $changed = preg_replace_callback($pattern, function (array $found) use ($call, $roles, $kept, &$names): string {
        if (isset(SELECTIONS[$call]) && in_array(read_selected_name($found[0]), $kept, true)) return $found[0];
        preg_match_all('~(?:' . TEXT . '|\((?:[^()]|(?R))*\)|[^,\'"()])+~', $found[0], $arguments);
        foreach ($arguments[0] as $at => &$argument) if (($roles[$at] ?? '') !== '') $argument = adapt_argument($argument, $roles[$at], $names);
        return implode(',', $arguments[0]);
      }, $changed) ?? $changed;
    }
    if ($changed !== $text) $changes->write("$site/$path", $changed);
  }
  foreach ($names === [] ? [] : $files as $path) {
    $text = file_get_contents("$site/$path");
    $roles = [];
    $assigned = '~(^const\s+|define\s*\(\s*[\'"]|\$)(' . implode('|', array_keys($names)) . ')\b([\'"]?\s*[=,]\s*)' . TEXT . '~m';
    $changed = preg_replace_callback($assigned, function (array $found) use ($names, &$roles): string {
      [, $begin, $name, $sign] = $found;
      $roles[] = $names[$name];
      $value = "getenv('DB_{$names[$name]}')";
      return str_starts_with($begin, 'const') ? "define('$name', $value)" : "$begin$name$sign$value";
    }, $text) ?? $text;
    // Those for mail may have the same names, but no database.
    if (array_diff(['DATABASE', 'USERNAME', 'PASSWORD'], $roles) === []) $changes->write("$site/$path", $changed);
  }
}

/** The name in the arguments of a call that selects a database, if it is written there. */
function read_selected_name(string $arguments): ?string {
  return preg_match('~(?:^|,)\s*([\'"])([\w-]+)\1\s*$~', $arguments, $found) ? $found[2] : null;
}

/**
 * The databases that programs select by name, and that are not known to be the imported one.
 * @param list<string> $files
 * @return list<string>
 */
function list_further_databases(string $site, array $files, ?string $database): array {
  $names = [];
  foreach ($files as $path) {
    preg_match_all('~\b(?:mysqli_)?select_db\s*\(' . ARGUMENTS . '\)~i', file_get_contents("$site/$path"), $calls);
    array_push($names, ...array_filter(array_map(read_selected_name(...), $calls['arguments'] ?? [])));
  }
  $names = array_diff(array_unique($names), SYSTEM_DATABASES);
  $database ??= count($names) === 1 ? reset($names) : null;
  return [...SYSTEM_DATABASES, ...array_diff($names, [$database])];
}

/**
 * A class that has the account in properties or constants, where PHP allows no calls, gets the variables in its one
 * call of the driver. One whose properties are ever assigned may serve several databases, and stays as it is.
 */
function adapt_class(string $site, string $path, ?string $database, FileChanges $changes): void {
  $text = file_get_contents("$site/$path");
  $pattern = '~(?:new\s+\\\\?(PDO|mysqli)|(mysqli_connect))\s*\(' . ARGUMENTS . '\)~i';
  if (preg_match_all($pattern, $text, $calls, PREG_SET_ORDER | PREG_OFFSET_CAPTURE) !== 1) return;
  $members = read_account_members($text);
  if (!isset($members['HOST'], $members['DATABASE'], $members['USERNAME'], $members['PASSWORD'])) return;
  $is_local = preg_match('~^(?:localhost|127\.)~', $members['HOST']['value']) === 1;
  $is_imported = $database === null ? $is_local : $members['DATABASE']['value'] === $database;
  [$call] = $calls;
  if (!$is_imported || !preg_match("~(?:->|::)\\$?{$members['USERNAME']['name']}\\b~", $call['arguments'][0])) return;
  $has_charset = preg_match('~(?|;\s*charset=(\w+)|charset\s*=\s*[\'"](\w+)[\'"]\s*;)~i', $text, $charset) === 1;
  $place = new CallSite($path, substr_count($text, "\n", 0, $call['arguments'][1]) + 1, $call[1][0] ?: $call[2][0]);
  adapt_call($site, $place, $has_charset ? ["charset=$charset[1]"] : [], $changes);
}

/** @return array<string, array{name: string, value: string}> by their parts, as in PARTS */
function read_account_members(string $text): array {
  $modifiers = '\b(?:private|protected|public|var|const)\s+(?:static\s+)?(?:\??string\s+)?';
  preg_match_all('~' . $modifiers . '\$?(\w+)\s*=\s*(' . TEXT . ')~', $text, $found, PREG_SET_ORDER);
  $members = [];
  foreach ($found as [, $name, $value]) {
    if (preg_match("~(?:->|::\\$)$name\\s*=(?!=)~", $text)) continue;
    $plain = trim(preg_replace(OF_DATABASE, '', $name), '_');
    foreach (PARTS as $part => $pattern) {
      if (preg_match($pattern, $plain)) $members[$part] ??= ['name' => $name, 'value' => substr($value, 1, -1)];
    }
  }
  return $members;
}

/** What to write for an argument; the names of variables and constants are remembered with what they hold. */
function adapt_argument(string $argument, string $role, array &$names): string {
  $given = trim($argument);
  if ($role === 'DSN') {
    if (!preg_match('~^[\'"]mysql:~', $given)) return $argument;
    foreach (['host' => 'HOST', 'dbname' => 'DATABASE'] as $part => $value) {
      if (preg_match("~[:;]$part=(?:['\"]\\s*\\.\\s*|\\{)?\\$?(\\w+)~", $given, $found) && preg_match("~$part=(?:['\"]\\s*\\.|\\{?\\$)~", $given)) $names[$found[1]] = $value;
      else $argument = preg_replace("~([:;]$part=)[^;'\"]*~", "$1$given[0] . getenv('DB_$value') . $given[0]", $argument);
    }
    return $argument;
  }
  if (preg_match('~^' . TEXT . '$~', $given)) return str_replace($given, "getenv('DB_$role')", $argument);
  if (preg_match('~^\$?(\w+)$~', $given, $found)) $names[$found[1]] = $role;
  return $argument;
}
