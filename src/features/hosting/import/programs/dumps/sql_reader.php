<?php
// Written by Nonet. Reads the dump of a database as its client does: what stands in quotes or comments is never taken for a command.
require_once __DIR__ . '/export_errors.php';

/** Why a dump cannot be loaded, and what to do. `product` is the database it is of, where that is the reason. */
final class DumpError extends Exception {
  public function __construct(string $message, public readonly ?string $product = null) {
    parent::__construct($message);
  }
}

const NAME = '(?:`(?:[^`]|``)+`|"[^"]+"|[\w$\x80-\xFF]+)';
const TABLE = '(?:(?<database>' . NAME . ')\s*\.\s*)?(?<table>' . NAME . ')';
/** Before the name of a table. What MySQL runs in a comment begins with its version. */
const RUN = '^(?:/\*M?!\d*\s*)?';
const CREATE = '~' . RUN . 'create\s+(?:or\s+replace\s+)?table\s+(?:if\s+not\s+exists\s+)?' . TABLE . '~i';
const INSERT = '~^(?:insert|replace)\s+(?:(?:low_priority|high_priority|delayed|ignore|into)\s+)*' . TABLE . '~i';
const ALTER = '~' . RUN . 'alter\s+(?:(?:ignore|online)\s+)*table\s+(?:if\s+exists\s+)?' . TABLE . '~i';
/** The line before each file of a dump that came in several. */
const JOINED = '-- Nonet joined: ';

function unquote_name(string $name): string {
  return in_array($name[0] ?? '', ['`', '"'], true) ? str_replace('``', '`', substr($name, 1, -1)) : $name;
}

const QUOTED = '\'(?:[^\'\\\\]++|\\\\.)*+\'|"(?:[^"\\\\]++|\\\\.)*+"|`[^`]*+`';
/** Without those that begin with an exclamation mark: MySQL runs what they hold. */
const COMMENT = '\#[^\n]*+\n|--(?=\s)[^\n]*+\n|/\*(?!M?!)(?:[^*]++|\*(?!/))*+\*/';
/** What begins a comment, where it begins none. */
const SIGN = '-(?=[^-]|-\S)|/(?=[^*]|\*M?!)';
const ROW = '(?<row>\((?:[^()\'"`\#/-]++|' . QUOTED . '|' . SIGN . '|' . COMMENT . '|(?&row))*+\))';
const ROWS = '~\G(?:(?:\s++|,|' . COMMENT . ')*+' . ROW . ')++~s';
const HEAD = '~\G(?:insert|replace)\s(?:[^\'"`(;]|`[^`]*+`|"[^"]*+"|\((?:[^()`"]++|`[^`]*+`|"[^"]*+")*+\))*?\bvalues?\s*+(?=\()~i';
/** With MariaDB's first line, which is for its own client, and what the program that wrote the dump had to say, but not why it ended. */
const SPACE = '~\G(?:\s++|' . COMMENT . '|/\*M?!999999(?s:.*?)\*/|(?:mysqldump|mariadb-dump)\S*+ (?:\[?Warning|[^\n]*tablespaces)[^\n]*+\n)++~i';
const FIRST_WORD = '~^[ \t]*+(?:--|/\*|\#|\\\\|(?:alter|begin|call|copy|create|delete|delimiter|drop|go|grant|insert|lock|pragma|rem|replace|select'
  . '|set|start|truncate|update|use)\b)~im';

/** What mysqldump says when it fails. That it may not read tablespaces takes nothing from a dump. */
const TOOL_ERROR = '(?:\S*/)?(?:mysqldump|mariadb-dump)(?:\.exe)?: (?![^\n]*tablespaces)(?:Got err|Error|Couldn\'t)';
/** Where a statement should begin: that, or what PHP and phpMyAdmin print when they fail. */
const PRINTED_ERROR = '~\G(?:' . TOOL_ERROR . '|<[a-z!]|(?:PHP )?(?:Fatal error|Warning|Notice):|ERROR \d{4})~i';

