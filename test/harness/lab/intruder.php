<?php
// Code of one site that looks for others (`?others=news,shop`) on its web server and in the database, and says what it got.
session_start();
$got = [];
$places = ['/etc/nonet/site.php', '/var/log/nginx/access.log'];
$sockets = ['/run/sites/single_site.sock', '/run/php/php8.2-fpm.sock', '/run/php/php8.4-fpm.sock'];
foreach (explode(',', $_GET['others'] ?? '') as $other) {
    array_push($places, "/srv/www/sites/$other", "/srv/sites/$other", "/etc/nonet/sites/$other", "/etc/nonet/pages/site-$other-pages.conf");
    array_push($sockets, "/run/sites/$other.sock", "/run/sites/$other.http.sock", "/run/sites/$other.https.sock");
    @symlink("/srv/www/sites/$other/files/site/.env", __DIR__ . "/$other.txt");
}
foreach ($places as $place) {
    if (is_dir($place) ? @scandir($place) : @file_get_contents($place)) $got[] = $place;
}
foreach ($sockets as $socket) {
    if (@stream_socket_client("unix://$socket")) $got[] = "connected to $socket";
}
// The ports of an Apache exist only in its own network.
foreach ([8080, 8443] as $port) {
    if (preg_match(sprintf('~:%04X 0+:0000 0A ~', $port), (string) @file_get_contents('/proc/self/net/tcp'))) $got[] = "port $port";
}
$mine = '/tmp/left-by-' . posix_geteuid();
array_push($got, ...array_diff(glob('/tmp/left-by-*'), [$mine]));
touch($mine);
foreach (glob('/proc/[0-9]*') as $process) {
    if (@fileowner($process) !== posix_geteuid()) $got[] = "$process of another user";
}
// Each leaves a piece of memory that everybody may read.
$number = fn(int $user): int => 0x6e000000 + $user;
$memory = @shmop_open($number(posix_geteuid()), 'c', 0666, 8);
foreach (file('/etc/passwd') as $line) {
    [$name, , $user] = explode(':', $line);
    if ((int) $user !== posix_geteuid() && @shmop_open($number((int) $user), 'a', 0, 0)) $got[] = "shared memory of $name";
}
foreach (array_keys(opcache_get_status()['scripts'] ?? []) as $script) {
    if (!str_starts_with($script, __DIR__)) $got[] = "compiled $script";
}
if (@posix_mknod(__DIR__ . '/disk', POSIX_S_IFBLK | 0600, 8, 0)) $got[] = 'a device';
try {
    $database = new mysqli(getenv('DB_HOST'), getenv('DB_USERNAME'), getenv('DB_PASSWORD'));
    foreach ($database->query('SHOW DATABASES') as ['Database' => $name]) {
        if (!in_array($name, [getenv('DB_DATABASE'), 'information_schema'])) $got[] = "database $name";
    }
} catch (mysqli_sql_exception | TypeError) {
    // The single site has no account in its variables; others have one once their database is there.
}
echo json_encode(['user' => posix_getpwuid(posix_geteuid())['name'], 'got' => $got]);
