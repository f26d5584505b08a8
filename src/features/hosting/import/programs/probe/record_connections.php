<?php
// Written by Nonet. Runs before a page that observe_page.php has started: confines the process, replaces the database
// drivers, and writes a line of JSON to file descriptor 3 for each connection that the page opens.
declare(strict_types=1);

namespace Nonet;

use Throwable;

require __DIR__ . '/confine_process.php';

final class Recorder {
  /** A page that opens more connections is in a loop. */
  private const MAX_EVENTS = 200;
  /** @var resource */
  private static $report;
  private static int $events = 0;
  private static string $password;

  public static function start(): void {
    self::$report = fopen('php://fd/3', 'w');
    self::$password = (string) getenv('DB_PASSWORD');
    try {
      confine_process();
    } catch (Throwable) {
      exit(1);
    }
    self::write(['event' => 'confined']);
    register_shutdown_function(self::record_end(...));
  }

  /**
   * Records a connection, and again each time that it selects a database. No password leaves the process.
   * @param array{id: int, driver: string, host: string, port: int, user: string, password: string, database: string,
   *   options: list<string>} $connection
   */
  public static function record_connection(array $connection): void {
    $password = $connection['password'];
    unset($connection['password']);
    $connection['hasPassword'] = $password === self::$password;
    $origin = ['calls' => self::list_calls(), 'files' => get_included_files()];
    self::write(['event' => 'connection'] + $origin + $connection);
  }

  /** @return list<array{file: string, line: int, function: string}> the calls that led here, the last one first */
  private static function list_calls(): array {
    $calls = [];
    foreach (debug_backtrace(0, 40) as $frame) {
      if (!isset($frame['file'], $frame['line']) || str_starts_with($frame['file'], __DIR__ . '/')) continue;
      $function = match ($frame['function']) {
        '__construct' => $frame['class'],
        '__call' => "$frame[class]::{$frame['args'][0]}",
        default => $frame['function'],
      };
      $calls[] = ['file' => $frame['file'], 'line' => $frame['line'], 'function' => $function];
    }
    return $calls;
  }

  /** The text of an error is left out, because it may quote secrets. */
  private static function record_end(): void {
    $error = error_get_last();
    if ($error === null || ($error['type'] & (E_ERROR | E_PARSE | E_COMPILE_ERROR | E_USER_ERROR)) === 0) return;
    self::write(['event' => 'error', 'file' => $error['file'], 'line' => $error['line']]);
  }

  /** @param array<string, mixed> $event */
  private static function write(array $event): void {
    self::$events += 1;
    if (self::$events > self::MAX_EVENTS) exit(1);
    fwrite(self::$report, json_encode($event, JSON_INVALID_UTF8_SUBSTITUTE) . "\n");
  }
}

Recorder::start();
require __DIR__ . '/stand_in_drivers.php';
// PHP's command line has put values of its own in the place of these.
$_SERVER['DOCUMENT_ROOT'] = getenv('DOCUMENT_ROOT');
$_SERVER['SCRIPT_NAME'] = getenv('SCRIPT_NAME');
$_SERVER['PHP_SELF'] = getenv('SCRIPT_NAME');