/** What people bring by mistake, by its first letters, its first comment, or statements that only the other database has. */
const FOREIGN_FILES = ['PGDMP' => 'PostgreSQL', 'SQLite format 3' => 'SQLite', "TAPE\0" => 'Microsoft SQL Server'];
const FOREIGN_TITLE = '~^(?:-- (?:Adminer \S+ )?|\s*Source Server Type\s*:\s*)(PostgreSQL|SQLite|MS SQL|SQL Server|Oracle)\b~m';
const FOREIGN = [
  'PostgreSQL' => '~^(?:\\\\|copy\s.{1,9999}?\sfrom\s+stdin|set\s+(?:statement_timeout|lock_timeout|client_encoding|standard_conforming_strings'
    . '|search_path)\b|select\s+pg_catalog\.|create\s+extension\s|\w+\s+(?:table|sequence|type)\s+(?:if\s+(?:not\s+)?exists\s+|only\s+)*"?public"?\.)~is',
  'SQLite' => '~^(?:pragma\s|begin\s+transaction\b)~i',
  'Microsoft SQL Server' => '~^(?:(?:use|(?:create|alter)\s+(?:table|database)|insert(?:\s+into)?|set\s+identity_insert)\s+\[|go\s'
    . '|set\s+(?:ansi_nulls|ansi_padding|quoted_identifier|nocount|xact_abort)\s+o)~i',
  'Oracle' => '~^(?:rem\s|set\s+define\s+off|create\s+table\s[^(]+\(\s*"?\w+"?\s+(?:number|n?varchar2)\b)~i',
];
/** What the databases here take at a time. */
const LARGEST = 64 << 20;
// A text may hold more than a million signs that are escaped.
ini_set('pcre.backtrack_limit', '2000000000');

/** A place in a dump as people find it; `$file` is null unless the dump came in several. */
function describe_line(?string $file, int $line): string {
  return $file === null ? "line $line" : "line $line of $file";
}

/** Pieces of a dump, in little memory however long it is. */
final class SqlReader {
  public string $delimiter = ';';
  private string $text;
  /** Where the current piece begins, and where the next one does. */
  private int $begin = 0;
  private int $at = 0;
  /** How far the lines of the text at hand are counted, and which line is there. */
  private int $counted = 0;
  private int $lines = 1;
  /** Of a dump that came in several files: the current one, and how many lines precede it. */
  private ?string $part = null;
  private int $linesBeforePart = 0;
  private bool $isMac = false;

  public function __construct(private $stream) {
    $this->text = (string) stream_get_contents($stream, 2);
    $encoding = ["\xFF\xFE" => 'UTF-16LE', "\xFE\xFF" => 'UTF-16BE'][$this->text] ?? null;
    if ($encoding !== null) {
      // Windows PowerShell saves what it redirects like this.
      stream_filter_append($stream, "convert.iconv.$encoding/UTF-8", STREAM_FILTER_READ);
      $this->text = '';
    }
    $this->more();
    foreach (FOREIGN_FILES as $start => $product) if (str_starts_with($this->text, $start)) $this->refuse($product);
    $this->isMac = str_contains($this->text, "\r") && !str_contains(substr($this->text, 0, -1), "\n");
    if ($this->isMac) $this->text = strtr($this->text, "\r", "\n");
    if (str_starts_with($this->text, "\xEF\xBB\xBF")) $this->text = substr($this->text, 3);
    // Before it may stand what the program that wrote it had to say.
    if (!preg_match(FIRST_WORD, substr($this->text, 0, 1 << 16), $found, PREG_OFFSET_CAPTURE)) throw new DumpError('This is no dump of a database.', 'other');
    $start = $found[0][1];
    if (preg_match('~^' . TOOL_ERROR . '~m', substr($this->text, 0, $start), $found, PREG_OFFSET_CAPTURE)) {
      $this->at = $found[0][1];
      $this->failAsPrinted();
    }
    $this->begin = $this->at = $start;
  }

  /** Line of the dump in which the current piece begins. */
  public function line(): int {
    return $this->countLines($this->begin);
  }

  /**
   * The file in which the current piece begins, where the dump came in several, and its line there.
   *
   * @return array{?string, int}
   */
  public function locate(): array {
    return [$this->part, $this->line() - $this->linesBeforePart];
  }

