<?php
// Written by Nonet. The ledger of an archive: each of its files and links, and where it is now or why it is gone.
// Unpacked files are moved and deleted only through it, so that none can disappear without a reason.
declare(strict_types=1);
require_once __DIR__ . '/run_program.php';
require_once __DIR__ . '/tree_paths.php';

const SAME_NAME = 'is replaced by a later file of the same name';
const DEVICE_OR_PIPE = 'is a device or a pipe of the old machine';
const NAME_OF_FOLDER = 'has the same name as a folder';

/** A file, link or device in an archive. Folders are not counted. */
final class LedgerEntry {
  /**
   * @param string $name its path in the archive; in an inner archive, after the name of that: `files.zip/2026/a.jpg`
   * @param int $bytes its size as the archive lists it; 0 for links and devices
   * @param ?string $why why it is not among the unpacked files, as words that follow its name
   */
  public function __construct(public string $name, public readonly int $bytes, public ?string $why = null) {}
}

final class Ledger {
  /** @var array<string, ?LedgerEntry> unpacked files by their paths in the tree; null for a link that Nonet added */
  public array $files = [];
  /** @var list<LedgerEntry> */
  public array $removed = [];
  /** @var array<string, string> inner archives by name, with the folder of their entries, which count in their place */
  public array $opened = [];
  /** @var array<string, list<LedgerEntry>> dumps that were decompressed or joined, with the entries they are made of */
  public array $derived = [];
  /** @var array<string, true> dumps that are parts of a joined one */
  public array $parts = [];

  public function __construct(public readonly string $tree) {}

  /**
   * Records what was unpacked into an empty folder of the tree.
   * @param list<LedgerEntry> $entries in the order of the archive, named by their paths in that folder
   * @param string $archive the name of the inner archive that held them, or '' for the outer one
   */
  public function record(array $entries, string $folder, string $archive): void {
    clearstatcache(true);
    foreach ($entries as $entry) {
      // tar writes through a link to a folder.
      $parent = resolve_path($this->tree, join_path($folder, dirname($entry->name))) ?? $folder;
      $path = join_path($parent, basename($entry->name));
      if ($archive !== '') $entry->name = "$archive/$entry->name";
      if ($entry->why === null && is_folder("$this->tree/$path")) $entry->why = NAME_OF_FOLDER;
      if ($entry->why !== null) {
        $this->removed[] = $entry;
        continue;
      }
      $this->strike($path, SAME_NAME);
      $this->files[$path] = $entry;
    }
  }

  /** Deletes a file, or a folder with all that it holds. */
  public function leaveOut(string $path, string $why): void {
    if (!is_folder("$this->tree/$path")) {
      unlink("$this->tree/$path");
      $this->strike($path, $why);
      return;
    }
    foreach (list_names("$this->tree/$path") as $name) $this->leaveOut("$path/$name", $why);
    rmdir("$this->tree/$path");
  }

  /** Moves a file or a folder. Folders are merged; a file that is in the way is left out. Links are not followed. */
  public function move(string $from, string $to): void {
    $source = "$this->tree/$from";
    $target = "$this->tree/$to";
    if (is_folder($target)) {
      if (!is_folder($source)) {
        $this->leaveOut($from, NAME_OF_FOLDER);
        return;
      }
      foreach (list_names($source) as $name) $this->move("$from/$name", join_path($to, $name));
      rmdir($source);
      return;
    }
    if (is_present($target)) $this->leaveOut($to, is_folder($source) ? NAME_OF_FOLDER : SAME_NAME);
    rename($source, $target) || refuse("$to cannot be written: its name is too long, or there is no room for it.");
    foreach (list_below($this->tree, $to) as $path => $isFolder) {
      $before = $from . substr($path, strlen($to));
      if ($isFolder || !array_key_exists($before, $this->files)) continue;
      $this->files[$path] = $this->files[$before];
      unset($this->files[$before]);
    }
  }

  /** Deletes an inner archive whose entries were recorded, and go into this folder. */
  public function dissolve(string $path, string $folder): void {
    $this->opened[$this->files[$path]->name] = $folder;
    unset($this->files[$path]);
    unlink("$this->tree/$path");
  }

  /**
   * Records that a dump was written from other files, which stay as they are.
   * @param list<string> $sources
   */
  public function derive(string $path, array $sources): void {
    $this->derived[$path] = array_merge(...array_map($this->listSources(...), $sources));
  }

  /** @return list<LedgerEntry> the entries whose contents are in a file of the tree */
  public function listSources(string $path): array {
    return $this->derived[$path] ?? array_filter([$this->files[$path] ?? null]);
  }

  /** Stops unless the tree holds exactly the files that are recorded. */
  public function check(): void {
    $missing = $this->files + $this->derived;
    foreach (list_below($this->tree, '.') as $path => $isFolder) {
      if ($isFolder) continue;
      if (!array_key_exists($path, $missing)) refuse_mismatch("$path was unpacked, but the archive does not list it");
      unset($missing[$path]);
    }
    foreach (array_keys($missing) as $path) refuse_mismatch("The archive lists $path, but it was not unpacked");
  }

  private function strike(string $path, string $why): void {
    $entry = $this->files[$path] ?? null;
    unset($this->files[$path]);
    if ($entry === null) return;
    $entry->why = $why;
    $this->removed[] = $entry;
  }
}

function refuse_mismatch(string $what): never {
  refuse("$what. The import stopped, so that no file is lost unnoticed. Run the command again; "
    . 'if it stops here again, create a new zip or tar.gz archive of the site.');
}
