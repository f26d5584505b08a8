<?php
// Written by Nonet. Reads a dump as whole statements, each of which can say where in the dump an error is.
declare(strict_types=1);
require_once __DIR__ . '/adapt_statement.php';

final class DumpStatement {
  /** `create`, `alter`, `drop`, `truncate` or `insert`; empty for others. */
  public string $verb = '';
  /** Such as `table` or `view`, and its name; empty where it is about no object. */
  public string $kind = '';
  public string $name = '';

  /** @param int $rowsAt where its rows begin, if it has any */
  public function __construct(
    public readonly string $text,
    private readonly ?string $file,
    private readonly int $line,
    private readonly ?int $rowsAt = null,
  ) {
    if (preg_match(INSERT, $text, $found)) {
      $this->verb = 'insert';
      $this->kind = 'table';
    } elseif (preg_match(ALTER, $text, $found)) {
      $this->verb = 'alter';
      $this->kind = 'table';
    } elseif (preg_match(OBJECT, $text, $found)) {
      $this->verb = strtolower($found['verb']);
      $this->kind = strtolower($found['kind']);
    }
    $this->name = unquote_name($found['table'] ?? '');
    if ($this->kind === 'index' && preg_match('~\bon\s*' . TABLE . '~i', substr($text, strlen($found[0])), $table)) {
      $this->kind = 'table';
      $this->verb = 'alter';
      $this->name = unquote_name($table['table']);
    }
  }

  /** `table orders, at line 12`. The server's message counts lines and rows from the beginning of the statement. */
  public function locate(string $message = ''): string {
    $lines = 0;
    if (preg_match('~ at line (\d+)$~', $message, $found)) $lines = (int) $found[1] - 1;
    elseif (preg_match('~ at row (\d+)$~', $message, $found)) $lines = $this->countLinesBeforeRow((int) $found[1]);
    $place = 'at ' . describe_line($this->file, $this->line + $lines);
    return $this->kind === '' ? $place : mb_scrub("$this->kind $this->name, $place");
  }

  private function countLinesBeforeRow(int $number): int {
    if ($this->rowsAt === null) return 0;
    $start = $this->rowsAt;
    for ($at = $start; $number > 0; $number -= 1) {
      if (!preg_match('~\G(?:\s++|,|' . COMMENT . ')*+' . ROW . '~s', $this->text, $found, 0, $at)) return 0;
      $at += strlen($found[0]);
      $start = $at - strlen($found['row']);
    }
    return substr_count($this->text, "\n", 0, $start);
  }
}

/** @return Generator<DumpStatement> */
function read_statements(SqlReader $dump): Generator {
  foreach ($dump->readPieces() as $piece => $text) {
    if ($piece === 'statement' && trim($text) !== '') {
      yield new DumpStatement($text, ...$dump->locate());
    } elseif ($piece === 'head') {
      [$file, $line] = $dump->locate();
      $insert = $text;
      $rowsAt = strlen($text);
    } elseif ($piece === 'rows') {
      $insert .= $text;
    } elseif ($piece === 'tail') {
      yield new DumpStatement($insert . $text, $file, $line, $rowsAt);
    }
  }
}

/** The server's message without its own count of lines or rows, and without its advice to read the manual. */
function describe_cause(string $message): string {
  $cause = preg_replace(
    ['~ at (?:line|row) \d+$~', '~; check the manual .*? to use near~', '~`site_\w+`\.|(?<=\')site_\w+\.~', '~\s+~'],
    ['', ' near', '', ' '],
    mb_scrub($message),
  );
  return rtrim($cause, '. ');
}
