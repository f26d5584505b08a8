<?php
// Written by Nonet. Makes one dump of those that tools write in parts: by size, as Akeeba Backup does, or one for each table.
require_once __DIR__ . '/find_sites.php';
require_once __DIR__ . '/read_settings.php';
require_once __DIR__ . '/group_dumps.php';

/** Where tools leave such parts among the files of a site. */
const PARTS_IN_SITES = '~(?:^|/)(?:installation/sql|db-dumps|wp-content/uploads/backupbuddy_temp/[^/]+)$~';

function join_dumps(Ledger $ledger): void {
  $tree = $ledger->tree;
  $folders = [];
  foreach (list_files($tree, 8) as $path) if (preg_match('~\.s(?:ql|\d+)$~i', $path)) $folders[dirname($path)][] = basename($path);
  $sites = find_sites($tree);
  foreach ($folders as $key => $names) {
    $folder = (string) $key;
    if (!preg_match(PARTS_IN_SITES, $folder) && is_content(join_path($folder, 'x'), $sites)) continue;
    $owner = preg_match(PARTS_IN_SITES, $folder) ? null : find_owner(join_path($folder, 'x'), $sites);
    // Among the pages, downloads are no parts, and nothing is appended to a file that may stay there.
    if ($owner !== null) {
      $isPart = fn(string $name): bool => !is_download($tree, $owner, join_path($folder, $name));
      $names = array_filter(preg_grep('~\.sql$~i', $names), $isPart);
    }
    natsort($names);
    if (str_contains((string) @file_get_contents("$tree/$folder/metadata", false, null, 0, 100), 'Started dump at')) {
      join_parts_of_mydumper($ledger, $folder, $names);
      continue;
    }
    foreach ($names as $name) rename_backup_migration("$tree/$folder/$name");
    $dumps = preg_grep('~\.sql$~i', $names);
    $hasParts = false;
    foreach (preg_grep('~\.s\d+$~', $names) as $name) {
      $first = preg_replace('~\.s\d+$~', '.sql', $name);
      if (!in_array($first, $dumps, true)) continue;
      append_dump($ledger, join_path($folder, $name), join_path($folder, $first));
      $hasParts = true;
    }
    foreach ($dumps as $name) check_rows_are_sql("$tree/$folder", $name);
    if (count($dumps) > 1) join_groups($ledger, $folder, array_values($dumps));
    if ($hasParts || is_of_akeeba($tree, $folder)) fill_prefix($tree, $folder);
  }
}

function is_of_akeeba(string $tree, string $folder): bool {
  $files = preg_match('~(?:^|/)installation/sql$~', $folder) ? glob("$tree/$folder/*.sql") : [];
  return array_filter($files, fn(string $file): bool => str_contains(read_start($file), '`#__')) !== [];
}

/** `mysqldump --tab` and MySQL Shell write only the structure as SQL. */
function check_rows_are_sql(string $folder, string $name): void {
  $start = read_start("$folder/$name");
  $stem = substr($name, 0, -4);
  if (!preg_match('~create\s+table\s+(?:if\s+not\s+exists\s+)?[`"]?([^`"\s(]+)~i', $start, $found)) return;
  if (!preg_match('~(?:^|[._@-])' . preg_quote($found[1], '~') . '$~', $stem)) return;
  if (preg_match('~\binsert\s~i', $start)) return;
  if (is_file("$folder/$stem.txt") || glob("$folder/$stem@*.tsv*") !== []) {
    refuse(basename($folder) . " has the rows of $found[1] in a file that is no SQL. "
      . "Export the database as SQL, such as with mysqldump.");
  }
}

/**
 * Joins the files of a folder that are one dump by what they hold.
 * @param list<string> $names
 */
function join_groups(Ledger $ledger, string $folder, array $names): void {
  $outlines = array_map(fn(string $name): DumpOutline => new DumpOutline("$ledger->tree/$folder", $name), $names);
  $groups = group_dumps($outlines);
  foreach ($groups as $files) {
    $withRows = array_filter($files, fn(DumpOutline $file): bool => $file->tables === [] && $file->filled !== []);
    $title = count($groups) === 1 ? '' : ' with ' . substr((current($withRows) ?: $files[0])->name, 0, -4);
    $joined = find_free_dump_name($ledger->tree, join_path($folder, "all tables$title.sql"));
    $triggers = [];
    foreach ($files as $file) {
      $part = join_path($folder, $file->name);
      mark_part($ledger, $file->name, $joined);
      if ($withRows === [] || $file->triggers === []) append_dump($ledger, $part, $joined);
      else $triggers = array_replace($triggers, append_without_triggers($ledger, $part, $joined));
    }
    // mysqldump writes each trigger into both files. It is created once, after all rows.
    if ($triggers === []) continue;
    mark_part($ledger, 'triggers', $joined);
    append_text(fopen("$ledger->tree/$joined", 'a'), implode($triggers) . "\n-- Dump completed\n");
  }
}

