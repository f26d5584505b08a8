<?php
// Written by Nonet. Changes a statement of another host's dump so that a site may run it here.
require_once __DIR__ . '/dump_contents.php';
require_once __DIR__ . '/table_definition.php';

/** What needs more rights than a site has, or is about another server. */
const LEFT_OUT = '~' . RUN . '(?:(?:create|drop|alter)\s+(?:or\s+replace\s+)?(?:database|schema|user|role|server|tablespace|logfile)\b'
  . '|(?:use|grant|revoke|flush|change|start\s+(?:slave|replica)|stop|reset|install|uninstall|(?:un)?lock\s+tables?)\s'
  . '|set\s+(?:global|password|role|default\s+role|@@global\.|(?:session\s+|@@session\.)?sql_log_bin|@mysqldump_temp_log_bin)\b)~i';
/** Of those, what only serves the loading, so that nothing is missing without it. */
const LOADING_ONLY = '~' . RUN . '(?:(?:create|drop|alter)\s+(?:or\s+replace\s+)?(?:database|schema)\b'
  . '|(?:use|(?:un)?lock)\s|set\s+\S*(?:\s+sql)?_log_bin\b)~i';
const QUOTED_TEXT = '\'(?:[^\'\\\\]++|\\\\.)*+\'|"(?:[^"\\\\]++|\\\\.)*+"';
const ACCOUNT = '(?:`[^`]*`|\'[^\']*\'|"[^"]*"|[\w%.]+)';
/** What may stand between CREATE and the kind of an object, in comments that MySQL runs or not. */
const MODIFIERS = '(?:\s++|' . COMMENT . '|/\*M?!\d*+|\*/|or\s+replace|algorithm\s*=\s*\w+|sql\s+security\s+\w+'
  . '|temporary|aggregate|unique|fulltext|spatial'
  . '|definer\s*=\s*' . ACCOUNT . '(?:\(\))?(?:\s*@\s*' . ACCOUNT . ')?)*+';
/** A statement about one object, up to its name. */
const OBJECT = '~' . RUN . '(?<verb>create|alter|drop|truncate)' . MODIFIERS
  . '(?<kind>table|view|trigger|event|procedure|function|index|sequence)\s*(?:if\s+(?:not\s+)?exists\s*)?'
  . TABLE . '~i';

/** What the plan says of each kind of change, before the names of the objects. */
enum Adaptation: string {
  case LeftOut = 'Statements about accounts or the old server are left out';
  case Definer = "These run with the site's own account, in place of one of the old host";
  case Collation = "Collations and character sets that only MySQL has become MariaDB's closest in";
  case Generated = 'Generated columns lose NOT NULL, which MariaDB does not allow there, in';
  case OwnName = 'The name of the old database is taken out of';
}

/** Languages whose order MySQL 8 and MariaDB both know, and those that are closest to them. */
const LANGUAGES = [
  'bs' => 'croatian', 'cs' => 'czech', 'da' => 'danish', 'de_pb' => 'german2', 'eo' => 'esperanto', 'es' => 'spanish', 'es_trad' => 'spanish2',
  'et' => 'estonian', 'hr' => 'croatian', 'hu' => 'hungarian', 'is' => 'icelandic', 'la' => 'roman', 'lt' => 'lithuanian', 'lv' => 'latvian',
  'nb' => 'danish', 'nn' => 'danish', 'pl' => 'polish', 'ro' => 'romanian', 'sk' => 'slovak', 'sl' => 'slovenian', 'sr_latn' => 'croatian',
  'sv' => 'swedish', 'tr' => 'turkish', 'vi' => 'vietnamese',
];

/** Replaces what a pattern finds, but not in texts and comments. */
function replace_code(string $pattern, string|callable $with, string $text, string $quoted = QUOTED_TEXT): string {
  $pattern = "~(?:$quoted|" . COMMENT . ")(*SKIP)(*FAIL)|$pattern~is";
  return is_string($with) ? preg_replace($pattern, $with, $text) : preg_replace_callback($pattern, $with, $text);
}

/** The beginning of a statement with rows, in one line. */
function adapt_head(string $text): string {
  return replace_code('\s++', ' ', strip_database(replace_ansi_quotes($text)), QUOTED);
}

/** Writes names in backticks that a server with ANSI_QUOTES wrote in double quotes. */
function replace_ansi_quotes(string $text): string {
  $quote = fn(array $found): string => '`' . strtr($found[1], ['""' => '"', '`' => '``']) . '`';
  return replace_code('"((?:[^"]++|"")*+)"', $quote, $text, '\'(?:[^\'\\\\]++|\\\\.)*+\'|`[^`]*+`');
}

function strip_database(string $text): string {
  $before = '(?:insert|replace)\s+(?:(?:low_priority|high_priority|delayed|ignore|into)\s+)*|truncate\s+(?:table\s+)?'
    . '|(?:create|drop|alter)\s+(?:or\s+replace\s+)?(?:temporary\s+)?(?:table|view)\s+(?:if\s+(?:not\s+)?exists\s+)?';
  return preg_replace('~(' . RUN . "(?:$before))" . NAME . '\s*\.\s*(?=[`"\w])~i', '$1', $text, 1);
}

/**
 * Returns what to load instead; an empty text leaves a statement out.
 *
 * @param ?callable(Adaptation, string): void $report hears of each change, with the name of what is changed
 */