  /**
   * Yields the kind of each piece and its text: `space` with comments; `delimiter`, a line for the client; `statement`, without its
   * delimiter. One that brings rows comes as its `head`, `rows` as many as are at hand, and the `tail` behind them.
   * The line before each file of a joined dump begins a `space`.
   */
  public function readPieces(): Generator {
    $isFirst = true;
    while (strlen($this->text) > $this->at + (1 << 16) || $this->more() || strlen($this->text) > $this->at) {
      if (($space = $this->take(SPACE)) !== null) {
        if ($isFirst && preg_match(FOREIGN_TITLE, $space, $found)) $this->refuse($found[1]);
        yield from $this->divideSpace($space);
        continue;
      }
      if (($line = $this->take('~\Gdelimiter\s[^\n]*+\n~i')) !== null) {
        $this->delimiter = trim(substr($line, 9));
        yield 'delimiter' => $line;
        continue;
      }
      if ($isFirst || !preg_match('~\G(?:insert|replace)\s~i', $this->text, $found, 0, $this->at)) $this->checkProduct();
      $isFirst = false;
      if (($head = $this->take(HEAD)) === null) {
        yield 'statement' => $this->takeStatement();
        continue;
      }
      yield 'head' => $head;
      while (true) {
        if (($rows = $this->take(ROWS)) !== null) yield 'rows' => $rows;
        elseif (preg_match('~\G\s*+[^\s,(]~', $this->text, $found, 0, $this->at)) break;
        else $this->more() || $this->fail($head);
      }
      yield 'tail' => $this->takeStatement();
    }
  }

  private function divideSpace(string $space): Generator {
    $pieces = str_contains($space, JOINED) ? preg_split('~(?=' . JOINED . ')~', $space) : [$space];
    foreach ($pieces as $piece) {
      if (str_starts_with($piece, JOINED)) {
        $this->part = trim(substr(strtok($piece, "\n"), strlen(JOINED)));
        $this->linesBeforePart = $this->line();
      }
      yield 'space' => $piece;
      $this->begin += strlen($piece);
    }
  }

  /** The line at an offset, which is never before the one that was last asked for. */
  private function countLines(int $offset): int {
    $this->lines += substr_count($this->text, "\n", $this->counted, $offset - $this->counted);
    $this->counted = $offset;
    return $this->lines;
  }

  /** Takes what a pattern finds here. */
  private function take(string $pattern): ?string {
    if (!preg_match($pattern, $this->text, $found, 0, $this->at)) return null;
    $this->begin = $this->at;
    $this->at += strlen($found[0]);
    return $found[0];
  }

  private function takeStatement(): string {
    $ends = preg_quote($this->delimiter, '~');
    $first = preg_quote($this->delimiter[0], '~');
    $pattern = "~\\G(?:[^'\"`\\#/$first-]++|(?!$ends)(?:" . QUOTED . '|' . COMMENT . '|' . SIGN . "|$first))*+$ends~s";
    while (($statement = $this->take($pattern)) === null) $this->more() || $this->fail();
    return substr($statement, 0, -strlen($this->delimiter));
  }

  /** Reads on: as much again as is at hand, so that what is long is not looked through too often. */
  private function more(): bool {
    if (feof($this->stream)) return false;
    $rest = strlen($this->text) - $this->at;
    if ($rest > LARGEST) throw new DumpError("The dump has more than 64 MB in one piece, {$this->describe()}. The databases here do not take that.");
    $this->countLines($this->at);
    $next = (string) stream_get_contents($this->stream, max(1 << 20, $rest));
    if ($this->isMac) $next = strtr($next, "\r", "\n");
    $this->text = substr($this->text, $this->at) . $next . (feof($this->stream) ? "\n" : '');
    $this->begin = $this->at = $this->counted = 0;
    return true;
  }

  private function describe(string $head = ''): string {
    $begun = trim(preg_replace(['/[\x80-\xFF]+$/', '/\s+/'], ['', ' '], $head . substr($this->text, $this->at, 60)));
    $this->begin = $this->at;
    return 'which begins in ' . describe_line(...$this->locate()) . ": $begun";
  }

  private function failAsPrinted(): never {
    $this->begin = $this->at;
    // A page has its words behind some tags.
    $text = trim(strip_tags(substr($this->text, $this->at, 10_000)));
    throw new DumpError(describe_export_error(describe_line(...$this->locate()), explode("\n", $text)[0]));
  }

  private function fail(string $head = ''): never {
    throw new DumpError("The dump ends in the middle of a statement, {$this->describe($head)}. Export it again, compressed or in parts.");
  }

  private function checkProduct(): void {
    if (preg_match(PRINTED_ERROR, $this->text, $found, 0, $this->at)) $this->failAsPrinted();
    $start = substr($this->text, $this->at, 10_000);
    foreach (FOREIGN as $product => $pattern) if (preg_match($pattern, $start)) $this->refuse($product);
  }

  private function refuse(string $product): never {
    throw new DumpError("The dump is of $product, and sites here have MariaDB. Bring a dump of MySQL or MariaDB: most applications can move their data to one.", $product);
  }
}
