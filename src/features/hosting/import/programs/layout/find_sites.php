<?php
// Written by Nonet. Finds the sites in unpacked files, by what speaks for each and what speaks against it.
require_once __DIR__ . '/tidy_tree.php';
require_once __DIR__ . '/read_htaccess.php';

/** Files that only one application has, and the folder of its pages. The first that fits counts. */
const APPLICATIONS = [
  ['wordpress', ['config/application.php', 'web/wp-config.php'], 'web'],
  ['wordpress', ['wp-load.php'], '.'],
  ['wordpress', ['wp-includes/version.php'], '.'],
  ['laravel', ['artisan'], 'public'],
  ['drupal', ['web/core/lib/Drupal.php'], 'web'],
  ['drupal', ['docroot/core/lib/Drupal.php'], 'docroot'],
  ['drupal', ['web/sites/default/settings.php'], 'web'],
  ['drupal', ['docroot/sites/default/settings.php'], 'docroot'],
  ['drupal', ['core/lib/Drupal.php'], '.'],
  ['drupal', ['sites/default/settings.php'], '.'],
  ['drupal', ['includes/bootstrap.inc', 'modules/system'], '.'],
  ['joomla', ['configuration.php', 'administrator'], '.'],
  ['joomla', ['administrator/manifests'], '.'],
  ['magento', ['bin/magento'], 'pub'],
  ['magento', ['app/Mage.php'], '.'],
  ['moodle', ['lib/moodlelib.php'], '.'],
  ['nextcloud', ['occ', 'version.php'], '.'],
  ['typo3', ['public/typo3conf'], 'public'],
  ['typo3', ['typo3conf'], '.'],
  ['prestashop', ['config/defines.inc.php', 'classes'], '.'],
  ['mediawiki', ['includes/WebStart.php'], '.'],
  ['codeigniter', ['spark', 'public/index.php'], 'public'],
  ['codeigniter', ['application/config/database.php', 'index.php'], '.'],
  ['symfony', ['bin/console', 'public/index.php'], 'public'],
  ['php', ['composer.json', 'public/index.php'], 'public'],
  ['php', ['composer.json', 'web/index.php'], 'web'],
];
/** Where hosts have the pages of an account. */
const PAGE_FOLDERS = ['public_html', 'httpdocs', 'htdocs', 'www', 'html', 'web', 'wwwroot', 'docroot', 'public'];
/** What lies beside the pages in an account. */
const ACCOUNT_FOLDERS = ['mail', 'Maildir', '.ssh', 'logs', 'log', 'etc', 'ssl', 'tmp', 'access-logs', '.cpanel', '.trash', 'private', 'stats', 'homes', 'imap'];
const WITHOUT_SITES = '~^(?:\..*|mail|Maildir|imap|logs?|etc|ssl|tmp|cgi-bin|vendor|node_modules|stats|awstats|webstat|webalizer|error_docs|document_errors|dup-installer|wp-content|wp-includes|wp-admin)$~';

/** Whether a folder has a first page with something on it: many have an empty one, so that nobody sees their list. */
function has_page(string $folder): ?string {
  // A theme of WordPress has an index.php, too.
  if (str_contains((string) @file_get_contents("$folder/style.css", false, null, 0, 4096), 'Theme Name:')) return null;
  foreach (['index.php', 'index.html', 'index.htm', 'default.html', 'default.htm', 'home.html'] as $name) {
    if (!is_file("$folder/$name")) continue;
    $text = (string) file_get_contents("$folder/$name", false, null, 0, 4096);
    // That of XAMPP only leads to a folder below.
    if (preg_match('~Location: [\'"]\s*\.\s*\$uri\s*\.\s*[\'"]/[\w-]+/~', $text)) return null;
    if (str_ends_with($name, '.php') ? preg_match('~^<\?php\s*(?://|/\*+|#)\s*silence~i', $text) !== 1 : preg_match('~<(?:img|script|i?frame|svg|meta|object)\b~i', $text) || trim(strip_tags($text)) !== '') {
      return str_ends_with($name, '.php') ? 'php' : 'static';
    }
  }
  return null;
}

