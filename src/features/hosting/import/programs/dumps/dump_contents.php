<?php
// Written by Nonet. Knows what a dump has brought so far, while its pieces are read: databases, tables, and whether its end is missing.
require_once __DIR__ . '/sql_reader.php';
require_once __DIR__ . '/dump_end.php';

/** What another dump begins with, where several follow each other in one file. */
const NEXT_DUMP = '~^(?:' . JOINED . '|-- (?:(?:MySQL|MariaDB) dump \d|phpMyAdmin SQL Dump|Adminer \d))~m';
/** Of the server, not of a site. */
const OWN_DATABASES = ['mysql', 'sys', 'information_schema', 'performance_schema', 'phpmyadmin'];

const TITLE = '~^(?:--|\#) (?:(?<word>[^`\n]+?)\s*(?::|：)[^`\w\n]*`(?<name>[^`\n]+)`\s*$|.*\bDatabase: (?<exact>[^`\s]+))~m';

final class DumpContents {
  /** Tables that were created, with the number of their rows, by database. One without a name is ''. */
  public array $databases = [];
  /** @var array<string, true> databases for which it has rows, as keys */
  public array $filled = [];
  /** Names of databases that stand anywhere in it, as keys. */
  public array $names = [];
  /** Where the current statement belongs. */
  public string $database = '';
  public string $table = '';
  private string $head = '';
  /** What the names of WordPress's tables begin with. */
  private array $prefixes = [];
  private ?string $word = null;
  public bool $isMariadb = false;
  /** @var array<string, string> the first error that the exporting tool wrote about each database, as a refusal */
  public array $errors = [];
  /** @var array<string, list<string>> views that the exporting tool skipped, by database */
  public array $brokenViews = [];
  /** The end of the current file, and whether all before it showed theirs. */
  private DumpEnd $end;
  private bool $areEndsShown = true;
  /** The name of that file, where the dump came in several. */
  private ?string $file = null;

  public function __construct() {
    $this->end = new DumpEnd();
  }

  /** Reads the piece that a reader has just yielded. Throws where an earlier file of the dump is cut off. */
  public function read(string $piece, string $text, SqlReader $dump): void {
    if ($piece === 'head') $this->readHead($text);
    elseif ($piece === 'statement') $this->readStatement($text);
    elseif ($piece === 'space' && strpbrk($text, '-#*') !== false) $this->readComments($text, ...$dump->locate());
  }

  private function readComments(string $comments, ?string $file, int $line): void {
    $next = preg_match(NEXT_DUMP, $comments, $found, PREG_OFFSET_CAPTURE) ? $found[0][1] : 0;
    if ($next > 0) $this->end->readComments(substr($comments, 0, $next));
    if ($found !== []) $this->beginFile($file);
    // The line that Nonet put before a file says nothing about the tool that wrote it.
    $own = preg_replace('~^' . JOINED . '.*~', '', substr($comments, $next));
    if (trim($own) !== '') $this->end->readComments($own);
    // Before the next title: an error stands where the rows of the last table would.
    foreach (find_export_errors($comments) as $error) {
      $place = describe_line($file, $line + $error['lines']);
      $this->errors[$error['database'] ?? $this->database] ??= describe_export_error($place, $error['text']);
    }
    preg_match_all(BROKEN_VIEW, $comments, $found);
    foreach ($found[1] as $view) $this->brokenViews[$this->database][] = unquote_name($view);
    // Most programs name it in a comment only: phpMyAdmin in the language of its user, where the first such line tells the word.
    if (preg_match_all(TITLE, $comments, $found, PREG_SET_ORDER)) {
      foreach ($found as $one) if (isset($one['exact']) || ($this->word ??= $one['word']) === $one['word']) $this->enter($one['exact'] ?? $one['name']);
    }
    if (stripos($comments, 'mariadb') !== false) $this->isMariadb = true;
  }

  private function beginFile(?string $file): void {
    if ($this->end->hasContent() || $file !== $this->file) {
      $isShown = $this->checkEnd() === Wholeness::Shown;
      if ($this->end->hasContent()) $this->areEndsShown = $isShown;
      $this->end = new DumpEnd();
    }
    $this->file = $file;
  }

  /** The head of a statement with rows. */
  private function readHead(string $text): void {
    $this->end->readContent();
    // Many dumps have one for each row.
    if ($text === $this->head || !preg_match(INSERT, $text, $found)) return;
    [$this->head, $this->table] = [$text, unquote_name($found['table'])];
    if ($found['database'] !== '') $this->enter($found['database']);
    $this->filled[$this->database] = true;
  }

  private function readStatement(string $text): void {
    $this->head = '';
    $start = substr($text, 0, 2000);
    $this->end->readStatement($start);
    if (preg_match(CREATE, $start, $found)) {
      if ($found['database'] !== '') $this->enter($found['database']);
      $this->table = unquote_name($found['table']);
      $this->databases[$this->database][$this->table] = 0;
      if (preg_match('~^(.*)options$~s', $this->table, $found) && stripos($text, 'option_name') !== false) $this->prefixes[] = $found[1];
    } elseif (preg_match('~' . RUN . 'use\s+(' . NAME . ')~i', $start, $found)) {
      $this->enter($found[1]);
    } elseif (preg_match('~' . RUN . 'drop\s+(?:table|view)\s+(?:if\s+exists\s+)?(.*)~is', $text, $found)) {
      preg_match_all('~' . TABLE . '~', $found[1], $dropped);
      foreach ($dropped['table'] as $name) unset($this->databases[$this->database][unquote_name($name)]);
    }
    if (preg_match('~\bset\s+names\s+[\'"]?(sjis|cp932|big5|gbk|gb18030)\b~i', $start, $found)) {
      throw new DumpError("The dump is written in $found[1], in which parts of letters look like signs of SQL. Export it again in UTF-8.");
    }
  }

  /** Whether what was read so far is shown to be whole. Throws where it is cut off. */
  public function checkEnd(): Wholeness {
    $wholeness = $this->end->judge();
    if ($wholeness !== Wholeness::CutOff) return $this->areEndsShown ? $wholeness : Wholeness::NotProvable;
    $last = $this->table === '' ? '' : " Its last table is $this->table.";
    throw new DumpError(
      ($this->file ?? 'The dump') . " ends too early: its last lines are missing, with {$this->end->findMissing()}."
        . "$last Export it again, compressed or in parts.",
    );
  }

  /** The error of the exporting tool that takes something from a database. Those about others of the dump do not. */
  public function findError(string $database): ?string {
    foreach ($this->errors as $name => $error) {
      $name = (string) $name;
      $isOfOther = $this->isOwn($name) || ($database !== '' && $name !== $database && isset($this->names[$name]));
      if (!$isOfOther) return $error;
    }
    return null;
  }

  public function isOwn(string $database): bool {
    return in_array(strtolower($database), OWN_DATABASES, true);
  }

  /** Databases with tables that a site may have. */
  public function listDatabases(): array {
    return array_filter($this->databases, fn($tables, $name) => $tables !== [] && !$this->isOwn((string) $name), ARRAY_FILTER_USE_BOTH);
  }

  /** Further sites of a network have no users of their own. */
  public function listPrefixes(): array {
    $tables = array_merge([], ...array_values($this->databases));
    $whole = array_filter($this->prefixes, fn($prefix) => isset($tables["{$prefix}users"]));
    return array_values(array_unique($whole === [] ? $this->prefixes : $whole));
  }

  private function enter(string $name): void {
    $this->database = unquote_name($name);
    $this->names[$this->database] = true;
  }
}
