<?php
// Written by Nonet. Has a Drupal use the database that the site has here.
declare(strict_types=1);

require_once __DIR__ . '/change_files.php';
require_once __DIR__ . '/read_settings.php';
require_once __DIR__ . '/adapt_values.php';

const FOR_DRUPAL = <<<'PHP'

// Added by Nonet: the database that the site has here.
foreach (['host' => 'HOST', 'database' => 'DATABASE', 'username' => 'USERNAME', 'password' => 'PASSWORD'] as $key => $name) {
  $databases['default']['default'][$key] = getenv("DB_$name");
}
unset($databases['default']['default']['port'], $databases['default']['default']['unix_socket']);

PHP;
/** Drupal chooses a folder by the domain of a request, which may be another one here. */
const FOR_DRUPAL_SITES = <<<'PHP'

// Added by Nonet: every domain of this site uses the same settings.
$sites[explode(':', $_SERVER['HTTP_HOST'] ?? 'default')[0]] = %s;

PHP;

/** @param ?string $database the name that the imported database had at the old host */
function adapt_drupal(string $site, ?string $database, FileChanges $changes): void {
  foreach (['sites', 'web/sites', 'docroot/sites'] as $path) {
    $sites = "$site/$path";
    if (is_file("$sites/default/settings.php")) {
      adapt_drupal_file("$sites/default/settings.php", $changes);
      continue;
    }
    $name = is_dir($sites) ? choose_drupal_folder($sites, $database) : null;
    if ($name === null) continue;
    adapt_drupal_file("$sites/$name/settings.php", $changes);
    $aliases = is_file("$sites/sites.php") ? (string) file_get_contents("$sites/sites.php") : "<?php\n";
    $changes->write("$sites/sites.php", append_code($aliases, sprintf(FOR_DRUPAL_SITES, var_export($name, true))));
  }
}

function adapt_drupal_file(string $file, FileChanges $changes): void {
  $changes->rewrite($file, fn(string $text): string => append_code($text, FOR_DRUPAL));
}

/** The only folder with settings, or the only one that names the imported database. */
function choose_drupal_folder(string $sites, ?string $database): ?string {
  $has_settings = fn(string $name): bool => $name[0] !== '.' && !is_link("$sites/$name")
    && str_contains((string) @file_get_contents("$sites/$name/settings.php"), '$databases');
  $names = array_filter(scandir($sites), $has_settings);
  if (count($names) > 1 && $database !== null) {
    $names = array_filter($names, fn($name) => read_settings("$sites/$name/settings.php")['database'] === $database);
  }
  return count($names) === 1 ? reset($names) : null;
}
