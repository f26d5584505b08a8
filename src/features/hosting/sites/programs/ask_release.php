<?php
// Written by Nonet. Asks the code of a site with a repository which database it opens, as the site's own user:
//   php ask_release.php FOLDER DATABASE DOMAIN
// FOLDER has the release that goes with a new version, and DATABASE is the database of that version. Prints the answer,
// and fails if the first page opens the database of another version. Changes nothing.
declare(strict_types=1);

require_once __DIR__ . '/run_program.php';
require_once __DIR__ . '/describe_database.php';

[, $folder, $database, $domain] = $argv;
if (!is_dir($folder)) refuse("The code of the new version is missing in $folder. Run the command again.");
putenv("DB_DATABASE=$database");
$answer = ask_site($folder, $domain);
if ($answer === null) exit;
foreach ($answer->main as $connection) {
  if (!$connection->is_former_database()) continue;
  refuse(describe_refusal($folder, $connection) . ' The change belongs in the repository, and needs a deploy first.');
}
echo describe_answer($folder, $answer), "\n";
