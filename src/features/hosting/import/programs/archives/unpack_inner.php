<?php
// Written by Nonet. Opens the archives in an archive that hold a site, its uploads or its database.
// Among the files of a site, an archive is a download and stays as it is.
declare(strict_types=1);
require_once __DIR__ . '/ledger.php';
require_once __DIR__ . '/find_sites.php';

/** Folders of an account in which neither a site nor its database is looked for. */
const MAIL_AND_LOGS = '~(?:^|/)(?:mail|Maildir|email|imap|dns|logs)/~i';
/** Names that tell an archive from documents and programs, many of which are zip files, too. */
const PACKED_FILES = '~(?:\.(?:zip|jpa|wpress|tar|tgz|tbz2?|txz|tzst|tar\.\w+)|_dir)$~i';
/** Paths in an archive of uploads: as people pack them, as Pantheon does, or WordPress's folders of months. */
const UPLOADED_FILE = '~^(?:(?:wp-content/)?uploads|files_(?:live|test|dev)|(?:19|20)\d\d/\d\d)/~';

/** Returns whether it opened any. */
function open_inner_archives(Ledger $ledger): bool {
  $sites = find_sites($ledger->tree);
  $hasOpened = false;
  foreach (list_files($ledger->tree, 8) as $path) {
    if (!isset($ledger->files[$path]) || find_owner($path, $sites) !== null) continue;
    $folder = choose_inner_folder($ledger->tree, $path, $sites !== []);
    if ($folder !== null && open_inner_archive($ledger, $path, $folder)) $hasOpened = true;
  }
  return $hasOpened;
}

/** The folder for the entries of a file; null if it is no archive, or one that the site does not need. */
function choose_inner_folder(string $tree, string $path, bool $hasSite): ?string {
  $isNamedDump = preg_match(PACKED_DUMP, $path) === 1;
  if (!$isNamedDump && preg_match(MAIL_AND_LOGS, $path)) return null;
  $kind = read_inner_kind("$tree/$path");
  if (in_array($kind, ['dump', 'other'], true)) return null;
  $names = peek_at_names("$tree/$path");
  $isTaken = fn(string $name): bool => is_present("$tree/" . dirname($path) . "/$name");
  if ($isNamedDump && array_filter($names, $isTaken) === []) return dirname($path);
  $isWanted = match (true) {
    $isNamedDump, has_only_dumps($names) => true,
    // Panels pack each domain by itself, and plugins each part of a WordPress.
    !$hasSite => $kind === 'tar' || preg_match(PACKED_FILES, $path) === 1,
    // Anything else beside a site may be an old backup, large or damaged.
    default => str_starts_with(basename($path), 'uploads.') || has_only_uploads($names),
  };
  if (!$isWanted) return null;
  $folder = normalize_path(place_part($path));
  return is_present("$tree/$folder") && !is_folder("$tree/$folder") ? "$path.unpacked" : $folder;
}

/** Returns whether the file was an archive. */
function open_inner_archive(Ledger $ledger, string $path, string $folder): bool {
  // Unpacked by itself first: so it overwrites nothing, and writes through no link of another archive.
  $stage = '.unpacking-' . bin2hex(random_bytes(8));
  $staged = join_path($stage, $folder);
  mkdir("$ledger->tree/$staged", 0755, true);
  $entries = unpack_one("$ledger->tree/$path", "$ledger->tree/$staged", basename($path));
  if ($entries === null) {
    $ledger->leaveOut($stage, 'could not be unpacked');
    return false;
  }
  $ledger->record($entries, $staged, $ledger->files[$path]->name);
  $ledger->dissolve($path, $folder);
  // WPvivid names that folder, too.
  if (basename($folder) === 'wp-content' && is_folder("$ledger->tree/$staged/wp-content")) {
    $ledger->move("$staged/wp-content", $staged);
  }
  $ledger->move($stage, '.');
  return true;
}

/** @return list<string> paths of the files in a zip, or of the first ones in a tar; none for anything else */
function peek_at_names(string $file): array {
  $names = [];
  $zip = new ZipArchive();
  if (kind_of(read_start($file)) === 'zip') {
    if ($zip->open($file, ZipArchive::RDONLY) === true) $names = read_names($zip);
  } elseif (read_inner_kind($file) === 'tar') {
    // The last line is empty or cut.
    $names = array_slice(explode("\n", read_output(['tar', '-tf', $file], 1 << 16)->current() ?? ''), 0, -1);
  }
  $paths = preg_replace('~^(?:\.?/)+~', '', str_replace('\\', '/', $names));
  return array_values(preg_grep('~^$|/$|(?:^|/)(?:__MACOSX/|\._|\.DS_Store$)~', $paths, PREG_GREP_INVERT));
}

/** @param list<string> $names */
function has_only_dumps(array $names): bool {
  return $names !== [] && preg_grep('~\.sql$~i', $names, PREG_GREP_INVERT) === [];
}

/** @param list<string> $names */
function has_only_uploads(array $names): bool {
  return $names !== [] && preg_grep(UPLOADED_FILE, $names, PREG_GREP_INVERT) === [];
}

/** Where an archive in an archive belongs: UpdraftPlus and WPvivid pack each part of a WordPress by itself. */
function place_part(string $path): string {
  $folder = dirname($path);
  $content = '-(?:plugins|themes|uploads|others|mu-plugins)\d*|_backup_(?:plugin|themes|uploads|content)';
  if (preg_match('~_backup_all(?:\.part\d+)?\.zip$~', $path)) return $folder;
  if (preg_match('~(?:-wpcore\d*|_backup_core)(?:\.part\d+)?\.zip$~', $path)) return "$folder/wordpress";
  if (preg_match("~(?:$content)(?:\\.part\\d+)?\\.zip$~", $path)) return "$folder/wordpress/wp-content";
  return preg_replace('~(?<=[^/.])(?:_dir|(?:\.tar)?\.[a-z0-9]+)$~i', '', $path);
}

/** UpdraftPlus keeps several backups in one folder: of each part, the newest counts. Those in a site are its files. */
function leave_older_backups(Ledger $ledger): void {
  $name = '~^(.*backup_)(\d{4}-\d\d-\d\d-\d{4})(_.*_)([0-9a-f]{12})(-[a-z-]+)\d*\.(?:zip|gz|gz\.crypt)$~';
  $paths = preg_grep($name, list_files($ledger->tree, 8));
  $sites = $paths === [] ? [] : find_sites($ledger->tree);
  $parts = [];
  foreach ($paths as $path) {
    preg_match($name, $path, $found);
    if (!is_content($path, $sites)) $parts["$found[1]$found[3]$found[5]"]["$found[2]$found[4]"][] = $path;
  }
  foreach ($parts as $backups) {
    ksort($backups);
    array_pop($backups);
    foreach (array_merge(...array_values($backups)) as $path) $ledger->leaveOut($path, 'is of an older backup');
  }
}
