<?php
// Written by Nonet. Has a call of mysqli or PDO read the site's variables, wherever its values came from before.
declare(strict_types=1);

require_once __DIR__ . '/change_files.php';
require_once __DIR__ . '/observe_page.php';

const ACCOUNT_ARGUMENTS = "getenv('DB_USERNAME'), getenv('DB_PASSWORD')";
const MYSQLI_ARGUMENTS = "getenv('DB_HOST'), " . ACCOUNT_ARGUMENTS . ", getenv('DB_DATABASE')";

/**
 * Leaves the file as it is unless exactly one such call is on that line.
 * @param list<string> $options further parts of a DSN
 */
function adapt_call(string $site, CallSite $call, array $options, FileChanges $changes): void {
  $changes->rewrite("$site/$call->file", function (string $text) use ($call, $options): string {
    $found = find_calls($text, $call);
    if (count($found) !== 1) return $text;
    ['start' => $start, 'end' => $end, 'arguments' => $arguments] = $found[0];
    $new = write_arguments(name_driver_function($call->function), $arguments, $options);
    if ($new === null) return $text;
    // Other calls in this file were observed by their lines.
    $line_breaks = substr_count($text, "\n", $start, $end - $start) - substr_count($new, "\n");
    return substr_replace($text, $new . str_repeat("\n", max(0, $line_breaks)), $start, $end - $start);
  });
}

/** `PDO` of `\PDO`, in lower case. */
function name_driver_function(string $function): string {
  return strtolower(preg_replace('~^.*\\\\~', '', $function));
}

/**
 * @param list<string> $arguments
 * @param list<string> $options
 * @return ?string `null` for a call that cannot be rewritten
 */
function write_arguments(string $function, array $arguments, array $options): ?string {
  // The position of the arguments that are kept is unknown if some are unpacked or have names.
  $is_positional = preg_grep('~^(?:\.\.\.|\w+\s*:(?!:))~', $arguments) === [];
  if ($function === 'mysqli' || $function === 'mysqli_connect') return MYSQLI_ARGUMENTS;
  if (!$is_positional || $arguments === []) return null;
  $dsn = "'mysql:host=' . getenv('DB_HOST') . ';dbname=' . getenv('DB_DATABASE')";
  foreach ($options as $option) $dsn .= ' . ' . var_export(";$option", true);
  $flags = fn(int $position): string => isset($arguments[$position]) ? ", null, null, $arguments[$position]" : '';
  return match ($function) {
    'pdo' => implode(', ', [$dsn, ACCOUNT_ARGUMENTS, ...array_slice($arguments, 3)]),
    'mysqli::connect', 'mysqli::real_connect' => MYSQLI_ARGUMENTS . $flags(6),
    'mysqli_real_connect' => "$arguments[0], " . MYSQLI_ARGUMENTS . $flags(7),
    'mysqli::select_db' => "getenv('DB_DATABASE')",
    'mysqli_select_db' => "$arguments[0], getenv('DB_DATABASE')",
    default => null,
  };
}

/** @return list<array{start: int, end: int, arguments: list<string>}> with the offsets of what is in parentheses */
function find_calls(string $text, CallSite $call): array {
  $function = name_driver_function($call->function);
  $is_constructor = in_array($function, ['mysqli', 'pdo'], true);
  $names = $is_constructor ? [$function, '__construct'] : [preg_replace('~^.*::~', '', $function)];
  $tokens = array_values(array_filter(PhpToken::tokenize($text), fn(PhpToken $token): bool => !$token->isIgnorable()));
  $calls = [];
  foreach ($tokens as $index => $token) {
    if (!in_array(name_driver_function($token->text), $names, true) || $token->line > $call->line) continue;
    if (($tokens[$index + 1]->text ?? '') !== '(' || ($tokens[$index - 1] ?? null)?->is(T_FUNCTION)) continue;
    $found = read_arguments($text, $tokens, $index + 1);
    if ($found !== null && $found['lastLine'] >= $call->line) $calls[] = $found;
  }
  return $calls;
}

/**
 * @param list<PhpToken> $tokens
 * @param int $open the index of the opening parenthesis
 * @return ?array{start: int, end: int, lastLine: int, arguments: list<string>}
 */
function read_arguments(string $text, array $tokens, int $open): ?array {
  $arguments = [];
  $first = $open + 1;
  $depth = 0;
  for ($index = $first; isset($tokens[$index]); $index += 1) {
    $token = $tokens[$index];
    // Part of a string, such as the comma in "$a,$b".
    if ($token->is(T_ENCAPSED_AND_WHITESPACE)) continue;
    if ($depth === 0 && $token->is([',', ')'])) {
      $last = $tokens[$index - 1];
      $start = $tokens[$first]->pos;
      if ($index > $first) $arguments[] = substr($text, $start, $last->pos + strlen($last->text) - $start);
      $first = $index + 1;
      if ($token->is(',')) continue;
      $range = ['start' => $tokens[$open]->pos + 1, 'end' => $token->pos];
      return $range + ['lastLine' => $token->line, 'arguments' => $arguments];
    }
    if ($token->is(['(', '[', '{', '${', '#['])) $depth += 1;
    if ($token->is([')', ']', '}'])) $depth -= 1;
  }
  return null;
}
