<?php
// Written by Nonet. Has settings in PHP name the database that the site has here, whatever their application calls its parts.
require_once __DIR__ . '/change_files.php';
require_once __DIR__ . '/list_programs.php';

/** What names of settings say, without the word for a database in them. */
const PARTS = [
  'HOST' => '~^(?:host|server)(?:_?name)?$~i',
  'DATABASE' => '~^(?:name|base|)$~i',
  'USERNAME' => '~^(?:server_)?(?:user(?:_?name)?|usr|login)$~i',
  'PASSWORD' => '~^(?:server_)?(?:pass(?:word|wd|wort)?|pwd)$~i',
  'PORT' => '~^port$~i',
  'SOCKET' => '~^(?:unix_)?socket$~i',
];
const OF_DATABASE = '~^_?wg(?=DB)|(?:database|db|mysqli?)_?~i';
/** A text with host and name in one. */
const DSN = '~^[\'"]mysql:(?:.*;)?dbname=([^;\'"]+).*$~';
const TEXT = '(?:\'(?:[^\'\\\\]|\\\\.)*+\'|"(?:[^"\\\\]|\\\\.)*+")';

/**
 * Changes the files of a site that say how it connects to this database, or to the first one on the old host itself.
 * @param ?list<string> $files those to look at; by default all but samples
 */
function adapt_values(string $site, ?string $database, FileChanges $changes, ?array $files = null): void {
  $files ??= preg_grep(SAMPLES, list_programs($site), PREG_GREP_INVERT);
  usort($files, fn($one, $other) => [substr_count($one, '/'), $one] <=> [substr_count($other, '/'), $other]);
  $found = [];
  foreach ($files as $path) {
    $text = file_get_contents("$site/$path");
    if (preg_match('~pass|pwd~i', $text) && preg_match('~db|database~i', $text)) $found[$path] = find_connections($text);
  }
  // A site may have a further one, on another machine.
  $all = array_merge([], ...array_values($found));
  $near = array_filter($all, fn($connection) => preg_match('~^[\'"](?:mysql:.*host=)?(?:localhost|127\.|[\'"])~', ($connection['DSN'] ?? $connection['HOST'] ?? null)?->text ?? "''"));
  $database ??= name_database([...$near, ...$all][0] ?? []);
  foreach ($found as $path => $connections) {
    $edits = [];
    foreach ($connections as $connection) {
      if (name_database($connection) !== $database) continue;
      foreach ($connection as $part => $value) $edits[$value->pos] = [$value->text, $part];
    }
    if ($edits === []) continue;
    krsort($edits);
    $text = file_get_contents("$site/$path");
    foreach ($edits as $at => [$value, $part]) {
      $text = substr_replace($text, write_part($part, $value), $at, strlen($value));
    }
    $changes->write("$site/$path", adapt_paths($text, $site, substr_count($path, '/')));
  }
}

/** Whole paths of the old host, such as WP_CONTENT_DIR, lead to the same files here. */
function adapt_paths(string $text, string $site, int $depth = 0): string {
  return preg_replace_callback('~([\'"])/(?:home\d*|var|srv|www|kunden|customers|data|mnt|usr)/([\w./-]+)\1~', function (array $found) use ($site, $depth): string {
    for ($parts = explode('/', trim($found[2], '/')); $parts !== []; array_shift($parts)) {
      $end = implode('/', $parts);
      if (file_exists("$site/$end")) return "__DIR__ . '" . str_repeat('/..', $depth) . "/$end" . (str_ends_with($found[2], '/') ? '/' : '') . "'";
    }
    return $found[0];
  }, $text);
}

/** Adds statements to the end of a PHP file, unless it has them. */
function append_code(string $text, string $code): string {
  return str_contains($text, trim($code)) ? $text : preg_replace('~\s*(?:\?>\s*)?\z~', '', $text, 1) . "\n$code";
}

