<?php
// Written by Nonet. Writes what a site needs to come up at any other host, in the folder of the site:
//   php prepare_export.php WORK [--no-fallback] PAGES [LINE...]
// leaves in WORK the text READ-ME.txt, and below WORK/site each file that is another one there. WORK has the dump already. PAGES is the
// folder that visitors see, or has that below it, and the lines tell what else the site has here. With --no-fallback, only
// the site's own .htaccess says where an address leads that is no file.
require __DIR__ . '/find_pages.php';
require __DIR__ . '/read_settings.php';
require __DIR__ . '/adapt_wordpress.php';

/** What stands there for each variable until people write their own. */
const GIVEN = ['DB_HOST' => 'localhost', 'DB_DATABASE' => 'NEW-DATABASE', 'DB_USERNAME' => 'NEW-ACCOUNT', 'DB_PASSWORD' => 'NEW-PASSWORD'];
/** Frameworks that read the file .env, by a file that only they have. */
const READ_ENV = ['artisan', 'bin/console', 'spark', 'config/application.php'];
/** As nginx does here for each site: the first page is the same one, and nobody gets hidden files, logs and dumps, or runs what was uploaded. */
const RULES = <<<'TEXT'
DirectoryIndex index.php index.html index.htm
RedirectMatch 404 "/\.(?!well-known/)"
RedirectMatch 404 "^/(wp-content/uploads|sites/[^/]+/files|uploads|storage)/.*\.php"
<FilesMatch "(~|^error_log|\.(log|sql|sqlite3?|bak|old|orig|save|sw[op])(\.(gz|bz2|xz|zst|zip))?)$">
Require all denied
</FilesMatch>

TEXT;
/** What is no file belongs to the first page, or is a page without its ending. */
const ADDRESSES = [
  'php' => "RewriteCond %{REQUEST_FILENAME} !-f\nRewriteCond %{REQUEST_FILENAME} !-d\nRewriteRule . index.php [L]\n",
  'static' => "ErrorDocument 404 /404.html\nRewriteCond %{REQUEST_FILENAME}.html -f\nRewriteRule ^(.+)$ $1.html [L]\n",
];

/** One line for each variable. */
function list_variables(string $line): string {
  return implode('', array_map(fn($name) => sprintf($line, $name, getenv($name)), [...array_keys(GIVEN), 'SITE_SECRET']));
}

/** The settings where people name their database, by their path; nothing where pages take the variables themselves. */
function free_settings(): array {
  $file = find_settings('.', '.');
  $text = $file === null ? '' : file_get_contents($file);
  if (basename((string) $file) === 'wp-config.php' && str_contains($text, 'getenv(')) {
    foreach (array_slice(list_included_settings(dirname($file), 'wp-config.php'), 1) as $included) {
      if (str_contains(file_get_contents(dirname($file) . "/$included"), "getenv('DB_")) return [];
    }
    $text = preg_replace_callback('~getenv\([\'"](DB_\w+|SITE_SECRET)[\'"]\)~', fn($found) => "'" . getenv($found[1]) . "'", $text);
    // Elsewhere, visits run its jobs.
    return [$file => preg_replace('~^(?://.*\R)?\s*define\(\s*[\'"]DISABLE_WP_CRON.*\R~m', '', $text)];
  }
  if (array_filter(READ_ENV, 'is_file') !== []) {
    $others = preg_replace('~^\s*(?:export\s+)?(?:' . implode('|', array_keys(GIVEN)) . '|SITE_SECRET)=.*\R?~m', '', (string) @file_get_contents('.env'));
    return ['.env' => list_variables("%s='%s'\n") . $others];
  }
  return [];
}

/** What Apache does for the site at another host, as nginx does here. */
function write_rules(string $pages, string $variables, bool $has_fallback): string {
  $own = preg_replace('~^# BEGIN Nonet$.*?^# END Nonet\R~ms', '', (string) @file_get_contents("$pages/.htaccess"));
  $leads = preg_match('~^\s*(?:FallbackResource|RewriteRule\s.*index\.php)~mi', $own) === 1;
  $addresses = $leads || !$has_fallback ? '' : "<IfModule mod_rewrite.c>\nRewriteEngine On\n" . ADDRESSES[is_file("$pages/index.php") ? 'php' : 'static'] . "</IfModule>\n";
  return rtrim($own) . "\n# BEGIN Nonet\n$variables" . RULES . "$addresses# END Nonet\n";
}

