<?php
// Finds calls of functions that do not exist, which PHP itself notices only when the line runs.
// Usage: check-php-calls.php FOLDER..., whose programs, with those of their subfolders, include one another.
declare(strict_types=1);

const NOT_BEFORE_FUNCTIONS = [T_OBJECT_OPERATOR, T_NULLSAFE_OBJECT_OPERATOR, T_DOUBLE_COLON, T_NEW, T_ATTRIBUTE];

/** @return list<PhpToken> without white space and comments */
function read_tokens(string $file): array {
  $tokens = PhpToken::tokenize((string) file_get_contents($file));
  return array_values(array_filter($tokens, fn(PhpToken $token): bool => !$token->isIgnorable()));
}

/** @return list<string> the PHP files of a folder and of its subfolders */
function list_programs(string $folder): array {
  return [...glob("$folder/*.php") ?: [], ...glob("$folder/*/*.php") ?: []];
}

$defined = [];
$called = [];
foreach (array_merge(...array_map(list_programs(...), array_slice($argv, 1))) as $file) {
  $tokens = read_tokens($file);
  foreach ($tokens as $at => $token) {
    $isNameWithArguments = $token->is(T_STRING) && ($tokens[$at + 1] ?? null)?->is('(');
    if (!$isNameWithArguments) continue;
    $before = $tokens[$at - 1] ?? $token;
    if ($before->is(T_FUNCTION)) $defined[$token->text] = true;
    elseif (!$before->is(NOT_BEFORE_FUNCTIONS)) $called["$file:$token->line"][] = $token->text;
  }
}

$problems = 0;
foreach ($called as $place => $names) {
  foreach ($names as $name) {
    if (isset($defined[$name]) || function_exists($name)) continue;
    fwrite(STDERR, "$place calls $name(), which does not exist\n");
    $problems += 1;
  }
}
exit($problems === 0 && $called !== [] ? 0 : 1);
