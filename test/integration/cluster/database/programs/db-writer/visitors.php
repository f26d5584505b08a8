<?php
// visitors.php ADDRESS: 60 orders a second, each in a process and a connection of its own, until the input ends.
// Prints a line for each: its number, and the id of the server or "error".
stream_set_blocking(STDIN, false);
for ($number = 1; fread(STDIN, 1) === '' && !feof(STDIN); $number++) {
  usleep(16_000);
  // Like a pool of 60 workers.
  if ($number > 60) pcntl_wait($status);
  if (pcntl_fork() !== 0) continue;
  try {
    $link = new mysqli($argv[1], 'shop', 'secret', 'shop');
    $server = $link->query('SELECT @@server_id')->fetch_column();
    // Some pages compute for longer than a lasting connection may rest.
    usleep($number % 5 === 0 ? 200_000 : 10_000);
    $link->query("INSERT INTO orders VALUES ($number)");
    $link->close();
    echo "$number $server\n";
  } catch (mysqli_sql_exception $error) {
    echo "$number error {$error->getCode()}\n";
  }
  // PHP's orderly end would cost more than the order.
  posix_kill(getmypid(), SIGKILL);
}
while (pcntl_wait($status) > 0);
