<?php
// Written by Nonet. Makes each dump in unpacked files readable as a file `.sql`, whatever its name and compression.
// The original stays: unless it is loaded, it is a file like any other.
declare(strict_types=1);
require_once __DIR__ . '/ledger.php';
require_once __DIR__ . '/find_dumps.php';

/** Compressed dumps by their names: of phpMyAdmin, UpdraftPlus, Backup and Migrate, Virtualmin. */
const PACKED_DUMP = '~(?:(?:\.(?:my)?sql|-db)\.(?:gz|bz2|xz|zst|zip)|_mysql_[^/.]+(?:\.gz)?)$~i';

/** Extracts those that may be the database of a site. Others wait until somebody chooses them. */
function extract_dumps(Ledger $ledger): void {
  $sites = find_sites($ledger->tree);
  foreach (list_files($ledger->tree, 8) as $path) {
    // Parts such as `site.s01` are joined later.
    if (preg_match('~\.s(?:ql|\d+)$~i', $path) || is_content($path, $sites)) continue;
    $isAside = preg_match(MAIL_AND_LOGS, $path) || preg_match('~(?:^|/)\.~', $path);
    if (($isAside && !preg_match(PACKED_DUMP, $path)) || !holds_dump($ledger->tree, $path)) continue;
    $owner = find_owner($path, $sites);
    if ($owner === null || !is_download($ledger->tree, $owner, $path)) extract_dump($ledger, $path);
  }
}

/** Whether a file is a dump, a compressed one, or an archive of nothing but dumps. */
function holds_dump(string $tree, string $path): bool {
  $start = read_start("$tree/$path");
  $kind = kind_of($start);
  if (in_array($kind, COMPRESSIONS, true)) $start = read_compressed_start($kind, "$tree/$path");
  $inner = kind_of($start);
  if (in_array($inner, ['zip', 'tar'], true)) return has_only_dumps(peek_at_names("$tree/$path"));
  return $inner === 'dump' && (preg_match(PACKED_DUMP, $path) || begins_as_dump($start));
}

/** Whether a text is SQL from its beginning, and has a table or rows. A manual that quotes SQL is not. */
function begins_as_dump(string $start): bool {
  if (preg_match('~^(?:\xFF\xFE|\xFE\xFF)~', $start)) $start = mb_convert_encoding($start, 'UTF-8', 'UTF-16');
  $comments = '(?:\s++|(?:--|\#|mysqldump|mariadb-dump|Warning:)[^\r\n]*+|/\*.*?\*/;?)*+';
  $statement = '(?:create|insert|drop|alter|lock|use|set|start|begin)\b';
  return preg_match("~^(?:\\xEF\\xBB\\xBF)?$comments$statement~is", $start)
    && preg_match('~^\s*(?:create\s+table|insert\s+into)\s~mi', $start);
}

/** @return list<string> paths of the dumps in a file of which `holds_dump` is true */
function extract_dump(Ledger $ledger, string $path): array {
  $known = array_filter($ledger->derived, fn(array $sources): bool => $sources === $ledger->listSources($path));
  if ($known !== []) return array_keys($known);
  $stage = "$ledger->tree.dumps";
  run(['rm', '-rf', $stage]);
  mkdir($stage);
  $isPlain = kind_of(read_start("$ledger->tree/$path")) === 'dump';
  unpack_one("$ledger->tree/$path", $stage, $isPlain ? pathinfo($path, PATHINFO_FILENAME) : basename($path));
  $dumps = [];
  foreach (preg_grep('~(?:^|/)(?!\._)[^/]*\.sql$~i', list_files($stage, 8)) as $file) {
    $dump = join_path(dirname($path), basename($file));
    if (is_present("$ledger->tree/$dump")) $dump = find_free_dump_name($ledger->tree, "$path.sql");
    rename("$stage/$file", "$ledger->tree/$dump");
    $ledger->derive($dump, [$path]);
    $dumps[] = $dump;
  }
  run(['rm', '-rf', $stage]);
  return $dumps;
}

/** The path, or `a 2.sql` where `a.sql` is taken. */
function find_free_dump_name(string $tree, string $path): string {
  $free = $path;
  for ($number = 2; is_present("$tree/$free"); $number += 1) $free = substr($path, 0, -4) . " $number.sql";
  return $free;
}

/** Extracts a dump that somebody chose by its path in the archive. Returns the choice as `list_dumps` knows it. */
function extract_chosen_dump(Ledger $ledger, string $chosen): string {
  if (!isset($ledger->files[$chosen]) || preg_match('~\.sql$~i', $chosen)) return $chosen;
  $isDump = !is_link("$ledger->tree/$chosen") && holds_dump($ledger->tree, $chosen);
  $dumps = $isDump ? extract_dump($ledger, $chosen) : [];
  if (count($dumps) > 1) refuse("$chosen holds several dumps. Pack the one that you want beside the site.");
  return $dumps[0] ?? $chosen;
}
