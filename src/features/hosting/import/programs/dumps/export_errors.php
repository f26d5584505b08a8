<?php
// Written by Nonet. Finds the errors that an exporting tool wrote into a dump, in place of what it could not read.
declare(strict_types=1);

const ERROR_IN_COMMENT = '~^[ \t]*+(?:--|\#|/\*)[^\n]*?(?:'
  // phpMyAdmin. It translates its words, but not the table and the number of the error.
  . 'Error\ reading\ (?:data|structure)|\S\.\S+\s*(?::|：)\s*\#\d{4}\ -\ |\(\#\d{4}\ -\ '
  // mysqldump with --force, HeidiSQL, plugins of WordPress.
  . '|insufficient\ privileges\ to\ SHOW|SQL\ Error\ \(\d+\)|Error\ getting\ table|Error\ with\ SHOW\ CREATE'
  // Adminer and others write only what the server said.
  . '|Table\ \'[^\n]+\'\ (?:doesn\'t\ exist|is\ marked\ as\ crashed)|command\ denied\ to\ user|Got\ error:?\ -?\d+'
  . '|Incorrect\ key\ file\ for\ table|Lost\ connection\ to\ (?:\w+\ )?server|server\ has\ gone\ away'
  . ')[^\n]*+~mx';

/** A view that was broken at the old host already, which mysqldump skips with --force. */
const BROKEN_VIEW = '~^-- failed on view (`[^`\n]+`)~m';

/**
 * Yields each error among comments. `database` is null where the error names none; `lines` is how many precede it.
 * Those about the tables in which phpMyAdmin keeps its own settings are left out.
 *
 * @return Generator<array{text: string, database: ?string, lines: int}>
 */
function find_export_errors(string $comments): Generator {
  preg_match_all(ERROR_IN_COMMENT, $comments, $found, PREG_OFFSET_CAPTURE);
  foreach ($found[0] as [$text, $offset]) {
    if (preg_match('~[.`\s]pma__~', $text) || preg_match(BROKEN_VIEW, $text)) continue;
    $isNamed = preg_match('~\s`?([^\s.`]+)`?\.\S+\s*(?::|：)\s*\#\d{4}~', $text, $named) === 1;
    yield [
      'text' => $text,
      'database' => $isNamed ? $named[1] : null,
      'lines' => substr_count($comments, "\n", 0, $offset),
    ];
  }
}

/** Why a dump with such an error is refused. */
function describe_export_error(string $place, string $text): string {
  $plain = trim(preg_replace('~\s+~', ' ', html_entity_decode(strip_tags(mb_scrub($text)), ENT_QUOTES)), " -#/*.");
  return "The export failed, and says so in $place: \"" . mb_strimwidth($plain, 0, 300, '…') . '".'
    . ' Mend that at the old host and export again, or delete that line to do without what is missing.';
}
