<?php
// Written by Nonet. Lists the PHP files of a site that may say how it connects to its database.
declare(strict_types=1);

require_once __DIR__ . '/tidy_tree.php';

/** Paths of files that a running site does not use. */
const SAMPLES = '~(?:^|[/._-])(?:samples?|examples?|dist|defaults?|tests?|install\w*|setup)(?:[/._-]|$)~i';
/** Every server has these, so they are no site's database. */
const SYSTEM_DATABASES = ['information_schema', 'mysql', 'performance_schema', 'sys'];

/** @return list<string> paths below the folder of the site, without libraries */
function list_programs(string $site): array {
  $paths = preg_grep('~^(?!(?:.*/)?(?:vendor|node_modules|wp-\w+)/).*\.(?:php\d?|inc)$~i', list_files($site, 4));
  return array_values(array_filter($paths, fn(string $path): bool => filesize("$site/$path") < 1 << 20));
}
