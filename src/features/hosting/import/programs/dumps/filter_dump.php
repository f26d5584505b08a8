<?php
// Written by Nonet. Makes the dump of another host one that a site may load here: php filter_dump.php [--database NAME] <DUMP >FILTERED
// What needs other rights or names another database is changed or left out; values are never touched, and each line keeps its
// number, so that an error names the line of the dump. Ends with 1 and the reason when the dump cannot be loaded as a whole.
require_once __DIR__ . '/dump_contents.php';
require_once __DIR__ . '/adapt_statement.php';

/** Longer statements are divided: no server takes them. */
const LONG = 8 << 20;

/** Encodings of tables in which old programs wrote their dumps, too, without a word about it. */
const OLD_ENCODING = '~\b(?:charset|character\s+set)\s*=?\s*[\'"]?(cp125\d|cp866|koi8[ru]|latin[257]|greek|hebrew|tis620|ujis|euckr|gb2312)\b~i';

final class DumpFilter {
  private DumpContents $contents;
  /** Whether the dump says how its texts are encoded, and how what was written last is. */
  private bool $isDeclared = false;
  private string $encoding = 'utf8mb4';
  private string $oldEncoding = 'latin1';
  /** The beginning of the current statement with rows, and how much of them it has. */
  private string $given = '';
  private string $head = '';
  private int $length = 0;
  /** @var array<string, string> character set and collation of each database that has no table yet */
  private array $defaults = [];

  public function __construct(private SqlReader $dump, private ?string $wanted) {
    $this->contents = new DumpContents();
  }

  public function run(): void {
    // Older dumps rely on a server that takes what does not fit, and tables in any order.
    echo "SET SQL_MODE = 'NO_AUTO_VALUE_ON_ZERO', FOREIGN_KEY_CHECKS = 0;", str_repeat("\n", $this->dump->line() - 1);
    foreach ($this->dump->readPieces() as $piece => $text) {
      $this->contents->read($piece, $text, $this->dump);
      $written = match ($piece) {
        // Errors name the file that a line is from.
        'space' => str_starts_with($text, JOINED) ? strtok($text, "\n") . "\n" : '',
        // The client takes the line end of Windows for a part of it.
        'delimiter' => "DELIMITER {$this->dump->delimiter}\n",
        'statement' => $this->filterStatement($text),
        'head' => $this->begin($text),
        'rows' => $this->filterRows($text),
        'tail' => $this->length === 0 ? '' : $text . $this->dump->delimiter,
      };
      echo $written;
      if ($written !== $text && ($piece !== 'rows' || $written === '')) echo str_repeat("\n", max(0, substr_count($text, "\n") - substr_count($written, "\n")));
    }
    // What nobody ends would be undone.
    echo "COMMIT{$this->dump->delimiter}\n";
    $this->check();
  }

  private function isWanted(): bool {
    return $this->wanted === null ? !$this->contents->isOwn($this->contents->database) : $this->contents->database === $this->wanted;
  }

  private function filterStatement(string $text): string {
    $isSetting = preg_match('~' . RUN . 'set\s~i', $text) === 1;
    if ($isSetting && preg_match('~\bset\s+(?:names|character\s+set)\b~i', $text)) $this->isDeclared = true;
    elseif ($isSetting && stripos($text, 'character_set_client') !== false) $this->encoding = 'unknown';
    $this->readDefaults($text);
    if (!$isSetting && !$this->isWanted()) return '';
    if (preg_match(CREATE, $text)) $this->oldEncoding = preg_match(OLD_ENCODING, $text, $found) ? $found[1] : 'latin1';
    $adapted = adapt_statement($text, $this->contents);
    if ($adapted === '') return '';
    return ($isSetting ? '' : $this->declare($text) . $this->applyDefaults($text)) . $adapted . $this->dump->delimiter;
  }

  /** CREATE DATABASE is left out, but tables that name no collation of their own have the one that it names. */
  private function readDefaults(string $text): void {
    $create = '~^create\s+(?:database|schema)\s+(?:/\*!\d+\s*)?(?:if\s+not\s+exists\s*)?(?:\*/\s*)?(' . NAME . ')~i';
    if (!preg_match($create, $text, $found)) return;
    preg_match_all('~\b(?:character\s+set|charset|collate)[\s=]+[\'"]?\w+[\'"]?~i', $text, $options);
    $this->defaults[unquote_name($found[1])] = preg_replace('~\s+~', ' ', adapt_collations(implode(' ', $options[0])));
  }

  private function applyDefaults(string $text): string {
    $options = $this->defaults[$this->contents->database] ?? '';
    if ($options === '' || !preg_match(CREATE, $text)) return '';
    unset($this->defaults[$this->contents->database]);
    return "ALTER DATABASE $options{$this->dump->delimiter}";
  }

  private function begin(string $head): string {
    if ($head !== $this->given) [$this->given, $this->head] = [$head, adapt_head($head)];
    $this->length = 0;
    return '';
  }

  private function filterRows(string $rows): string {
    if (!$this->isWanted()) return '';
    // Some plugins write an empty value so; to MariaDB it is the name of a column.
    if (str_contains($rows, '0x,') || str_contains($rows, '0x)')) $rows = replace_code('(?<=[,(\s])0x(?=[,)])', "''", $rows, QUOTED);
    $declared = $this->declare($rows);
    if ($this->length > 0 && $declared === '' && $this->length < LONG) {
      $this->length += strlen($rows);
      return $rows;
    }
    $ended = $this->length === 0 ? '' : $this->dump->delimiter;
    $this->length = strlen($rows);
    return $ended . $declared . $this->head . preg_replace('~^(\s*+),~', '$1', $rows, 1);
  }

  /** Without a word about it, texts are UTF-8 here, and what is none is as its table or as an older Windows, which is latin1 to MariaDB. */
  private function declare(string $text): string {
    if ($this->isDeclared) return '';
    $encoding = preg_match('//u', $text) ? 'utf8mb4' : $this->oldEncoding;
    if ($encoding === $this->encoding) return '';
    $this->encoding = $encoding;
    return "SET NAMES $encoding{$this->dump->delimiter}";
  }

  private function check(): void {
    $names = array_keys($this->contents->listDatabases());
    $all = implode(', ', $names);
    $error = $this->contents->findError($this->wanted ?? '');
    if ($error !== null) throw new DumpError($error);
    $this->contents->checkEnd();
    if ($names === []) throw new DumpError('The dump creates no tables. Export the structure of the database, and its data.');
    if ($this->wanted !== null && !in_array($this->wanted, $names)) throw new DumpError("The dump has no database $this->wanted with tables. It has: $all.");
    if ($this->wanted === null && count($names) > 1) throw new DumpError("The dump has several databases: $all. Export only the one of this site.");
  }
}

// Not a call of the system for each row.
ob_start(null, 1 << 16);
try {
  $wanted = getopt('', ['database:'])['database'] ?? null;
  (new DumpFilter(new SqlReader(fopen('php://stdin', 'r')), $wanted))->run();
} catch (DumpError $error) {
  fwrite(STDERR, $error->getMessage() . "\n");
  exit(1);
}
