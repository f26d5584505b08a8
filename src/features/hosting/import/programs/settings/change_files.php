<?php
// Written by Nonet. Changes files of a site so that nothing of them is lost, and remembers which ones for the result.
declare(strict_types=1);

/** Visitors get neither hidden folders nor files that end in .orig. */
const ORIGINALS = '.nonet-originals';

final class FileChanges {
  /** Results are cut off at 3000 bytes. */
  private const MAX_NAMES = 12;
  /** @var list<string> */
  private array $rewritten = [];
  /** @var list<string> */
  private array $created = [];
  /** @var array<string, string> the new path of each file */
  public array $set_aside = [];

  public function __construct(private readonly string $site) {}

  /** Creates a file, or replaces it after its original was saved. Like all methods, it takes a whole path. */
  public function write(string $file, string $text): void {
    $path = $this->to_path($file);
    $before = is_file($file) ? file_get_contents($file) : null;
    if ($before === $text) return;
    if ($before === null) {
      $this->created[] = $path;
    } elseif (!in_array($path, [...$this->rewritten, ...$this->created], true)) {
      $original = "$this->site/" . ORIGINALS . "/$path.orig";
      // An earlier import or restore may have left one.
      for ($number = 2; file_exists($original); $number += 1) {
        $original = "$this->site/" . ORIGINALS . "/$path.$number.orig";
      }
      if (!is_dir(dirname($original))) mkdir(dirname($original), 0750, true);
      self::save($original, $before);
      $this->rewritten[] = $path;
    }
    self::save($file, $text);
  }

  /**
   * Does nothing if there is no such file.
   * @param callable(string): ?string $change returns `null` where a regular expression has failed
   */
  public function rewrite(string $file, callable $change): void {
    $text = is_file($file) ? $change((string) file_get_contents($file)) : null;
    if ($text !== null) $this->write($file, $text);
  }

  /** Renames a file so that the site does not load it. */
  public function set_aside(string $file): void {
    $target = "$file.old";
    while (file_exists($target) || is_link($target)) $target .= '.old';
    if (rename($file, $target)) $this->set_aside[$this->to_path($file)] = $this->to_path($target);
  }

  /** @return list<string> paths below the folder of the site */
  public function list_rewritten(): array {
    return $this->rewritten;
  }

  public function has_changed_settings(): bool {
    return $this->rewritten !== [] || $this->created !== [];
  }

  /** @return list<string> sentences for the card */
  public function describe(): array {
    $sentences = [];
    if ($this->rewritten !== []) {
      $names = self::join_names($this->rewritten);
      $sentences[] = "Rewritten for this cluster: $names. The originals are in the site's folder " . ORIGINALS . '.';
    }
    if ($this->created !== []) $sentences[] = 'Added: ' . self::join_names($this->created) . '.';
    $moves = [];
    foreach ($this->set_aside as $path => $target) $moves[] = "$path (now " . basename($target) . ')';
    if ($moves !== []) {
      $sentences[] = 'Set aside, because they need programs of the old host: ' . implode(', ', $moves) . '.';
    }
    return $sentences;
  }

  private function to_path(string $file): string {
    return substr($file, strlen($this->site) + 1);
  }

  /** Settings are often read-only, and hold secrets that are not for other users. */
  private static function save(string $file, string $text): void {
    $file = realpath($file) ?: $file;
    $mode = (is_file($file) ? fileperms($file) & 0110 : 0) | 0640;
    // The files of an import are hard links to those of the unpacked archive, which must stay as it is.
    if (is_file($file) && stat($file)['nlink'] > 1) unlink($file);
    if (is_file($file)) chmod($file, $mode);
    if (file_put_contents($file, $text) !== strlen($text)) throw new RuntimeException("Could not write $file.");
    chmod($file, $mode);
  }

  /** @param list<string> $paths */
  private static function join_names(array $paths): string {
    sort($paths);
    $more = count($paths) - self::MAX_NAMES;
    return implode(', ', array_slice($paths, 0, self::MAX_NAMES)) . ($more > 0 ? " and $more more" : '');
  }
}
