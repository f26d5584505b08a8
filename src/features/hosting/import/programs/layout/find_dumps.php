<?php
// Written by Nonet. Finds the dump of a site's database among those that an archive has.
require_once __DIR__ . '/list_names.php';
require_once __DIR__ . '/find_sites.php';
require_once __DIR__ . '/read_sql.php';

/** Where tools leave the dump among the files of a site. What lies elsewhere there is a schema, a sample or an old backup. */
const DUMPS_IN_SITES = '~^(?:[^/]+|wp-content/mysql\.sql|(?:dup-installer|db-dumps)/[^/]+|installation/sql/[^/]+|xcloner-?\w+/[^/]+|wp-content/uploads/backupbuddy_temp/[^/]+/[^/]+|(?:.+/)?backup_migrate/.+)$~';

const AMONG_PROGRAMS = 'lies among the programs of the site';
const A_DOWNLOAD = 'is a download of the site';

/** Whether a dump in a site is for its visitors: a page beside it links to it, or the site has no PHP. */
function is_download(string $tree, string $site, string $path): bool {
  $link = '~\bhref\s*=\s*[\'"]?(?:[^\'"\s>]*/)?' . preg_quote(basename($path), '~') . '[\'"\s>?]~i';
  $folder = "$tree/" . dirname($path);
  foreach (preg_grep('~\.(?:html?|php)$~i', list_files($folder, 0)) as $page) {
    if (preg_match($link, file_get_contents("$folder/$page", false, null, 0, 1 << 20))) return true;
  }
  return has_page("$tree/$site") === 'static' && preg_grep('~\.php$~i', list_files("$tree/$site", 8)) === [];
}

/** All dumps with what they hold, and those that are none of a site, with the reason; `chosen` is one that somebody wants in any case. */
function list_dumps(Ledger $ledger, ?array $site, ?string $chosen): array {
  $tree = $ledger->tree;
  $site = $site === null ? null : locate_files($site);
  [$dumps, $left_out, $cut] = [[], [], null];
  foreach (list_files($tree, 8) as $path) {
    if (!preg_match('~\.sql$~i', $path)) continue;
    $is_chosen = $chosen !== null && ($chosen === $path || str_starts_with($chosen, "$path#"));
    if (isset($ledger->parts[$path]) && !$is_chosen) continue;
    $below = $site === null ? null : strip_folder($site, $path);
    $is_inside = $below !== null && !$is_chosen;
    if ($is_inside && !preg_match(DUMPS_IN_SITES, $below)) {
      $left_out[] = ['path' => $path, 'why' => AMONG_PROGRAMS];
      continue;
    }
    $original = join_path(dirname($path), basename($ledger->listSources($path)[0]->name ?? $path));
    if ($is_inside && is_download($tree, $site, $original)) {
      $left_out[] = ['path' => $path, 'why' => A_DOWNLOAD];
      continue;
    }
    $about = describe_dump("$tree/$path");
    $tables = array_sum(array_map('count', $about['databases']));
    $why = match (true) {
      !in_array($about['kind'], ['mariadb', 'mysql'], true) => 'is of ' . (['postgresql' => 'PostgreSQL', 'sqlite' => 'SQLite'][$about['kind']] ?? 'another program') . ', and sites here have MariaDB',
      $tables === 0 => 'has no tables',
      $is_inside && array_sum(array_map('array_sum', $about['databases'])) === 0 => 'has tables without rows, as for a new site',
      default => null,
    };
    if ($why === 'has no tables' && !$about['complete'] && !$is_inside) {
      $cut = ['id' => $path, 'path' => $path, 'name' => '', 'isInside' => false, 'rows' => [], 'about' => $about];
    }
    if ($why !== null) $left_out[] = ['path' => $path, 'why' => $why];
    else foreach ($about['databases'] as $name => $rows) {
      // One dump may hold several databases.
      $id = count($about['databases']) > 1 ? "$path#$name" : $path;
      $dumps[] = ['id' => $id, 'path' => $path, 'name' => (string) $name, 'isInside' => $is_inside, 'rows' => $rows, 'about' => $about];
    }
  }
  // An export that failed at its beginning: without it, the site would come without its data.
  if ($dumps === [] && $cut !== null) return [[$cut], $left_out];
  // Beside one that somebody packed with the site, others among its files are old.
  $outside = array_values(array_filter($dumps, fn($dump) => !$dump['isInside']));
  if ($outside === []) return [$dumps, $left_out];
  foreach ($dumps as $dump) if ($dump['isInside']) $left_out[] = ['path' => $dump['id'], 'why' => 'lies among the files of the site, and another dump beside them'];
  return [$outside, $left_out];
}