/** The application in a folder, with the folder of its pages; `null` where there is no site. */
function recognise_site(string $folder): ?array {
  foreach (APPLICATIONS as [$app, $marks, $pages]) {
    if (array_filter($marks, fn($mark) => !file_exists("$folder/$mark")) === []) return ['app' => $app, 'documentRoot' => $pages, 'isKnown' => true];
  }
  $page = has_page($folder);
  // Where plugins leave backups, a page says so, and nobody gets it; a site that is not ready has a password.
  if ($page === null || (is_closed_folder($folder) && !preg_match('~^\s*AuthType\s~mi', file_get_contents("$folder/.htaccess")))) return null;
  // A WordPress may have a folder of its own, and its first page above.
  if ($page === 'php' && preg_match('~[\'"/]([\w-]+)/wp-blog-header\.php~', (string) @file_get_contents("$folder/index.php"), $found) && is_file("$folder/$found[1]/wp-load.php")) {
    return ['app' => 'wordpress', 'documentRoot' => '.', 'isKnown' => true];
  }
  return ['app' => $page, 'documentRoot' => '.', 'isKnown' => false];
}

/** Where a project in JavaScript or Jekyll leaves the pages that it builds: browsers cannot read those that it begins with. */
function find_built(string $folder): ?string {
  if (!is_file("$folder/package.json") && !is_file("$folder/_config.yml")) return null;
  foreach (['dist', 'build', 'out', '_site'] as $name) if (is_file("$folder/$name/index.html")) return $name;
  return null;
}

/** Whether a folder is the account of somebody, whose pages lie in a folder of it. */
function is_account(string $folder): bool {
  $pages = array_filter(PAGE_FOLDERS, fn($name) => is_dir("$folder/$name") && recognise_site("$folder/$name") !== null);
  return $pages !== [] && array_filter(ACCOUNT_FOLDERS, fn($name) => is_dir("$folder/$name")) !== [];
}

/** Whether applications lie in folders that are called like domains, or where Strato and IONOS install them. */
function has_domains(string $folder): bool {
  $below = glob("$folder/{*.*,STRATO-apps/*/app,clickandbuilds/*}", GLOB_ONLYDIR | GLOB_BRACE);
  return array_filter($below, fn($one) => recognise_site($one)['isKnown'] ?? false) !== [];
}

/** What people call the folder of a domain. */
function name_folders(array $domains): array {
  $plain = preg_replace('~^www\.~', '', $domains);
  return array_unique([...$plain, ...preg_replace('~^~', 'www.', $plain)]);
}

/** Sites of these domains in folders of the others, where cPanel keeps them. */
function find_domains(string $tree, array $sites, array $domains): array {
  $found = [];
  foreach ($sites as ['path' => $path, 'into' => $into]) foreach ($into === null ? name_folders($domains) : [] as $name) {
    $site = is_dir("$tree/$path/$name") ? recognise_site("$tree/$path/$name") : null;
    if ($site !== null) $found[] = ['path' => $path === '.' ? $name : "$path/$name", 'into' => null, 'pages' => null] + $site;
  }
  return $found;
}

/** What an archive has of a WordPress without its programs, and where it belongs in one. */
function recognise_part(string $folder): ?string {
  if (is_dir("$folder/wp-content")) return '.';
  $parts = array_filter(['themes', 'plugins', 'uploads', 'mu-plugins', 'languages'], fn($name) => is_dir("$folder/$name"));
  return count($parts) > 1 && !is_file("$folder/composer.json") ? 'wp-content' : null;
}

/** The folder with the files of a site. Beside a part of a WordPress lies what is none of it. */
function locate_files(array $site): string {
  return $site['into'] === '.' ? join_path($site['path'], 'wp-content') : $site['path'];
}

/** The folder of the site among whose files a path lies; `null` if it lies in none. */
function find_owner(string $path, array $sites): ?string {
  foreach ($sites as $site) {
    foreach (array_filter([locate_files($site), $site['pages']], is_string(...)) as $folder) {
      if (strip_folder($folder, $path) !== null) return $folder;
    }
  }
  return null;
}

/** All sites in a folder, none of which lies in another. */
function find_sites(string $tree): array {
  // What `/site export` and copies hold is as it was, whatever it is.
  if (is_dir("$tree/site") && is_file("$tree/database.sql") && array_diff(scandir($tree), ['.', '..', 'site', 'database.sql', 'READ-ME.txt']) === []) {
    return [['path' => 'site', 'into' => null, 'pages' => null] + (recognise_site("$tree/site") ?? ['app' => 'php', 'documentRoot' => '.', 'isKnown' => true])];
  }
  // Somebody may have packed a site where one rarely lies, such as /tmp.
  return search_sites($tree, WITHOUT_SITES) ?: search_sites($tree, '~^(?:\.|vendor$|node_modules$|mail$|Maildir$|wp-)~');
}

