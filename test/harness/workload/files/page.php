<?php
// Does one thing with a file for use_files.py. Each answer also says which version of code.php ran.
declare(strict_types=1);

set_error_handler(fn(int $level, string $message) => throw new ErrorException($message));

function sync($file): void
{
    fsync($file) || throw new RuntimeException('The file was not synced.');
}

/** In place and never empty, because values do not get shorter. */
function write(string $path, string $value): void
{
    $file = fopen($path, 'c');
    fwrite($file, $value);
    sync($file);
}

function renameInto(string $path, string $value): void
{
    write("$path.$value.new", $value);
    rename("$path.$value.new", $path);
}

/** As a session is read and written. */
function swapUnderLock(string $path, string $value): ?string
{
    $file = fopen($path, 'c+');
    flock($file, LOCK_EX) || throw new RuntimeException('The file was not locked.');
    $found = stream_get_contents($file);
    rewind($file);
    fwrite($file, $value);
    sync($file);
    return $found === '' ? null : $found;
}

function tryLock(string $path): string
{
    if (flock(fopen($path, 'r+'), LOCK_EX | LOCK_NB, $isHeld)) return 'free';
    return $isHeld ? 'held' : throw new RuntimeException('The lock was not tested.');
}

$path = __DIR__ . '/data/' . basename($_GET['name']);
$value = (string) (int) $_GET['value'];
$version = require __DIR__ . '/code.php';
$found = match ($_GET['action']) {
    'read' => file_exists($path) ? file_get_contents($path) : null,
    'write' => write($path, $value),
    'rename' => renameInto($path, $value),
    'swap' => swapUnderLock($path, $value),
    'try-lock' => tryLock($path),
    'change-code' => write(__DIR__ . '/code.php', "<?php return $value;"),
};
echo json_encode(['found' => $found, 'version' => $version]);
