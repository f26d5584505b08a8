<?php
// Written by Nonet. Reads what the settings of a site say about its database.

/** Where applications have the settings of their database, below the folder of the site. */
const SETTINGS = [
  'wp-config.php', '.env', '.env.local', 'web/sites/default/settings.php', 'docroot/sites/default/settings.php', 'sites/default/settings.php',
  'configuration.php', 'app/etc/env.php', 'app/etc/local.xml', 'application/config/database.php', 'config/config.ini.php', 'config/config.php', 'config.php',
  'app/config/parameters.php', 'config/settings.inc.php', 'LocalSettings.php', 'typo3conf/LocalConfiguration.php', 'public/typo3conf/LocalConfiguration.php', 'config/system/settings.php',
  'config/database.php',
];

/** The settings of a site by their path in the tree, the nearest first. */
function find_settings(string $tree, string $site): ?string {
  $join = fn(string $folder, string $name) => $folder === '.' ? $name : "$folder/$name";
  foreach (SETTINGS as $name) if (is_file("$tree/$site/$name")) return $join($site, $name);
  // WordPress looks one folder above itself, too.
  if ($site !== '.' && is_file("$tree/$site/wp-load.php") && is_file("$tree/" . dirname($site) . '/wp-config.php')) return $join(dirname($site), 'wp-config.php');
  $below = glob("$tree/$site/{*,*/*}/wp-config.php", GLOB_BRACE);
  return count($below) === 1 ? $join($site, substr($below[0], strlen("$tree/$site/"))) : null;
}

/** `database`, `prefix` and `isLatin` as settings say them, `null` for what they take from elsewhere. */
function read_settings(?string $file): array {
  if ($file === null) return ['database' => null, 'prefix' => null, 'isLatin' => false];
  // Comments show examples.
  $text = str_ends_with($file, '.php') ? php_strip_whitespace($file) : preg_replace('~^\s*#.*$~m', '', file_get_contents($file));
  $names = '(?:\b(?:DB_NAME|DB_DATABASE|_DB_NAME_|wgDBname|database\.default\.database)|[\'"](?:dbname|database(?:_name)?)|(?m:^dbname)|\$(?:CFG->)?(?:dbname|db)|<dbname><!\[CDATA\[)';
  $find = fn(string $pattern) => preg_match($pattern, $text, $found) ? $found[1] : null;
  return [
    'database' => $find("~{$names}[\\]'\"]*\\s*(?:=>|[,=]|(?<=\\[))\\s*['\"]?([\\w$-]+)(?!\\s*\\(|[\\w$-])~") ?? $find('~DATABASE_URL\s*=\s*[\'"]?\w+://[^/\s]*/([\w$-]+)~'),
    'prefix' => $find('~(?:\$table_prefix|\$dbprefix|\$CFG->prefix|[\'"](?:db)?prefix[\'"]|^tables_prefix|DB_PREFIX|_DB_PREFIX_)[\'"]?\s*(?:=>|[,=])\s*[\'"]?(\w+)(?!\s*\()~m'),
    'isLatin' => preg_match('~DB_CHARSET[\'"]\s*,\s*[\'"]latin1~', $text) === 1,
  ];
}

/** What the settings of Moodle, Nextcloud and OpenCart name as the folder of what people have there. */
const DATA_FOLDER = '~^\s*(?:[$\'"]\S*(?:dataroot|datadirectory)[\'"]?\s*=>?|define\(\s*[\'"]DIR_STORAGE[\'"]\s*,)\s*[\'"](/[^\'"]+)[\'"]~m';

/** The folder that a site has for its data outside of its own, as its settings name it, and where that is in the tree; `null` where there is none. */
function find_data(string $tree, string $site, string $settings): ?array {
  if (!preg_match(DATA_FOLDER, file_get_contents($settings), $found)) return null;
  for ($parts = explode('/', trim($found[1], '/')); $parts !== []; array_shift($parts)) if (is_dir("$site/" . implode('/', $parts))) return null;
  for ($above = dirname($site); str_starts_with($above, $tree); $above = dirname($above)) {
    $folder = "$above/" . basename($found[1]);
    if (is_dir($folder) && !str_starts_with("$site/", "$folder/")) return ['named' => $found[1], 'folder' => $folder];
  }
  return ['named' => $found[1], 'folder' => null];
}
