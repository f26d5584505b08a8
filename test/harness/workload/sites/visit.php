<?php
// The page through which the judge writes to a site and reads it. It runs in the site's application, and knows only what that knows.
declare(strict_types=1);

const TABLES = ['bookings', 'booking_lines', 'notes', 'note_log', 'calls'];
const FOLDERS = ['photos', 'documents'];

final class Site
{
    public readonly PDO $database;
    public readonly string $name;

    /**
     * @param string $data folder in which it stores files
     * @param array{string, string, string, string} $login host, database, user, password
     * @param array<string, string> $facts what only this application knows
     */
    public function __construct(public readonly string $data, array $login, public readonly array $facts = [])
    {
        $this->database = new PDO("mysql:host=$login[0];dbname=$login[1]", $login[2], $login[3]);
        $this->name = explode('_', $login[1])[1];
    }

    /** @return list<string> */
    public function select(string $sql): array
    {
        return $this->database->query($sql)->fetchAll(PDO::FETCH_COLUMN);
    }
}

function openSite(): Site
{
    if (defined('ABSPATH')) {
        $facts = ['key AUTH_KEY' => md5(wp_salt('auth')), 'setting blogname' => get_option('blogname')];
        return new Site(WP_CONTENT_DIR . '/uploads', [DB_HOST, DB_NAME, DB_USER, DB_PASSWORD], $facts);
    }
    if (is_file(__DIR__ . '/../artisan')) {
        require __DIR__ . '/../vendor/autoload.php';
        (require __DIR__ . '/../bootstrap/app.php')->make(Illuminate\Contracts\Console\Kernel::class)->bootstrap();
        $login = array_map(fn (string $key) => config("database.connections.mysql.$key"), ['host', 'database', 'username', 'password']);
        $facts = ['key APP_KEY' => md5(config('app.key')), 'release' => trim(file_get_contents(base_path('release.txt')))];
        return new Site(storage_path('app'), $login, $facts);
    }
    return new Site(__DIR__, array_map(getenv(...), ['DB_HOST', 'DB_DATABASE', 'DB_USERNAME', 'DB_PASSWORD']));
}

function install(Site $site, string $schema): array
{
    $statements = str_replace('SITE', "site_$site->name", $schema);
    $statements = str_replace('LIVE', $site->select('SELECT DATABASE()')[0], $statements);
    foreach (array_filter(array_map(trim(...), explode(";\n", $statements))) as $statement) {
        $site->database->exec($statement);
    }
    return [];
}

function storeFile(string $folder, string $name): bool
{
    is_dir($folder) || @mkdir($folder, 0755, true);
    $file = fopen("$folder/$name", 'w');
    return $file && fwrite($file, $name) && fsync($file) && fsync(fopen($folder, 'r'));
}

function book(PDO $database, string $name): bool
{
    $database->beginTransaction();
    try {
        $database->prepare('INSERT INTO bookings (name) VALUES (?)')->execute([$name]);
        $database->prepare('INSERT INTO booking_lines (booking, name) VALUES (LAST_INSERT_ID(), ?)')->execute([$name]);
        return $database->commit();
    } finally {
        $database->inTransaction() && $database->rollBack();
    }
}

function signIn(string $name): bool
{
    session_id($name);
    session_start(['use_strict_mode' => false, 'use_cookies' => false]);
    $_SESSION['user'] = $name;
    return session_write_close();
}

/** Writes a name to each place. Returns the places that took it, and why the others did not. */
function write(Site $site, string $name, ?string $recipient): array
{
    $run = fn (string $sql) => fn () => $site->database->prepare($sql)->execute([$name]);
    $writes = [
        'bookings booking_lines' => fn () => book($site->database, $name),
        'notes note_log' => $run('INSERT INTO notes (author, name) VALUES (1, ?)'),
        'calls' => $run('CALL record_call(?)'),
        'receipts' => $run("INSERT INTO site_{$site->name}_archive.receipts (name) VALUES (?)"),
        'photos' => fn () => storeFile("$site->data/photos", $name),
        'documents' => fn () => storeFile("$site->data/documents", $name),
        'temporary' => fn () => storeFile(sys_get_temp_dir() . '/visits', $name),
        'sessions' => fn () => signIn($name),
        ...($recipient === null ? [] : ['mail' => fn () => mail($recipient, "Visit $name", 'Thank you.')]),
    ];
    $answer = ['stored' => [], 'refused' => []];
    foreach ($writes as $places => $write) {
        try {
            $write() || throw new RuntimeException(error_get_last()['message'] ?? 'failed');
            array_push($answer['stored'], ...explode(' ', $places));
        } catch (Throwable $error) {
            $answer['refused'][] = "$places: {$error->getMessage()}";
        }
    }
    return $answer;
}

