<?php
// Written by Nonet. Adapts the settings that a site was observed to use, where no pattern has found them.
declare(strict_types=1);

require_once __DIR__ . '/ask_site.php';
require_once __DIR__ . '/adapt_settings.php';
require_once __DIR__ . '/adapt_calls.php';

/** What is known about the site that a new version is made of. */
final class SiteOrigin {
  public function __construct(
    /** Whether it comes from another host, and not from a backup, a copy or an export. */
    public readonly bool $is_foreign,
    /** Whether the version has a database of its own. */
    public readonly bool $has_dump,
    /** @var list<string> what the dump and the settings call the database */
    public readonly array $old_names,
    /** That of the imported tables. */
    public readonly ?string $prefix,
  ) {}
}

/**
 * Changes settings first, and the calls of the driver only if that does not help: an update would replace those.
 * @return ?SiteAnswer what the site opens in the end; `null` for a site without PHP
 */
function adapt_observed(string $site, string $domain, SiteOrigin $origin, FileChanges $changes): ?SiteAnswer {
  $answer = ask_site($site, $domain);
  if ($answer === null) return null;
  $names = name_own_databases($answer, $origin);
  $is_own = fn(ObservedConnection $one): bool => $one->driver === 'mysql' && in_array($one->database, $names, true);
  $own = array_values(array_filter($answer->list_misdirected(), $is_own));
  if ($own === []) return $answer;
  adapt_loaded_settings($site, $own, $origin, $changes);
  $answer = ask_site($site, $domain) ?? $answer;
  $own = array_values(array_filter($answer->list_misdirected(), $is_own));
  if ($own === [] || !has_own_code($site)) return $answer;
  $further = array_filter($answer->list_misdirected(), fn(ObservedConnection $one): bool => !$is_own($one));
  adapt_driver_calls($site, $own, array_values($further), $changes);
  return ask_site($site, $domain) ?? $answer;
}

/**
 * The names under which a site opens the database that the new one replaces. Of several unknown ones, none is guessed.
 * @return list<string>
 */
function name_own_databases(SiteAnswer $answer, SiteOrigin $origin): array {
  $misdirected = $answer->list_misdirected();
  $names = [(string) getenv('DB_DATABASE')];
  foreach ($misdirected as $connection) {
    $is_replaced = $origin->has_dump || $connection->is_local();
    $is_named = $is_replaced && in_array($connection->database, $origin->old_names, true);
    if ($is_named || $connection->is_former_database()) $names[] = $connection->database;
  }
  $opened = array_unique(array_column($misdirected, 'database'));
  if (!$origin->is_foreign || $answer->opens_new_database() || count($opened) !== 1) return $names;
  $is_only_candidate = $misdirected[0]->is_local() || ($origin->has_dump && $origin->old_names === []);
  return $is_only_candidate && $opened[0] !== '' ? [...$names, $opened[0]] : $names;
}

/** @param list<ObservedConnection> $own the connections that shall lead to the new database */
function adapt_loaded_settings(string $site, array $own, SiteOrigin $origin, FileChanges $changes): void {
  $loaded = array_unique(array_merge(...array_column($own, 'files')));
  $app = recognise_site($site)['app'] ?? 'php';
  if ($app === 'wordpress') {
    foreach ($loaded as $path) {
      $text = (string) file_get_contents("$site/$path");
      if (adapt_constants($text) !== $text) adapt_wordpress_file($site, $path, $origin->prefix, $changes);
    }
  }
  if ($app === 'drupal') {
    $settings = preg_grep('~(?:^|/)sites/[^/]+/settings\.php$~', $loaded);
    foreach ($settings as $path) adapt_drupal_file("$site/$path", $changes);
  }
  foreach (array_unique(array_column($own, 'database')) as $name) adapt_values($site, $name, $changes, $loaded);
}

/**
 * @param list<ObservedConnection> $own the connections that shall lead to the new database
 * @param list<ObservedConnection> $further those that shall stay as they are, so a call that opens them does, too
 */
function adapt_driver_calls(string $site, array $own, array $further, FileChanges $changes): void {
  $shared = array_merge(...array_column($further, 'driver_calls'));
  foreach ($own as $connection) {
    // `in_array` compares objects by their values.
    if (array_filter($connection->driver_calls, fn(CallSite $call): bool => in_array($call, $shared)) !== []) continue;
    foreach ($connection->driver_calls as $call) adapt_call($site, $call, $connection->options, $changes);
  }
}
