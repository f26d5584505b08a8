<?php
// Written by Nonet. Has a Matomo use the database that the site has here. Its settings know no variables, so
// config/config.php observes each connection: those for pages, visits and reports alike.
declare(strict_types=1);

require_once __DIR__ . '/change_files.php';

const FOR_MATOMO = <<<'PHP'
<?php
// Added by Nonet: the database that the site has here. The site's own definitions belong in config.site.php.
$definitions = is_file(__DIR__ . '/config.site.php') ? (static fn() => require __DIR__ . '/config.site.php')() : [];
$definitions = is_array($definitions) ? $definitions : [];
$connect = function (&$database) {
  $names = ['host' => 'HOST', 'dbname' => 'DATABASE', 'username' => 'USERNAME', 'password' => 'PASSWORD'];
  foreach ($names as $key => $name) $database[$key] = getenv("DB_$name");
  $database['port'] = 3306;
  unset($database['unix_socket']);
};
// Since version 5, Matomo has names of its own for these functions.
[$add, $value] = class_exists('Piwik\DI') ? [['Piwik\DI', 'add'], ['Piwik\DI', 'value']] : ['DI\add', 'DI\value'];
$observers = $definitions['observers.global'] ?? [];
$definitions['observers.global'] = $add([
  ...(is_array($observers) ? $observers : $observers->getValues()),
  ['Db.getDatabaseConfig', $value($connect)],
  ['Tracker.getDatabaseConfig', $value($connect)],
]);
return $definitions;

PHP;

function adapt_matomo(string $site, FileChanges $changes): void {
  $settings = "$site/config/config.ini.php";
  $section = '~^\[database\](?:(?!^\[).)*~ms';
  if (!is_file($settings) || !preg_match($section, (string) file_get_contents($settings))) return;
  $definitions = "$site/config/config.php";
  if (is_file($definitions)) {
    $own = (string) file_get_contents($definitions);
    $moved = "$site/config/config.site.php";
    // Matomo's file returns definitions. That of another application would not work behind the new one.
    $is_other_application = str_contains($own, 'parse_ini_file') || !preg_match('~\breturn\b~', $own);
    if ($is_other_application || str_contains($own, '// Added by Nonet') || file_exists($moved)) return;
    $changes->write($moved, $own);
  }
  $changes->write($definitions, FOR_MATOMO);
  $forget_password = fn(array $found): ?string => preg_replace('~^password\s*=.*~m', 'password = ""', $found[0]);
  $changes->rewrite($settings, fn(string $text): ?string => preg_replace_callback($section, $forget_password, $text));
}