/** What to do where a site comes without its database, but has among its programs what may be one: it may be old, so nobody gets it unasked. */
function describe_inner_dump(string $tree, string $site, array $left_out, ?string $prefix): ?string {
  foreach ($left_out as ['path' => $path, 'why' => $why]) {
    foreach (in_array($why, [AMONG_PROGRAMS, A_DOWNLOAD], true) ? describe_dump("$tree/$path")['databases'] : [] as $rows) {
      if (array_sum($rows) === 0 || ($prefix !== null && !has_prefix(['rows' => $rows], $prefix))) continue;
      return "If $path is its database of today, add database=\"$path\".";
    }
  }
  // Of compressed ones, the last by name: most have their date in it.
  foreach (array_reverse(preg_grep(PACKED_DUMP, list_files("$tree/$site", 8))) as $below) {
    $path = join_path($site, $below);
    if (holds_dump($tree, $path)) return "If $path is its database of today, add database=\"$path\".";
  }
  return null;
}

/** Web servers here refuse files that are named like dumps. Returns what the plan says if a site offers one. */
function describe_refused_downloads(string $tree, string $pages): ?string {
  if (!is_dir("$tree/$pages")) return null;
  $named = preg_grep('~\.sql(?:\.(?:gz|bz2|xz|zst|zip))?$~i', list_files("$tree/$pages", 0));
  $downloads = array_filter($named, fn(string $name): bool => is_download($tree, $pages, join_path($pages, $name)));
  if ($downloads === []) return null;
  return 'Stays among the files, but visitors get no file with .sql in its ending until you rename it: '
    . abridge_list(array_values($downloads)) . '.';
}

/** A dump that only who has its key can read, as plugins and hosts leave it beside a site or in its first folder. */
function find_encrypted(string $tree, ?array $site): ?string {
  foreach (preg_grep('~(?:sql|db|database|dump)\b[^/]*\.(?:gpg|pgp|age|enc|aes|crypt)$~i', list_files($tree, 4)) as $path) {
    $folder = dirname($path);
    if ($site === null || $folder === $site['path'] || !str_starts_with("$folder/", $site['path'] === '.' ? '' : "$site[path]/")) return $path;
  }
  return null;
}

function has_prefix(array $dump, ?string $prefix): bool {
  return $prefix !== null && array_filter(array_keys($dump['rows']), fn($table) => str_starts_with((string) $table, $prefix)) !== [];
}

/** The dumps that fit the settings of the site best: one, or several that are equally good. */
function choose_dumps(array $dumps, array $settings): array {
  ['database' => $name, 'prefix' => $prefix] = $settings;
  $stem = fn(array $dump) => preg_replace('~\.sql$~i', '', basename($dump['path']));
  $tests = [
    fn($dump) => $name !== null && ($dump['name'] === $name || $stem($dump) === $name),
    fn($dump) => $name !== null && $stem($dump) === $name,
    fn($dump) => $name !== null && preg_match('~(?<![a-z0-9])' . preg_quote($name, '~') . '(?![a-z0-9])~i', $stem($dump)) === 1,
    fn($dump) => has_prefix($dump, $prefix),
  ];
  foreach ($tests as $fits) {
    $better = array_values(array_filter($dumps, $fits));
    if ($better !== []) $dumps = $better;
  }
  // Of those that a host makes every night, the last.
  $undated = array_map(fn($dump) => preg_replace('~\d{4}-\d\d-\d\d(?:[_T-]\d\d-\d\d(?:-\d\d)?)?~', '', $dump['id'], -1, $dates) . ($dates > 0 ? '' : $dump['id']), $dumps);
  if (count(array_unique($undated)) > 1) return $dumps;
  usort($dumps, fn($one, $other) => strcmp($one['id'], $other['id']));
  return array_slice($dumps, -1);
}