function isSignedIn(string $name): bool
{
    session_id($name);
    session_start(['use_strict_mode' => false, 'use_cookies' => false, 'read_and_close' => true]);
    return ($_SESSION['user'] ?? null) === $name;
}

/** The objects of the site's database. Its own name is left out of them, because that is a fact of its own. */
function listObjects(Site $site): array
{
    $pairs = fn (string $sql) => $site->database->query($sql)->fetchAll(PDO::FETCH_KEY_PAIR);
    $objects = $pairs("SELECT CONCAT('trigger ', trigger_name), event_object_table FROM information_schema.triggers WHERE trigger_schema = DATABASE()")
        + $pairs("SELECT CONCAT('event ', event_name), status FROM information_schema.events WHERE event_schema = DATABASE()")
        + $pairs("SELECT CONCAT('foreign key ', constraint_name), CONCAT(IF(unique_constraint_schema = DATABASE(), '', CONCAT(unique_constraint_schema, '.')), referenced_table_name)
            FROM information_schema.referential_constraints WHERE constraint_schema = DATABASE()")
        + $pairs("SELECT CONCAT('event of ', name), 'has run' FROM site_{$site->name}_archive.event_runs WHERE name != DATABASE()");
    foreach (['all_receipts', 'signed_notes', "site_{$site->name}_archive.all_bookings"] as $view) {
        try {
            $site->select("SELECT 1 FROM $view LIMIT 1");
            $objects["view $view"] = 'can be read';
        } catch (PDOException $error) {
            $objects["view $view"] = $error->getMessage();
        }
    }
    return $objects;
}

function listSettings(): array
{
    $file = array_find([__DIR__ . '/.env', __DIR__ . '/../.env'], fn (string $path) => @is_file($path));
    preg_match_all('/^(SESSION_DOMAIN|APP_TIMEZONE|APP_URL|PAYMENT_KEY)=(.*)/m', $file ? file_get_contents($file) : '', $lines);
    $settings = array_combine($lines[1], $lines[2]) + ['date.timezone' => ini_get('date.timezone'), 'memory_limit' => ini_get('memory_limit')];
    return array_combine(array_map(fn (string $name) => "setting $name", array_keys($settings)), $settings);
}

/** @param list<string> $sessions those to look for */
function read(Site $site, array $sessions): array
{
    $listFolder = fn (string $folder) => is_dir($folder) ? array_values(array_diff(scandir($folder), ['.', '..'])) : [];
    $names = [
        'receipts' => $site->select("SELECT name FROM site_{$site->name}_archive.receipts"),
        'temporary' => $listFolder(sys_get_temp_dir() . '/visits'),
        'sessions' => array_values(array_filter($sessions, isSignedIn(...))),
    ];
    foreach (TABLES as $table) {
        $names[$table] = $site->select("SELECT name FROM $table");
    }
    foreach (FOLDERS as $folder) {
        $names[$folder] = $listFolder("$site->data/$folder");
    }
    $facts = [
        'database' => $site->select('SELECT DATABASE()')[0],
        'folder' => realpath($site->data),
        'server' => str_starts_with($_SERVER['SERVER_SOFTWARE'], 'nginx') ? 'nginx' : 'apache',
        'proxy' => $_SERVER['REMOTE_ADDR'] === ($_GET['forwarded'] ?? '') ? 'trusted' : 'not trusted',
        'link' => $site->select('SELECT link FROM authors')[0],
        'key SITE_SECRET' => md5(getenv('SITE_SECRET')),
    ];
    return ['names' => $names, 'facts' => $facts + $site->facts + listSettings() + listObjects($site)];
}

// WordPress has to be loaded outside of any function.
if (is_file(__DIR__ . '/wp-load.php')) {
    require __DIR__ . '/wp-load.php';
}
$site = openSite();
$body = file_get_contents('php://input');
echo json_encode(match ($_GET['action'] ?? 'name') {
    'name' => $site->name,
    'install' => install($site, $body),
    'write' => write($site, preg_replace('/[^a-z0-9-]/', '', $_GET['name']), $_GET['recipient'] ?? null),
    'read' => read($site, json_decode($body)),
});
