<?php
// Written by Nonet. Asks a site which databases it opens, by running its pages in confinement.
declare(strict_types=1);

require_once __DIR__ . '/find_sites.php';
require_once __DIR__ . '/find_pages.php';
require_once __DIR__ . '/observe_page.php';
require_once __DIR__ . '/list_programs.php';

/** On the storage, each of the thousand files of an application costs several round trips. */
const FIRST_PAGE_SECONDS = 30;
/** For all other pages together. */
const OTHER_PAGES_SECONDS = 10;
const MAX_OTHER_PAGES = 30;

final class SiteAnswer {
  public function __construct(
    /** @var list<ObservedConnection> what the first page opens */
    public readonly array $main,
    /** @var list<ObservedConnection> what other programs open, some of which nobody may use any more */
    public readonly array $others,
    /** Why the first page did not show a database, as a sentence without its period. */
    public readonly string $why_unknown,
  ) {}

  /** @return list<ObservedConnection> */
  public function list_all(): array {
    return [...$this->main, ...$this->others];
  }

  public function opens_new_database(): bool {
    return array_filter($this->list_all(), fn(ObservedConnection $one): bool => $one->is_new_database()) !== [];
  }

  /** @return list<ObservedConnection> those to another database or with another account */
  public function list_misdirected(): array {
    return array_values(array_filter($this->list_all(), fn(ObservedConnection $one): bool => !$one->is_new_database()));
  }
}

/** @return ?SiteAnswer `null` for a site without PHP */
function ask_site(string $folder, string $domain, int $seconds = FIRST_PAGE_SECONDS): ?SiteAnswer {
  $site = (string) realpath($folder);
  $application = recognise_site($site);
  $is_known = $application['isKnown'] ?? false;
  $root = realpath($is_known ? "$site/$application[documentRoot]" : find_pages($site)) ?: $site;
  $other_pages = has_own_code($site) ? choose_other_pages($site, $root) : [];
  $has_first_page = is_file("$root/index.php");
  if (!$has_first_page && $other_pages === [] && in_array($application['app'] ?? 'static', ['static', 'php'], true)) {
    return null;
  }
  $first = $has_first_page ? observe_page($site, $root, "$root/index.php", $domain, $seconds) : null;
  $main = array_filter($first->connections ?? [], is_conclusive(...));
  if ($main === [] && is_file("$site/artisan")) {
    $main = observe_page($site, $root, __DIR__ . '/ask_laravel.php', $domain, $seconds)->connections;
  }
  $outcome = $first->failure ?? 'opened none';
  $why = $first === null ? 'it has no index.php' : "in a read-only test, its first page $outcome";
  return new SiteAnswer(array_values($main), observe_other_pages($site, $root, $other_pages, $domain), $why);
}

/** Whether a site is none of the applications whose pages all share one file of settings. */
function has_own_code(string $site): bool {
  return in_array(recognise_site($site)['app'] ?? 'php', ['php', 'static'], true);
}

/** The site's own account without a database says nothing about which one it uses. */
function is_conclusive(ObservedConnection $connection): bool {
  $is_system = in_array(strtolower($connection->database), SYSTEM_DATABASES, true);
  if ($connection->driver === 'sqlite') return !in_array($connection->database, ['', ':memory:'], true);
  return !$connection->has_site_account() || ($connection->database !== '' && !$is_system);
}

/**
 * Programs that open a database, those that load them, and the first pages of folders.
 * @return list<string> absolute paths, the most promising first
 */
function choose_other_pages(string $site, string $root): array {
  $texts = [];
  foreach (preg_grep(SAMPLES, list_programs($site), PREG_GREP_INVERT) as $path) {
    if ("$site/$path" !== "$root/index.php") $texts["$site/$path"] = (string) file_get_contents("$site/$path");
  }
  $connecting = array_keys(preg_grep('~new\s+\\\\?(?:mysqli|PDO)\b|mysqli_(?:real_)?connect|real_connect~i', $texts));
  $names = array_map(fn(string $file): string => preg_quote(basename($file), '~'), array_slice($connecting, 0, 100));
  $loading = $names === [] ? [] : array_keys(preg_grep('~[\'"/](?:' . implode('|', $names) . ')[\'"]~', $texts));
  $first_pages = preg_grep('~^' . preg_quote($root, '~') . '/[^/]+/index\.php$~', array_keys($texts));
  $third = intdiv(MAX_OTHER_PAGES, 3);
  $some = fn(array $files): array => array_slice($files, 0, $third);
  $pages = [...$some($connecting), ...$some($loading), ...$some($first_pages), ...$connecting, ...$loading];
  return array_slice(array_values(array_unique($pages)), 0, MAX_OTHER_PAGES);
}

/**
 * @param list<string> $pages
 * @return list<ObservedConnection>
 */
function observe_other_pages(string $site, string $root, array $pages, string $domain): array {
  $connections = [];
  $deadline = time() + OTHER_PAGES_SECONDS;
  foreach ($pages as $page) {
    $seconds = $deadline - time();
    if ($seconds <= 0) break;
    foreach (observe_page($site, $root, $page, $domain, $seconds)->connections as $connection) {
      // A file that is meant to be included lacks its settings when it runs alone.
      $is_complete = $connection->database !== '' && ($connection->user !== '' || $connection->driver === 'sqlite');
      if ($is_complete && is_conclusive($connection)) $connections[] = $connection;
    }
  }
  return $connections;
}