/** The steps in which the site comes up. `$dump` has the kinds of things in the database, and `$settings` is the file that names it. */
function explain(string $pages, string $dump, string $settings, array $besides): string {
  $steps = [];
  if (str_contains($dump, 'TABLE')) {
    $load = "Make a database, and an account with all rights for it. Load database.sql into it: in phpMyAdmin under Import,\n   packed as zip if it is too large, or on a shell:\n\n     mariadb -u NEW-ACCOUNT -p NEW-DATABASE <database.sql\n";
    if (preg_match('~TRIGGER|FUNCTION~', $dump)) $load .= "\n   If it ends with error 1419, ask the host for log_bin_trust_function_creators=1, and load it again.";
    if (str_contains($dump, 'EVENT')) $load .= "\n   Its events run where event_scheduler is ON.";
    $steps[] = $load;
    $steps[] = "In $settings, write your own in the place of NEW-DATABASE, NEW-ACCOUNT and NEW-PASSWORD,\n   and of localhost if the database is elsewhere.";
  }
  [$place, $whole] = $pages === '.' ? ['/var/www/html', '/var/www/html'] : ["/var/www/site/$pages", '/var/www/site'];
  $steps[] = $pages === '.'
    ? 'Bring all that is in the folder site, hidden files too, into the folder that visitors see, such as public_html.'
    : "Bring the folder site there, and have the domain lead to its folder $pages. If you cannot choose that, all that is in\n   $pages belongs into public_html, and the rest beside it.";
  $steps[] = <<<TEXT
    Only on a server of your own: Apache has to read .htaccess, which keeps closed what is closed. On Debian, as root:

         a2enmod rewrite
         printf '<Directory $place>\\nAllowOverride All\\n</Directory>\\n' >/etc/apache2/conf-enabled/site.conf
         chown -R www-data: $whole
         systemctl restart apache2

    TEXT;
  if ($besides !== []) {
    $with = count($steps) > 3 && str_ends_with($settings, '.htaccess') ? ', programs with the variables of step 2' : '';
    $steps[] = "Set up what else it had$with:\n\n     " . implode("\n     ", $besides);
  }
  return implode("\n", array_map(fn($at, $step) => $at + 1 . ". $step", array_keys($steps), $steps)) . "\n";
}

$has_fallback = $argv[2] !== '--no-fallback';
if (!$has_fallback) array_splice($argv, 2, 1);
$work = $argv[1];
$pages = preg_replace('~^\./~', '', find_pages($argv[2]));
foreach (GIVEN as $name => $value) putenv("$name=$value");
$settings = free_settings();
$rules = $pages === '.' ? '.htaccess' : "$pages/.htaccess";
$files = $settings + [$rules => write_rules($pages, $settings === [] ? list_variables("SetEnv %s \"%s\"\n") : '', $has_fallback)];
foreach ($files as $path => $text) {
  @mkdir(dirname("$work/site/$path"), 0755, true);
  file_put_contents("$work/site/$path", $text);
}
$printDump = 'gzip -dc ' . escapeshellarg("$work/database.sql.gz");
$kinds = "$printDump | grep -aoiE '^CREATE (OR REPLACE |AGGREGATE )?(TABLE|FUNCTION|TRIGGER|EVENT)'";
$created = strtoupper((string) shell_exec("$kinds | sort -u"));
$steps = explain($pages, $created, 'site/' . array_key_first($files), array_slice($argv, 3));
$losses = (string) shell_exec("$printDump | sed -n 's/^-- Not exact\\. /- /p'");
file_put_contents("$work/READ-ME.txt", $losses === '' ? $steps : "$steps\nWhat differs in database.sql:\n\n$losses");
