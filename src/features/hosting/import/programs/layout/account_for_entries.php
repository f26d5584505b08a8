<?php
// Written by Nonet. Gives each entry of an archive its one fate, and sums the fates up for the plan.
declare(strict_types=1);
require_once __DIR__ . '/layout.php';

/** So many groups of what is left out are named. The smaller ones are summed up by reason. */
const NAMED_GROUPS = 6;

/** What becomes of an entry: it is `placed`, loaded as the `database`, or `leftOut`. */
final class Fate {
  public function __construct(
    public readonly string $name,
    public readonly int $bytes,
    public readonly string $fate,
    /** Its path in the new site, if it is placed. */
    public readonly ?string $place = null,
    /** Why it is left out, as words that follow its name. */
    public readonly ?string $why = null,
  ) {}
}

/**
 * @param ?Layout $layout null if the archive has no site
 * @param list<LedgerEntry> $loaded
 * @param list<array{path: string, why: string}> $unusedDumps
 * @param ?array<string, string> $shared of a site with a repository, what `locate_shared_folders` returns
 * @return list<Fate>
 */
function decide_fates(Ledger $ledger, ?Layout $layout, array $loaded, array $unusedDumps, ?array $shared): array {
  $isLoaded = array_flip(array_map(spl_object_id(...), $loaded));
  $dumpReasons = [];
  foreach ($unusedDumps as ['path' => $path, 'why' => $why]) {
    $file = is_file("$ledger->tree/$path") ? $path : preg_replace('~#[^#]*$~', '', $path);
    foreach ($ledger->listSources($file) as $entry) $dumpReasons[spl_object_id($entry)] = $why;
  }
  $places = [];
  foreach ($layout?->resolved ?? [] as $source => $place) if ($layout->has($place)) $places[$source][] = $place;
  foreach ($layout?->files ?? [] as $place => $source) $places[$source][] = (string) $place;
  $fates = [];
  foreach ($ledger->removed as $entry) $fates[] = new Fate($entry->name, $entry->bytes, 'leftOut', why: $entry->why);
  foreach (array_filter($ledger->files) as $source => $entry) {
    $own = $places[$source] ?? [];
    $place = $shared === null ? $own[0] ?? null : find_shared_place($own, $shared);
    if (isset($isLoaded[spl_object_id($entry)])) {
      $fates[] = new Fate($entry->name, $entry->bytes, 'database');
    } elseif ($place !== null) {
      $fates[] = new Fate($entry->name, $entry->bytes, 'placed', $place);
    } else {
      $why = $own === [] ? null : 'is in no shared folder, and the code comes from the repository';
      $why ??= $layout?->reasons[$source] ?? $dumpReasons[spl_object_id($entry)] ?? null;
      $why ??= $layout === null ? 'belongs to no site and is no dump' : 'lies outside the folder of the site';
      $fates[] = new Fate($entry->name, $entry->bytes, 'leftOut', why: $why);
    }
  }
  return $fates;
}

/**
 * @param list<string> $folders those that the releases of a site share
 * @return array<string, string> for each, the place of its files: another one where the folder is a link
 */
function locate_shared_folders(?Layout $layout, array $folders): array {
  $located = [];
  foreach ($layout === null ? [] : $folders as $folder) {
    $place = '.';
    foreach (explode('/', normalize_path($folder) ?? '.') as $name) {
      $place = join_path($place, $name);
      $target = isset($layout->files[$place]) ? resolve_path($layout->ledger->tree, $layout->files[$place]) : null;
      $place = ($target === null ? null : $layout->locate($target)) ?? $place;
    }
    if (!isset($layout->files[$place])) $located[$folder] = $place;
  }
  return $located;
}

/**
 * @param list<string> $places
 * @param array<string, string> $shared
 */
function find_shared_place(array $places, array $shared): ?string {
  foreach ($places as $place) {
    foreach ($shared as $folder => $located) {
      $rest = strip_folder($located, $place);
      if ($rest !== null) return normalize_path("$folder/$rest");
    }
  }
  return null;
}

/**
 * `files` and `bytes` of `total`, `placed`, `database` and `leftOut`, and the `groups` of what is left out.
 * @param list<Fate> $fates
 * @return array<string, array>
 */
function sum_up_fates(array $fates): array {
  $sums = array_fill_keys(['total', 'placed', 'database', 'leftOut'], ['files' => 0, 'bytes' => 0]);
  foreach ($fates as $fate) {
    foreach (['total', $fate->fate] as $key) {
      $sums[$key]['files'] += 1;
      $sums[$key]['bytes'] += $fate->bytes;
    }
  }
  return $sums + ['groups' => group_left_out($fates)];
}

/**
 * Groups by reason and by the highest folder of which everything is left out, the largest first.
 * `path` is that folder if `isFolder`, else the largest of the files.
 * @param list<Fate> $fates
 * @return list<array{path: string, isFolder: bool, files: int, bytes: int, why: string}>
 */
function group_left_out(array $fates): array {
  $isMixed = ['.' => true];
  foreach ($fates as $fate) {
    if ($fate->why === null && !isset($isMixed[dirname($fate->name)])) {
      foreach (list_parents($fate->name) as $folder) $isMixed[$folder] = true;
    }
  }
  $filesBelow = [];
  $members = [];
  foreach ($fates as $fate) {
    if ($fate->why === null) continue;
    $whole = array_filter(list_parents($fate->name), fn(string $folder): bool => !isset($isMixed[$folder]));
    $folder = $whole === [] ? null : end($whole);
    if ($folder !== null) $filesBelow[$folder] = ($filesBelow[$folder] ?? 0) + 1;
    $members["$fate->why\0$folder\0" . ($folder === null ? dirname($fate->name) : '')][] = $fate;
  }
  $groups = [];
  foreach ($members as $key => $group) {
    $folder = explode("\0", $key)[1];
    // A folder is named after the reason of most of its files: a few .DS_Store shall not split it.
    $isFolder = $folder !== '' && count($group) > 1 && 2 * count($group) > $filesBelow[$folder];
    $groups[] = describe_group($group, $isFolder ? $folder : null) + ['members' => $group];
  }
  $bySize = fn(array $one, array $other): int => [$other['bytes'], $one['path']] <=> [$one['bytes'], $other['path']];
  usort($groups, $bySize);
  $smaller = [];
  foreach (count($groups) > NAMED_GROUPS + 1 ? array_splice($groups, NAMED_GROUPS) : [] as $group) {
    $smaller[$group['why']][] = $group['members'];
  }
  foreach ($smaller as $lists) $groups[] = describe_group(array_merge(...$lists), null);
  usort($groups, $bySize);
  return array_map(fn(array $group): array => array_diff_key($group, ['members' => true]), $groups);
}

/**
 * @param non-empty-list<Fate> $fates
 * @return array{path: string, isFolder: bool, files: int, bytes: int, why: string}
 */
function describe_group(array $fates, ?string $folder): array {
  $sizes = array_column($fates, 'bytes');
  return [
    'path' => $folder ?? $fates[array_search(max($sizes), $sizes, true)]->name,
    'isFolder' => $folder !== null,
    'files' => count($fates),
    'bytes' => array_sum($sizes),
    'why' => $fates[0]->why,
  ];
}
