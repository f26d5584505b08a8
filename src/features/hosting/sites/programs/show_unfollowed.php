<?php
// Written by Nonet. Prints as JSON which lines of a site's files .htaccess nginx does not follow, as the site's own user:
//   php show_unfollowed.php release FOLDER   for the code of a site with a repository, on the disk of this machine
//   php show_unfollowed.php storage FOLDER   for files on the storage. A search there is slow, so it is what close_folders.php has found.
//   php show_unfollowed.php search FOLDER    that search, for a site with Apache, where close_folders.php does not run

require __DIR__ . '/find_pages.php';
require __DIR__ . '/list_unfollowed.php';

[, $place, $folder] = $argv;
$pages = $place === 'release' ? $folder : find_pages($folder);
if ($place === 'storage') echo @file_get_contents("$pages/.nonet/unfollowed", length: 100_000);
else echo json_encode(list_unfollowed($pages, read_htaccess($pages), $place !== 'release'), JSON_INVALID_UTF8_SUBSTITUTE);
