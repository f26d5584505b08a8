<?php
// Written by Nonet. Unpacks what hosts, plugins and people make of a site, also archives in archives and compressed dumps.
require_once __DIR__ . '/ledger.php';
require_once __DIR__ . '/unpack_inner.php';
require_once __DIR__ . '/extract_dumps.php';
require_once __DIR__ . '/unpack_zip.php';
require_once __DIR__ . '/unpack_tar.php';
require_once __DIR__ . '/unpack_jpa.php';
require_once __DIR__ . '/unpack_wpress.php';
require_once __DIR__ . '/tidy_tree.php';
require_once __DIR__ . '/find_sites.php';
require_once __DIR__ . '/find_dumps.php';
require_once __DIR__ . '/join_dumps.php';

const COMPRESSIONS = ["\x1F\x8B" => 'gzip', 'BZh' => 'bzip2', "\xFD7zXZ" => 'xz', "\x28\xB5\x2F\xFD" => 'zstd'];
const ENCRYPTED = 'is encrypted. Decrypt it first: only who has the key or password can do that.';
/** Formats that are named, with what to bring instead. */
const FOREIGN_FORMATS = [
  "7z\xBC\xAF" => 'is an archive of 7-Zip. Pack it again as zip or tar.gz.',
  'Rar!' => 'is an archive of RAR. Pack it again as zip or tar.gz.',
  'JPS' => 'is encrypted. Choose JPA or ZIP in Akeeba Backup, and make the backup again.',
  '<A><V>' => 'is an archive of Duplicator in a form of its own. Choose ZipArchive in the settings of Duplicator, and build it again.',
  'PGDMP' => 'is a dump of PostgreSQL, and sites here have MariaDB.',
  'SQLite format 3' => 'is a database of SQLite, and sites here have MariaDB.',
  'Salted__' => ENCRYPTED,
  '-----BEGIN PGP' => ENCRYPTED,
  'age-encryption' => ENCRYPTED,
];
const ENCRYPTED_NAME = '~\.(?:gpg|pgp|asc|age|enc|aes|crypt)$~i';
/** The last part of an archive that Akeeba Backup divided has no beginning. */
const LATER_PART = '~\.(?:jpa|[jz]\d\d)$~i';
/** Of 7-Zip and `split`, whatever they divided. */
const NUMBERED_PART = '~\.(?:zip|7z|rar|tar|t?gz|xz|zst|wpress)\.(?:\d{3}|part\d+)$~i';

function read_start(string $file): string {
  return (string) file_get_contents($file, false, null, 0, 1 << 16);
}

/** What a file is by its first bytes, because names lie. */
function kind_of(string $start): string {
  foreach (COMPRESSIONS as $mark => $kind) if (str_starts_with($start, $mark)) return $kind;
  if (preg_match('~^PK(?:\x03\x04|\x05\x06|\x07\x08)~', $start)) return 'zip';
  if (str_starts_with($start, 'JPA')) return 'jpa';
  if (is_wpress($start)) return 'wpress';
  if (is_tar($start)) return 'tar';
  // Windows PowerShell saves what it redirects as UTF-16.
  if (preg_match('~^(?:\xFF\xFE|\xFE\xFF)~', $start)) return 'dump';
  // Texts in rows may hold zero bytes, but no program or picture begins without one.
  $is_sql = '~^[^\0]*?(?:^|[\r\n])(?:\xEF\xBB\xBF)?\s*(?:/\*M?!\d|-- .*dump|(?:create|insert|drop|alter|lock|use|grant)\s+[\w`]|set\s+[@\w]+\s*=|start\s+transaction)~i';
  return !str_contains($start, '<?php') && preg_match($is_sql, $start) ? 'dump' : 'other';
}

/** The first bytes of what is compressed. */
function read_compressed_start(string $program, string $file): string {
  foreach (read_output([$program, '-dc', $file], 1 << 16) as $part) return $part;
  return '';
}

/** What a file is, or what it holds if it is compressed. */
function read_inner_kind(string $file): string {
  $kind = kind_of(read_start($file));
  return in_array($kind, COMPRESSIONS, true) ? kind_of(read_compressed_start($kind, $file)) : $kind;
}

