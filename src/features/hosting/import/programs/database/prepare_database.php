<?php
// Written by Nonet. Creates the database of a new version of a site from the dump that was found.
require_once __DIR__ . '/load_dump.php';
require_once __DIR__ . '/load_exact_dump.php';

/** Begins anew with what an import leaves for the storage, which takes it all away in the end. */
function clear_staged(string $staged): void {
  run(['rm', '-rf', $staged]);
  mkdir($staged, 0700);
}

/** Returns sentences for the card; none where the archive has no dump. */
function prepare_database(string $work, array $look, string $staged, ?string $database, array $addresses): array {
  $isLatin = is_latin($work, $look);
  $said = [];
  $exact = find_exact_dump($work, $look);
  $dump = $exact ?? filter_found($work, $look);
  clear_staged($staged);
  if ($dump !== null) {
    create_database((string) $database);
    // What is not complete is of no use to anybody.
    register_shutdown_function(function () use (&$said, $database) {
      if ($said === []) connect('')->query("DROP DATABASE IF EXISTS `$database`");
    });
    $loaded = $exact === null ? load_dump($dump, $isLatin, $addresses) : load_exact_dump($exact, $work, (string) $database);
    if ($exact !== null && $addresses !== []) {
      run([PHP_BINARY, __DIR__ . '/replace_address.php', ...$addresses], [1 => ['file', "$work/replaced", 'w']]);
      $loaded .= ' ' . trim(file_get_contents("$work/replaced"));
    }
    $said[] = $loaded;
  }
  return $said;
}
