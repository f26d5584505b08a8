<?php
// Written by Nonet. Has a WordPress use the database that the site has here.
declare(strict_types=1);

require_once __DIR__ . '/change_files.php';
require_once __DIR__ . '/read_settings.php';
require_once __DIR__ . '/adapt_values.php';

/** What the value of a setting may be: texts, and calls with more in them. */
const VALUE = '(?<value>(?:\'(?:[^\'\\\\]|\\\\.)*+\'|"(?:[^"\\\\]|\\\\.)*+"|\((?&value)\)|[^\'"();])*+)';
/** The variable for each constant of WordPress. */
const WORDPRESS_CONSTANTS = [
  'DB_NAME' => 'DB_DATABASE',
  'DB_USER' => 'DB_USERNAME',
  'DB_PASSWORD' => 'DB_PASSWORD',
  'DB_HOST' => 'DB_HOST',
];
/** Paths of files that are no settings, even if wp-config.php loads them. */
const WORDPRESS_PROGRAMS = '~(?:^|/)(?:wp-(?:settings|load)\.php$|(?:wp-includes|wp-admin|vendor|plugins)/)~';
const WORDPRESS_DEFAULTS = '// Added by Nonet: the database that the site has here, where nothing above has named it.';

/** Changes wp-config.php and the files that it includes; `$prefix` is that of the imported tables. */
function adapt_wordpress(string $site, ?string $prefix, FileChanges $changes): void {
  $config = "$site/wp-config.php";
  if (is_file("$site/wp-load.php") && !is_file($config)) {
    $changes->write($config, (string) file_get_contents(__DIR__ . '/wp-config.php'));
  }
  if (!is_file($config)) return;
  $files = list_included_settings($site, 'wp-config.php');
  foreach ($files as $path) adapt_wordpress_file($site, $path, $prefix, $changes);
  foreach ($files as $path) $prefix ??= read_settings("$site/$path")['prefix'];
  $changes->rewrite($config, fn(string $text): string => add_wordpress_defaults($text, $prefix ?? 'wp_'));
}

function adapt_wordpress_file(string $site, string $path, ?string $prefix, FileChanges $changes): void {
  $changes->rewrite("$site/$path", function (string $text) use ($site, $path, $prefix): string {
    $adapted = set_table_prefix(adapt_constants($text), $prefix);
    if ($adapted === $text && $path !== 'wp-config.php') return $text;
    return adapt_paths($adapted, $site, substr_count($path, '/'));
  });
}

/**
 * A file of settings and those that it names, whether or not it loads them here.
 * @param list<string> $found
 * @return list<string> paths below the folder of the site
 */
function list_included_settings(string $site, string $path, array $found = []): array {
  $found[] = $path;
  $root = realpath($site) . '/';
  preg_match_all('~[\'"]/?([\w./-]+\.php)[\'"]~', php_strip_whitespace("$site/$path"), $names);
  foreach ($names[1] as $name) {
    $file = realpath(dirname("$site/$path") . "/$name") ?: (string) realpath("$site/$name");
    $included = substr($file, strlen($root));
    $is_core = preg_match(WORDPRESS_PROGRAMS, $included) === 1;
    if (!str_starts_with($file, $root) || $is_core || !is_file($file) || in_array($included, $found, true)) continue;
    $found = list_included_settings($site, $included, $found);
  }
  return $found;
}

function adapt_constants(string $text): string {
  $names = implode('|', array_keys(WORDPRESS_CONSTANTS));
  $define = fn(array $found): string => "define('$found[name]', getenv('" . WORDPRESS_CONSTANTS[$found['name']] . "'))";
  $patterns = [
    "~define\\s*\\(\\s*(['\"])(?<name>$names)\\1\\s*," . VALUE . '\)~',
    "~^const\\s+(?<name>$names)\\s*=\\s*" . TEXT . '(?=\s*;)~m',
  ];
  return preg_replace_callback($patterns, $define, $text) ?? $text;
}

/** Without the tables that it expects, a WordPress lets whoever comes first install it anew. */
function set_table_prefix(string $text, ?string $prefix): string {
  if (preg_match('~^\w+$~', (string) $prefix) !== 1) return $text;
  $set = fn(array $found): string => trim($found['value'], " \t'\"") === $prefix ? $found[0] : "$found[1] '$prefix';";
  return preg_replace_callback('~^(\s*\$table_prefix\s*=)' . VALUE . ';~m', $set, $text) ?? $text;
}

/** The same for a site that is there, when tables come to it. */
function adapt_table_prefix(string $site, string $prefix, FileChanges $changes): void {
  if (!is_file("$site/wp-config.php")) return;
  foreach (list_included_settings($site, 'wp-config.php') as $path) {
    $changes->rewrite("$site/$path", fn(string $text): string => set_table_prefix($text, $prefix));
  }
}

/** Settings such as those of DDEV name a database only under a condition that does not hold here. */
function add_wordpress_defaults(string $text, string $prefix): string {
  if (str_contains($text, WORDPRESS_DEFAULTS) || defines_database_always($text)) return $text;
  $lines = [WORDPRESS_DEFAULTS];
  foreach (WORDPRESS_CONSTANTS as $constant => $variable) {
    $lines[] = "defined('$constant') || define('$constant', getenv('$variable'));";
  }
  array_push($lines, 'if (!isset($table_prefix)) {', '  $table_prefix = ' . var_export($prefix, true) . ';', '}');
  $block = "\n" . implode("\n", $lines) . "\n";
  $position = find_wordpress_start($text);
  return $position === null ? append_code($text, $block) : substr_replace($text, $block, $position, 0);
}

/** Whether all four constants are defined outside of any block. */
function defines_database_always(string $text): bool {
  $depth = 0;
  $code = '';
  foreach (PhpToken::tokenize($text) as $token) {
    if ($token->is(['{', '${'])) $depth += 1;
    if ($depth === 0 && !$token->isIgnorable()) $code .= $token->text;
    if ($token->is('}')) $depth -= 1;
  }
  $is_defined = fn(string $constant): bool => str_contains($code, "define('$constant',");
  return count(array_filter(array_keys(WORDPRESS_CONSTANTS), $is_defined)) === count(WORDPRESS_CONSTANTS);
}

/** The offset before the statement that loads wp-settings.php. */
function find_wordpress_start(string $text): ?int {
  $statement = null;
  $is_include = false;
  foreach (PhpToken::tokenize($text) as $token) {
    if ($token->is([';', '{', '}', T_OPEN_TAG])) {
      $statement = $token->pos + strlen($token->text);
      $is_include = false;
    }
    if ($token->is([T_REQUIRE, T_REQUIRE_ONCE, T_INCLUDE, T_INCLUDE_ONCE])) $is_include = true;
    if ($is_include && $token->is(T_CONSTANT_ENCAPSED_STRING) && str_contains($token->text, 'wp-settings.php')) {
      return $statement;
    }
  }
  return null;
}
