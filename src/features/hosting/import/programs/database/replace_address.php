<?php
// Written by Nonet. Has the database of a site name its new address:
//   php replace_address.php https://old.example https://new.example
// Runs as the site's own user, with its variables, on a database that no site uses yet. Prints one line for the card.
declare(strict_types=1);
require_once __DIR__ . '/address_change.php';
require_once __DIR__ . '/run_program.php';

try {
  echo implode(' ', (new AddressChange($argv[1] ?? '', $argv[2] ?? ''))->apply()), "\n";
} catch (InvalidArgumentException $error) {
  refuse("{$error->getMessage()} Nothing was changed.");
} catch (mysqli_sql_exception $error) {
  refuse("{$error->getMessage()} (error {$error->getCode()})");
}
