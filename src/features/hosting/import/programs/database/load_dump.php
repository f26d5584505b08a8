<?php
// Written by Nonet. Loads a dump into a database of a site, whose account the variables name.
require_once __DIR__ . '/run_program.php';
require_once __DIR__ . '/read_settings.php';
require_once __DIR__ . '/site_database.php';
require_once __DIR__ . '/add_keys.php';
require_once __DIR__ . '/address_change.php';
require_once __DIR__ . '/dump_loader.php';
require_once __DIR__ . '/repair_texts.php';
require_once __DIR__ . '/set_keys_aside.php';

/** The dump that was found, as MariaDB here takes it; `null` where there is none. */
function filter_found(string $work, array $look): ?string {
  $dump = $look['database'];
  if ($dump === null) return null;
  // Read already, when this was interrupted: then it may not be where it was found any more.
  if (is_file("$work/dump.sql")) return "$work/dump.sql";
  demand_room(filesize("$work/tree/$dump[path]"), $work, $dump['path']);
  $only = $dump['name'] === '' ? [] : ['--database', $dump['name']];
  run([PHP_BINARY, __DIR__ . '/filter_dump.php', ...$only], [0 => ['file', "$work/tree/$dump[path]", 'r'], 1 => ['file', "$work/dump.part", 'w']]);
  rename("$work/dump.part", "$work/dump.sql");
  return "$work/dump.sql";
}

/** Whether texts of an old WordPress are what they should be, although they seem to be UTF-8 in latin1. */
function is_latin(string $work, array $look): bool {
  $settings = $look['site']['settings'] ?? null;
  return $settings !== null && read_settings("$work/tree/$settings")['isLatin'];
}

/**
 * Loads what `filter_found` has written into the empty database. Returns what there is to say about it.
 *
 * @param array{}|array{string, string} $addresses the old one and the new one
 */
function load_dump(string $file, bool $isLatin, array $addresses = []): string {
  $addressChange = $addresses === [] ? null : new AddressChange(...$addresses);
  $loader = new DumpLoader(connect());
  try {
    $loader->load(new SqlReader(fopen($file, 'r')));
    set_keys_aside((string) getenv('DB_DATABASE'));
    $database = connect_strictly();
    $tables = count_things($database->query('SHOW TABLES')->num_rows, 'table');
    $changes = [...add_keys($database), ...($isLatin ? [] : repair_texts()), ...$addressChange?->apply() ?? []];
  } catch (DumpError $error) {
    refuse($error->getMessage());
  }
  return implode(' ', ["Its database has $tables.", ...$loader->describe(), ...$changes]);
}
