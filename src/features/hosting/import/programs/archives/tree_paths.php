<?php
// Written by Nonet. Paths in a tree of unpacked files. They are relative to its top, which is `.`.
declare(strict_types=1);

function join_path(string $folder, string $name): string {
  if ($name === '.') return $folder;
  return $folder === '.' ? $name : "$folder/$name";
}

/** The rest of a path after a folder: `.` for the folder itself, and null for a path outside of it. */
function strip_folder(string $folder, string $path): ?string {
  if ($folder === '.') return $path;
  if ($path === $folder) return '.';
  return str_starts_with($path, "$folder/") ? substr($path, strlen($folder) + 1) : null;
}

/** A path without `.`, `..` and empty parts; null if it leads out of the tree. Does not look at the disk. */
function normalize_path(string $path): ?string {
  $parts = [];
  foreach (explode('/', $path) as $part) {
    if ($part === '..' && array_pop($parts) === null) return null;
    if (!in_array($part, ['', '.', '..'], true)) $parts[] = $part;
  }
  return $parts === [] ? '.' : implode('/', $parts);
}

/** Where a path leads when links are followed; null if that is missing or outside of the tree. */
function resolve_path(string $tree, string $path): ?string {
  $real = realpath("$tree/$path");
  return $real === false ? null : strip_folder(realpath($tree), $real);
}

/** @return list<string> the folders above a path, the nearest first */
function list_parents(string $path): array {
  $parents = [];
  while ($path !== '.') $parents[] = $path = dirname($path);
  return $parents;
}

/** Whether a file is a folder itself, and not a link to one. */
function is_folder(string $file): bool {
  return !is_link($file) && is_dir($file);
}

/** Whether a name is taken, be it by a link that leads nowhere. */
function is_present(string $file): bool {
  return is_link($file) || file_exists($file);
}

/** @return list<string> */
function list_names(string $folder): array {
  return array_values(array_diff(scandir($folder), ['.', '..']));
}

/** @return Generator<string, bool> a path and all below it, each with whether it is a folder; folders come first */
function list_below(string $tree, string $path): Generator {
  $isFolder = is_folder("$tree/$path");
  yield $path => $isFolder;
  foreach ($isFolder ? list_names("$tree/$path") : [] as $name) yield from list_below($tree, join_path($path, $name));
}
