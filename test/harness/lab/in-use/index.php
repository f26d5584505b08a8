<?php
// The page of the sites that every trial has. A POST takes an order: like most applications, it stores a file before the row that names it.
declare(strict_types=1);

function takeOrder(mysqli $database, string $name): void
{
    $file = fopen(__DIR__ . "/uploads/$name.txt", 'w');
    if (!fwrite($file, $name) || !fsync($file) || !fsync(fopen(__DIR__ . '/uploads', 'r'))) {
        throw new RuntimeException('The file was not stored.');
    }
    $database->execute_query('INSERT INTO orders (name) VALUES (?)', [$name]);
}

$database = new mysqli(getenv('DB_HOST'), getenv('DB_USERNAME'), getenv('DB_PASSWORD'), getenv('DB_DATABASE'));
if ($_SERVER['REQUEST_METHOD'] === 'POST') {
    takeOrder($database, preg_replace('/\W/', '', $_GET['order']));
}
echo $database->query('SELECT MAX(id) FROM orders')->fetch_column(), ' orders, says ', gethostname(), "\n";