/** Unpacks an archive into an empty folder, with those in it, or puts a dump there; the file stays. */
function unpack_archive(string $file, string $folder, string $name): Ledger {
  @mkdir($folder, 0755, true);
  if (preg_match(NUMBERED_PART, $name)) refuse("$name is one part of several. Join them first, such as with 7-Zip, and bring the whole archive.");
  $ledger = new Ledger($folder);
  if (is_exact_dump($file) && @link($file, "$folder/" . name_dump($name))) {
    $ledger->record([new LedgerEntry(name_dump($name), filesize($file))], '.', '');
    return $ledger;
  }
  $entries = unpack_one($file, $folder, $name) ?? refuse("$name " . describe_foreign($file, $name));
  $ledger->record($entries, '.', '');
  $part = json_decode((string) @file_get_contents("$folder/wpvivid_package_info.json"), true)['file'] ?? '';
  if (preg_match('~\.part\d+\.zip$~', $part)) refuse("$name is one of several parts that WPvivid has made. Pack all of them into one zip, and bring that.");
  tidy_tree($ledger);
  leave_older_backups($ledger);
  for ($depth = 0; $depth < 3 && open_inner_archives($ledger); $depth += 1) tidy_tree($ledger);
  extract_dumps($ledger);
  join_dumps($ledger);
  $ledger->check();
  return $ledger;
}

/** Whether a file belongs to what visitors get, and lies where no tool leaves the dump of a site. */
function is_content(string $path, array $sites): bool {
  $owner = find_owner($path, $sites);
  return $owner !== null && !preg_match(DUMPS_IN_SITES, strip_folder($owner, $path));
}

/**
 * Unpacks a file into an empty folder. A dump is its own only entry.
 * @return ?list<LedgerEntry> null if it is nothing to unpack
 */
function unpack_one(string $file, string $folder, string $name): ?array {
  $kind = kind_of(read_start($file));
  $inner = read_inner_kind($file);
  if ($inner === 'other') return null;
  if ($inner === 'tar') return unpack_tar($file, $folder, $name);
  if ($kind === 'zip') return unpack_zip($file, $folder, $name);
  if ($kind === 'jpa') return unpack_jpa($file, $folder, $name);
  if ($kind === 'wpress') return unpack_wpress($file, $folder, $name);
  $dump = name_dump($name);
  if ($kind === 'dump') {
    if (!@link($file, "$folder/$dump") && !@copy($file, "$folder/$dump")) refuse("There is no room for $name.");
  } elseif ($inner === 'dump') {
    decompress($kind, $file, "$folder/$dump", $name);
  } else {
    // Packed twice.
    $unpacked = "$file." . bin2hex(random_bytes(4));
    decompress($kind, $file, $unpacked, $name);
    $entries = unpack_one($unpacked, $folder, preg_replace('~\.\w+$~', '', $name));
    unlink($unpacked);
    return $entries;
  }
  return [new LedgerEntry($dump, filesize($file))];
}

/** `web12.sql` for `web12.sql.gz`, `web12.mysql.gz` and `web12`. */
function name_dump(string $name): string {
  return preg_replace('~(?:\.(?:mysql|sql|gz|bz2|xz|zst|zip))+$~i', '', $name) . '.sql';
}

function decompress(string $program, string $file, string $to, string $name): void {
  $written = 0;
  $output = fopen($to, 'w');
  $parts = read_output([$program, '-dc', $file]);
  foreach ($parts as $part) {
    $written += strlen($part);
    if ($written % (64 << 20) < strlen($part)) demand_room(64 << 20, dirname($to), $name);
    if (@fwrite($output, $part) !== strlen($part)) refuse("There is no room to unpack $name.");
  }
  fclose($output);
  if ($parts->getReturn() !== 0) refuse("$name is damaged, or not all of it has arrived. Bring it again.");
}

/** Says what a file is that cannot be unpacked, and what to bring instead. */
function describe_foreign(string $file, string $name): string {
  $start = read_start($file);
  $kind = kind_of($start);
  // Of a short part, nothing can be decompressed.
  if ($start === '' || (in_array($kind, COMPRESSIONS, true) && read_compressed_start($kind, $file) === '')) return 'is damaged, or not all of it has arrived. Bring it again.';
  foreach (FOREIGN_FORMATS as $mark => $said) if (str_starts_with($start, $mark)) return $said;
  if (preg_match(ENCRYPTED_NAME, $name)) return ENCRYPTED;
  if (str_ends_with($name, '.wpstg')) return 'is of WP Staging, which has a format of its own: pack the files as zip, with an export of phpMyAdmin.';
  if (str_contains($start, '//wordpress.org/export/')) return 'has only the texts of a WordPress, without its settings and files. Import it in the WordPress here, under Tools, or bring a backup of the whole site.';
  if (preg_match(LATER_PART, $name)) return 'is one part of an archive in several, and its beginning is in another one. Make the backup again as one file.';
  return 'is neither an archive (zip, tar, gz, bz2, xz, zst) nor a dump of a database.';
}