function adapt_statement(string $text, DumpContents $contents, ?callable $report = null): string {
  $report ??= fn() => null;
  // Without a name, it is about the site's own.
  if (preg_match('~^alter\s+database\s+(?:character\s+set|collate)\s~i', $text)) return adapt_collations($text);
  if (preg_match(LEFT_OUT, $text, $found)) {
    // Only its first words: the rest may be a password.
    $words = strtoupper(preg_replace(['~' . RUN . '|@@|\.$~', '~\s+~'], ['', ' '], trim($found[0])));
    if (!preg_match(LOADING_ONLY, $text)) $report(Adaptation::LeftOut, $words);
    return '';
  }
  if (preg_match('~^(?:insert|replace)\b~i', $text)) return strip_database($text);
  $isObject = preg_match(OBJECT, $text, $object) === 1;
  if ($isObject && $object['table'][0] === '"') $text = replace_ansi_quotes($text);
  $text = strip_database($text);
  $change = function (Adaptation $kind, string $changed) use (&$text, $object, $report): void {
    if ($changed !== $text && $object !== []) $report($kind, unquote_name($object['table']));
    $text = $changed;
  };
  $change(Adaptation::Definer, strip_definer($text));
  $change(Adaptation::Collation, adapt_collations($text));
  foreach ($contents->names as $name => $_) $change(Adaptation::OwnName, strip_name((string) $name, $text, $contents));
  if (!$isObject || strcasecmp($object['kind'], 'table') !== 0) return $text;
  $change(Adaptation::Generated, allow_generated_null($text));
  return strcasecmp($object['verb'], 'create') === 0 ? adapt_mysql4($text) : $text;
}

/** Only before the name of the object: further on, `definer` may be a column. */
function strip_definer(string $text): string {
  if (!preg_match('~' . RUN . '(?:create|alter)' . MODIFIERS . '~i', $text, $found)) return $text;
  $definer = '\bDEFINER\s*=\s*' . ACCOUNT . '(?:\(\))?(?:\s*@\s*' . ACCOUNT . ')?';
  return preg_replace(["~$definer~i", '~/\*!\d*\s*\*/~'], '', $found[0]) . substr($text, strlen($found[0]));
}

/** MariaDB takes neither NOT NULL nor NULL behind the expression of a generated column. */
function allow_generated_null(string $text): string {
  $generated = '\bas\s*' . ROW . '\s*(?:(?:stored|virtual|persistent)\s+)?(?:comment\s*(?:' . QUOTED_TEXT . ')\s*)?';
  return replace_code($generated . '\K(?:not\s+)?null\b', '', $text, QUOTED);
}

/** Writes a table of MySQL 4 in the words of today. */
function adapt_mysql4(string $create): string {
  $parts = split_create_table($create);
  if ($parts === null) return $create;
  // The number said how many digits are shown.
  $columns = replace_code('\btimestamp\s*\(\s*(?:8|1\d)\s*\)', 'timestamp', $parts[1], QUOTED);
  $renamed = ['isam' => 'MyISAM', 'heap' => 'MEMORY'];
  $engine = fn(array $found): string => 'ENGINE=' . ($renamed[strtolower($found[1])] ?? $found[1]);
  return $parts[0] . $columns . replace_code('(?:^\s*\KTYPE|\bENGINE)\s*=\s*(\w+)', $engine, $parts[2], QUOTED);
}

/** Names what MariaDB has instead of what only MySQL knows. With the often recommended unicode_520_ci, "a" and "a " are the same key. */
function adapt_collations(string $text): string {
  if (!preg_match('~0900|gb18030~i', $text)) return $text;
  $named = '(?:\bcollate\s*=?|\bcollation_\w+\s*=|\bcharset\s*=?|\bcharacter\s+set\s*=?)\s*[\'"]?\K';
  $text = replace_code($named . 'utf8mb4_(?:(\w+)_)?0900_(as_cs|as_ci|ai_ci|bin)(?:_ks)?\b', function (array $found): string {
    if (strtolower($found[2]) === 'bin') return 'utf8mb4_nopad_bin';
    $language = LANGUAGES[strtolower($found[1])] ?? null;
    return 'utf8mb4_uca1400_' . ($language === null ? '' : "{$language}_") . "nopad_$found[2]";
  }, $text);
  $text = replace_code("{$named}gb18030_bin\\b", 'utf8mb4_bin', $text);
  return replace_code("{$named}gb18030(_\\w+)?\\b", fn($found) => isset($found[1]) ? 'utf8mb4_unicode_520_ci' : 'utf8mb4', $text);
}

/** Leaves out the name of a database before those of its tables. Where a table has the same name, `a`.`b` may be a column of it. */
function strip_name(string $name, string $text, DumpContents $contents): string {
  if ($name === '' || stripos($text, $name) === false) return $text;
  $quoted = preg_quote($name, '~');
  // In triggers, NEW and OLD are rows.
  $before = '(?<![.\w`])(?:`' . $quoted . '`' . (preg_match('~^(?:new|old)$~i', $name) ? '' : "|$quoted") . ')\s*\.\s*';
  if (!isset($contents->databases[$name][$name])) return replace_code("$before(?=[`\\w])", '', $text);
  $text = replace_code($before . '(?=' . NAME . '\s*\.)', '', $text);
  return replace_code('\b(?:from|join|into|update|table|references|exists)\s[\s(]*\K' . $before . '(?=[`\w])', '', $text);
}
