<?php
// Written by Nonet. Says what is in a dump of a database and what an import will do with it, without loading it.
declare(strict_types=1);
require_once __DIR__ . '/dump_contents.php';
require_once __DIR__ . '/dump_plan.php';
require_once __DIR__ . '/read_exact_dump.php';

/** Where WordPress and Magento keep the address of a site. */
const ADDRESS = '~[(,]\s*\'(?:home|siteurl|web/(?:un)?secure/base_url)\'\s*,\s*\'(https?:(?:[^\'\\\\]|\\\\.)+)\'~i';

/**
 * Reads a dump through.
 *
 * @return array{
 *   kind: 'mariadb'|'mysql'|'postgresql'|'sqlite'|'other',
 *   complete: bool,
 *   wholeness: value-of<Wholeness>,
 *   databases: array<string, array<string, int>>,
 *   prefix: ?string,
 *   addresses: list<string>,
 *   notes: list<string>,
 *   errors: array<string, string>,
 *   changes: array<string, list<string>>,
 *   copyBytes: array<string, int>,
 * } `complete` is false where something is known to be missing. `databases` has the number of rows of each table; one
 *   without a name is ''. `prefix` is that of WordPress's tables, and `addresses` are those of the site it was.
 *   `errors` of the exporting tool and the `changes` of an import are sentences, by database. `copyBytes` is the
 *   room for its tables that are written twice.
 */
function describe_dump(string $file): array {
  $contents = new DumpContents();
  $plan = new DumpPlan($contents);
  $addresses = [];
  $notes = [];
  $kind = null;
  $isOfNonet = is_exact_dump($file);
  try {
    if ($isOfNonet) $kind = 'mariadb';
    $wholeness = $isOfNonet
      ? read_nonet_dump($file, $contents, $addresses)
      : read_foreign_dump($file, $contents, $plan, $addresses);
  } catch (DumpError $error) {
    $wholeness = Wholeness::CutOff;
    $notes[] = $error->getMessage();
    $kinds = ['PostgreSQL' => 'postgresql', 'SQLite' => 'sqlite'];
    if ($error->product !== null) $kind = $kinds[$error->product] ?? 'other';
  }
  $prefixes = $contents->listPrefixes();
  if (count($prefixes) > 1) {
    $notes[] = 'It has the tables of several WordPress, with the prefixes ' . implode(', ', $prefixes) . '.';
  }
  $errors = [];
  $changes = [];
  $copyBytes = [];
  foreach (array_keys($contents->listDatabases()) as $name) {
    $errors[$name] = $contents->findError((string) $name);
    $changes[$name] = $isOfNonet ? [] : $plan->describe((string) $name);
    $copyBytes[$name] = $plan->measureCopies((string) $name);
  }
  return [
    'kind' => $kind ?? ($contents->isMariadb ? 'mariadb' : 'mysql'),
    'complete' => $wholeness !== Wholeness::CutOff,
    'wholeness' => $wholeness->value,
    'databases' => $contents->listDatabases(),
    'prefix' => count($prefixes) === 1 ? $prefixes[0] : null,
    'addresses' => array_keys($addresses),
    'notes' => $notes,
    'errors' => array_filter($errors),
    'changes' => $changes,
    'copyBytes' => $copyBytes,
  ];
}

/** @param array<string, true> $addresses */
function read_foreign_dump(string $file, DumpContents $contents, DumpPlan $plan, array &$addresses): Wholeness {
  if (filesize($file) === 0) throw new DumpError('It is empty. Export it again.');
  $dump = new SqlReader(fopen($file, 'r'));
  $hasStatement = false;
  foreach ($dump->readPieces() as $piece => $text) {
    $hasStatement = $hasStatement || $piece !== 'space';
    $contents->read($piece, $text, $dump);
    if ($piece === 'statement') $plan->readStatement($text);
    if ($piece === 'rows') $plan->readRows($text);
    if ($piece === 'rows') read_rows($text, $contents, $addresses);
  }
  // Of several databases, those without an error can still be chosen.
  $names = array_keys($contents->listDatabases());
  $error = count($names) > 1 ? null : $contents->findError((string) ($names[0] ?? ''));
  if ($error !== null) throw new DumpError($error);
  if (!$hasStatement) throw new DumpError('The dump ends too early: it has only comments. Export it again.');
  return $contents->checkEnd();
}

/**
 * Its last line shows that it is whole, and its checksums are compared when it is loaded.
 *
 * @param array<string, true> $addresses
 */
function read_nonet_dump(string $file, DumpContents $contents, array &$addresses): Wholeness {
  if (!measure_exact_dump($file)['isWhole']) throw new DumpError('The dump ends too early: its last lines are missing. Export it again.');
  $dump = new SqlReader(gzopen($file, 'r'));
  foreach ($dump->readPieces() as $piece => $text) {
    // Stored programs follow all tables, and may be written for modes of SQL in which quotes end elsewhere.
    if ($piece === 'delimiter') break;
    if ($piece !== 'space') $contents->read($piece, $text, $dump);
    if ($piece === 'rows') read_rows($text, $contents, $addresses);
  }
  return Wholeness::Shown;
}

/**
 * Counts rows, and collects the site's addresses among them.
 *
 * @param array<string, true> $addresses
 */
function read_rows(string $rows, DumpContents $contents, array &$addresses): void {
  if (!isset($contents->databases[$contents->database][$contents->table])) return;
  $contents->databases[$contents->database][$contents->table] += preg_match_all('~' . ROW . '~s', $rows);
  if (!preg_match('~(?:options|core_config_data)$~', $contents->table)) return;
  preg_match_all(ADDRESS, $rows, $found);
  foreach ($found[1] as $address) $addresses[rtrim(stripslashes($address), '/')] = true;
}

/**
 * Says why a database of a dump is refused, or else what the plan has to say about it.
 *
 * @param array<string, mixed> $about what `describe_dump` returned
 * @return array{refusal: ?string, notes: list<string>}
 */
function judge_dump(string $path, string $name, array $about): array {
  $reasons = $about['complete'] ? (array) ($about['errors'][$name] ?? null) : $about['notes'];
  if ($reasons !== []) return ['refusal' => implode(' ', ["$path is not whole.", ...$reasons]), 'notes' => []];
  $notes = $about['notes'];
  if ($about['wholeness'] === Wholeness::NotProvable->value) {
    $rows = $about['databases'][$name];
    $last = array_key_last($rows);
    $notes[] = "Nothing shows that $path is whole, because it has no end mark. Compare with the old host: it has "
      . count_things(count($rows), 'table') . ", the last of which is $last with "
      . count_things($rows[$last], 'row') . '.';
  }
  return ['refusal' => null, 'notes' => [...$notes, ...$about['changes'][$name] ?? []]];
}
