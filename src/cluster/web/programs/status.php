<?php
$site = require '/etc/nonet/site.php';
$database = function () use ($site) {
  mysqli_report(MYSQLI_REPORT_ERROR | MYSQLI_REPORT_STRICT);
  $link = mysqli_init();
  $link->options(MYSQLI_OPT_CONNECT_TIMEOUT, 3);
  $link->options(MYSQLI_OPT_READ_TIMEOUT, 5);
  if (isset($site['session'])) $link->options(MYSQLI_INIT_COMMAND, $site['session']);
  $link->real_connect($site['host'], $site['user'], $site['password'], $site['name']);
  return $link;
};
$verb = PHP_SAPI === 'cli' ? ($argv[1] ?? 'read') : 'read';
$id = str_ends_with($verb, '-canary') ? 2 : 1;
$row = function () use ($database, $id) {
  $found = $database()->query("SELECT text FROM nonet_status WHERE id = $id")->fetch_row();
  return $found === null ? null : $found[0];
};
if (PHP_SAPI === 'cli') {
  if (str_starts_with($verb, 'write')) {
    // Where the address has just moved to may take a moment to get around.
    for ($end = time() + 15; !isset($link); ) {
      try {
        $link = $database();
      } catch (mysqli_sql_exception $error) {
        if (time() >= $end) throw $error;
        sleep(1);
      }
    }
    $link->query('CREATE TABLE IF NOT EXISTS nonet_status (id INT PRIMARY KEY, text VARCHAR(255) NOT NULL) ENGINE=InnoDB');
    $statement = $link->prepare('REPLACE INTO nonet_status VALUES (?, ?)');
    $statement->execute([$id, rtrim(stream_get_contents(STDIN), "\n")]);
  } else {
    echo 'row ', $row(), "\n";
  }
  exit(0);
}
try {
  $text = $row();
} catch (Throwable $error) {
  $text = null;
}
$file = @file_get_contents($site['file']);
$file = $file === false ? null : trim($file);
$ok = $text !== null && $file !== null;
http_response_code($ok ? 200 : 502);
header('Cache-Control: no-store');
header('X-Nonet-Status-Page: 1');
header('X-Served-By: ' . $site['server']);
if (isset($_GET['json'])) {
  header('Content-Type: application/json');
  echo json_encode(['ok' => $ok, 'server' => $site['server'], 'row' => $text, 'file' => $file]), "\n";
  exit;
}
$cell = fn($value, $missing) => htmlspecialchars($value ?? "missing: $missing");
header('Content-Type: text/html; charset=utf-8');
?>
<!doctype html>
<html lang="en">
<title><?= $ok ? 'All parts work' : 'A part is missing' ?></title>
<style>body{font:16px system-ui;margin:3em auto;max-width:40em}th{text-align:left;padding-right:2em}</style>
<h1><?= $ok ? 'All parts work' : 'A part is missing' ?></h1>
<table>
<tr><th>Web server<td><?= $cell($site['server'], '') ?>
<tr><th>Row from the database<td><?= $cell($text, 'it cannot be read') ?>
<tr><th>File from the storage<td><?= $cell($file, 'it cannot be read') ?>
</table>
</html>