function name_database(array $connection): ?string {
  return isset($connection['DSN']) ? preg_replace(DSN, '$1', $connection['DSN']->text) : substr(($connection['DATABASE'] ?? null)?->text ?? '', 1, -1);
}

function write_part(string $part, string $value): string {
  if ($part !== 'DSN') return ['PORT' => '3306', 'SOCKET' => 'null'][$part] ?? "getenv('DB_$part')";
  $others = preg_grep('~^(?:host|port|dbname|unix_socket)=|^$~', explode(';', substr($value, strlen("'mysql:"), -1)), PREG_GREP_INVERT);
  return "'mysql:host=' . getenv('DB_HOST') . ';dbname=' . getenv('DB_DATABASE')" . ($others === [] ? '' : " . ';" . implode(';', $others) . "'");
}

/** Values that stand together and say how to connect to one database, each with its part. */
function find_connections(string $text): array {
  $tokens = array_values(array_filter(PhpToken::tokenize($text), fn($token) => !$token->isIgnorable()));
  [$open, $found] = [['', ''], []];
  foreach ($tokens as $at => $token) {
    if (in_array($token->text, ['(', '[', '{', '${'], true)) $open[] = "#$at";
    elseif (in_array($token->text, [')', ']', '}'], true)) array_pop($open);
    if (!$token->is([T_CONSTANT_ENCAPSED_STRING, T_LNUMBER]) || !in_array($tokens[$at + 1]->text ?? ';', [',', ';', ')', ']'], true)) continue;
    [$place, $name] = name_value($tokens, $at, $open) ?? [null, ''];
    if ($place === null) continue;
    if (preg_match(DSN, $token->text)) $found[$place]['DSN'] = $token;
    $plain = trim(preg_replace(OF_DATABASE, '', $name), '_');
    $is_named = preg_match(OF_DATABASE, $name) === 1;
    foreach (PARTS as $part => $pattern) {
      if (!preg_match($pattern, $plain)) continue;
      // `name` may be that of anything, and a port in no list that of mail. Of two users, the one of the database counts.
      $is_vague = $part === 'DATABASE' || isset($found[$place][$part]) || ($place === '' && in_array($part, ['PORT', 'SOCKET'], true));
      if ($is_named || !$is_vague) $found[$place][$part] = $token;
    }
  }
  return array_values(array_filter($found, fn($parts) => (isset($parts['DATABASE']) || isset($parts['DSN'])) && isset($parts['USERNAME'], $parts['PASSWORD'])));
}

/** Where a value stands, and what it is called there: `'host' => …`, `define('DB_HOST', …)`, `$dbhost = …`, `$db['host'] = …` or `$CFG->dbhost = …`. */
function name_value(array $tokens, int $at, array $open): ?array {
  $before = fn(int $steps): ?PhpToken => $tokens[$at - $steps] ?? null;
  $unquote = fn(?PhpToken $token): string => trim((string) $token?->text, '\'"');
  if ($before(1)?->is(T_DOUBLE_ARROW)) return [end($open), $unquote($before(2))];
  if ($before(1)?->text === ',' && strtolower((string) $before(4)?->text) === 'define') return [$open[count($open) - 2], $unquote($before(2))];
  if ($before(1)?->text !== '=') return null;
  // What belongs to a class takes no calls.
  if ($before(2)->is(T_VARIABLE)) return $before(3)?->is([T_PUBLIC, T_PROTECTED, T_PRIVATE, T_VAR, T_STATIC, T_STRING]) ? null : [end($open), substr($before(2)->text, 1)];
  $steps = $before(2)->text === ']' ? 4 : 3;
  if (!in_array($before($steps)?->text, ['[', '->'], true)) return null;
  $place = '';
  for ($back = $steps + 1; ($part = $before($back)) !== null && !$part->is(T_OPEN_TAG) && !in_array($part->text, [';', '{', '}'], true); $back += 1) $place = $part->text . $place;
  return [$place, $unquote($before($steps - 1))];
}