function search_sites(string $tree, string $without): array {
  $sites = $parts = [];
  $level = ['.'];
  for ($depth = 0; $depth < 9 && $level !== []; $depth += 1) {
    $next = [];
    foreach ($level as $path) {
      $folder = "$tree/$path";
      $site = recognise_site($folder);
      $built = ($site['app'] ?? 'static') === 'static' ? find_built($folder) : null;
      if ($built !== null) {
        $sites[] = ['path' => $path === '.' ? $built : "$path/$built", 'into' => null, 'pages' => null, 'app' => 'static', 'documentRoot' => '.', 'isKnown' => true];
        continue;
      }
      if ($site !== null && ($site['isKnown'] || !is_account($folder))) {
        $sites[] = ['path' => $path, 'into' => null, 'pages' => null] + $site;
        // Panels put a page of their own above the folders of domains.
        if ($site['isKnown'] || !has_domains($folder)) continue;
      }
      $into = recognise_part($folder);
      if ($into !== null) {
        $parts[] = ['path' => $path, 'into' => $into, 'pages' => null, 'app' => 'wordpress', 'documentRoot' => '.', 'isKnown' => true];
        continue;
      }
      foreach (scandir($folder) as $name) {
        if (preg_match($without, $name) || in_array($name, ['.', '..'], true) || !is_dir("$folder/$name") || is_link("$folder/$name")) continue;
        $next[] = $path === '.' ? $name : "$path/$name";
      }
    }
    $level = $next;
  }
  return $sites === [] ? $parts : join_pages($tree, $sites);
}

/** Finds the programs that a first page reads from beside its folder: on shared hosts, frameworks lie outside of the pages. */
function join_pages(string $tree, array $sites): array {
  $by_path = array_column($sites, null, 'path');
  foreach ($sites as $site) {
    ['path' => $path] = $site;
    $name = $path === '.' || $site['isKnown'] ? null : find_program($tree, $path);
    if ($name === null) continue;
    $above = dirname($path);
    $beside = $above === '.' ? $name : "$above/$name";
    if (($by_path[$beside]['documentRoot'] ?? '.') !== '.') {
      $by_path[$beside]['pages'] = $path;
    } elseif (file_exists("$tree/$beside") && !isset($by_path[$beside]) && !is_account("$tree/$above")) {
      $by_path[$above] = ['path' => $above, 'documentRoot' => basename($path)] + $site;
    } else continue;
    unset($by_path[$path]);
  }
  return array_values($by_path);
}

/** What the first page in a folder reads from the folder above, by its name there. */
function find_program(string $tree, string $path): ?string {
  $text = (string) @file_get_contents("$tree/$path/index.php");
  return preg_match('~(?:(?:__DIR__|dirname\(__FILE__\))\s*\.\s*[\'"]/\.\.|dirname\(__DIR__\)\s*\.\s*[\'"]|[\'"]\.\.)/([\w.-]+)~', $text, $found) && $found[1] !== '..' ? $found[1] : null;
}

/** The sites that none is better than: where pages usually lie, the domain's own folder, a known application. */
function choose_sites(array $sites, array $domains): array {
  $rank = fn(array $site) => [
    array_intersect(explode('/', $site['path']), name_folders($domains)) !== [],
    in_array(basename($site['path']), PAGE_FOLDERS, true) || $site['path'] === '.',
    $site['isKnown'],
  ];
  $is_better = function (array $one, array $other) use ($rank): bool {
    [$mine, $theirs] = [$rank($one), $rank($other)];
    if ($mine[0] !== $theirs[0]) return $mine[0];
    // Of two domains, neither is the main one.
    if (!$mine[1] && !$theirs[1] && str_contains(basename($one['path']), '.') && str_contains(basename($other['path']), '.')) return false;
    return $mine !== $theirs && $mine[1] >= $theirs[1] && $mine[2] >= $theirs[2];
  };
  return array_values(array_filter($sites, fn($site) => array_filter($sites, fn($other) => $is_better($other, $site)) === []));
}