/** Tells the reader of a joined dump that a file begins which is a dump of its own, with its own end and lines. */
function mark_part(Ledger $ledger, string $name, string $dump): void {
  append_text(fopen("$ledger->tree/$dump", 'a'), '-- Nonet joined: ' . strtr($name, "\r\n", '??') . "\n");
}

/** Adds a part to a dump. The part stays, as it may be a file of the site. */
function append_dump(Ledger $ledger, string $part, string $dump): void {
  $output = open_joined_dump($ledger, $part, $dump);
  $input = fopen("$ledger->tree/$part", 'r');
  // In the middle of a dump, a byte order mark is a syntax error.
  if (fread($input, 3) !== "\xEF\xBB\xBF") rewind($input);
  while (!feof($input)) append_text($output, stream_get_contents($input, 1 << 20));
  append_text($output, "\n");
}

/** @return array<string, string> the triggers that were held back, by name, each with the settings around it */
function append_without_triggers(Ledger $ledger, string $part, string $dump): array {
  $output = open_joined_dump($ledger, $part, $dump);
  $triggers = [];
  $block = '';
  $isInRoutine = false;
  $endBlock = function () use (&$block, &$triggers, $output): void {
    $name = DumpOutline::findTrigger($block);
    if ($name === null) append_text($output, $block);
    else $triggers[$name] = $block;
    $block = '';
  };
  foreach (read_line_pieces("$ledger->tree/$part") as $isStart => $piece) {
    $isDelimiter = $isStart && preg_match('~^delimiter\s+(\S+)~i', $piece, $found);
    // mysqldump saves the session's settings before each trigger, and restores them after it.
    $isSetting = $isStart && str_starts_with($piece, '/*!50003 SET ');
    if (!$isInRoutine && str_starts_with($piece, '/*!50003 SET @saved_cs_client ')) $endBlock();
    if ($isInRoutine || $isDelimiter || $isSetting) {
      $block .= $piece;
      if ($isDelimiter) $isInRoutine = $found[1] !== ';';
      continue;
    }
    if ($block !== '') $endBlock();
    append_text($output, $piece);
  }
  $endBlock();
  append_text($output, "\n");
  return $triggers;
}

/** @return resource */
function open_joined_dump(Ledger $ledger, string $part, string $dump) {
  demand_room(filesize("$ledger->tree/$part"), $ledger->tree, $part);
  $ledger->derive($dump, [$dump, $part]);
  $ledger->parts[$part] = true;
  return fopen("$ledger->tree/$dump", 'a');
}

/** @param resource $output */
function append_text($output, string $text): void {
  if (@fwrite($output, $text) !== strlen($text)) refuse('There is no room to join the parts of the dump.');
}

/** mydumper writes the structure of each table, its rows, and what needs all tables into files that begin with the database's name. */
function join_parts_of_mydumper(Ledger $ledger, string $folder, array $names): void {
  $dumps = [];
  foreach (['~^([^.]+)\..+-schema\.sql$~', '~^([^.]+)\.(?!.*-schema).+\.sql$~', '~^([^.]+?)(?:\..+)?-schema-(?:view|triggers|post)\.sql$~'] as $kind) {
    foreach ($names as $name) {
      if (!preg_match($kind, $name, $found)) continue;
      $dumps[$found[1]] ??= find_free_dump_name($ledger->tree, join_path($folder, "$found[1].sql"));
      mark_part($ledger, $name, $dumps[$found[1]]);
      append_dump($ledger, join_path($folder, $name), $dumps[$found[1]]);
    }
  }
}

/** Backup Migration creates each table under another name at first, and says both. */
function rename_backup_migration(string $file): void {
  $names = '~/\* REAL_TABLE_NAME: (`[^`]+`); \*/\s*/\* PRE_TABLE_NAME: (`[^`]+`); \*/~';
  if (preg_match($names, read_start($file), $found)) rename_tables($file, [$found[2] => $found[1]]);
}

/** Akeeba Backup leaves open what the names of tables begin with: the settings of the site say it. */
function fill_prefix(string $tree, string $folder): void {
  $site = dirname($folder, 2);
  $settings = find_settings($tree, $site);
  $prefix = read_settings($settings === null ? null : "$tree/$settings")['prefix'] ?? 'site_';
  foreach (glob("$tree/$folder/*.sql") as $file) rename_tables($file, ['`#__' => "`$prefix"]);
}

/** Puts names, or what they begin with, in the place of those that a tool has given tables. */
function rename_tables(string $file, array $names): void {
  [$from, $to] = [fopen($file, 'r'), fopen("$file.new", 'w')];
  while (($line = fgets($from)) !== false) append_text($to, strtr($line, $names));
  fclose($to);
  rename("$file.new", $file);
}
