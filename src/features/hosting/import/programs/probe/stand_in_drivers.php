<?php
// Written by Nonet. Stand-ins for mysqli and PDO, in a PHP that was started without them. They reach no server: each
// connection is recorded and succeeds, and each query has no rows.
//
// Methods are answered by __call and have no return types, so that any subclass in a site's code is compatible.

namespace Nonet {
  use ArrayIterator;
  use Iterator;

  /** A result without rows, or a prepared statement. */
  trait EmptyResult {
    /** @param list<mixed> $arguments */
    public function __call(string $method, array $arguments): mixed {
      $method = strtolower(str_replace('_', '', $method));
      return match (true) {
        in_array($method, ['getresult', 'resultmetadata'], true) => new \mysqli_result(),
        in_array($method, ['fetchall', 'fetchfields', 'errorinfo'], true) => [],
        str_starts_with($method, 'fetch') => $this instanceof \PDOStatement ? false : null,
        str_starts_with($method, 'next') => false,
        preg_match('~count$|rows$|^num|errno~', $method) === 1 => 0,
        default => true,
      };
    }

    public function __get(string $name): mixed {
      return str_contains($name, 'error') ? '' : 0;
    }

    #[\ReturnTypeWillChange]
    public function getIterator(): Iterator {
      return new ArrayIterator([]);
    }
  }

  /** What mysqli and PDO have in common. */
  trait RecordedConnection {
    /** @var ?array<string, mixed> as `Recorder::record_connection` takes it */
    private ?array $nonet_connection = null;

    /** @param array<string, mixed> $connection */
    private function nonet_open(array $connection): bool {
      $this->nonet_connection = ['id' => hrtime(true)] + $connection;
      Recorder::record_connection($this->nonet_connection);
      return true;
    }

    private function nonet_select(string $database): bool {
      if ($this->nonet_connection !== null) {
        Recorder::record_connection(['database' => $database] + $this->nonet_connection);
      }
      return true;
    }

    private function nonet_read_query(mixed $query): void {
      if (is_string($query) && preg_match('~^\s*USE\s+`?([^`;\s]+)~i', $query, $found)) $this->nonet_select($found[1]);
    }
  }

  /** What sites are told when they ask: the oldest server that nodes run. */
  const SERVER_VERSION = '10.11.0-MariaDB';

  /**
   * @param array<int|string, mixed> $arguments by position or by name
   * @return array<string, mixed>
   */
  function read_mysqli_arguments(array $arguments): array {
    $host = preg_replace('~^p:~', '', (string) ($arguments[0] ?? $arguments['hostname'] ?? ''));
    $port = (int) ($arguments[4] ?? $arguments['port'] ?? 0);
    if (preg_match('~^([^:]*):(\d+)$~', $host, $found)) {
      $host = $found[1];
      $port = (int) $found[2];
    }
    return [
      'driver' => 'mysql',
      'host' => $host,
      'port' => $port,
      'user' => (string) ($arguments[1] ?? $arguments['username'] ?? ''),
      'password' => (string) ($arguments[2] ?? $arguments['password'] ?? ''),
      'database' => (string) ($arguments[3] ?? $arguments['database'] ?? ''),
      'options' => [],
    ];
  }

  /**
   * @param array<int|string, mixed> $arguments by position or by name
   * @return array<string, mixed>
   */
  function read_pdo_arguments(array $arguments): array {
    [$driver, $rest] = explode(':', (string) ($arguments[0] ?? $arguments['dsn'] ?? ''), 2) + ['', ''];
    preg_match_all('~(\w+)=([^;]*)~', $rest, $pairs);
    $dsn = array_combine($pairs[1], $pairs[2]);
    $address = read_mysqli_arguments(['hostname' => $dsn['host'] ?? '', 'port' => $dsn['port'] ?? 0]);
    return [
      'driver' => $driver,
      'host' => $address['host'],
      'port' => $address['port'],
      'user' => (string) ($arguments[1] ?? $arguments['username'] ?? $dsn['user'] ?? ''),
      'password' => (string) ($arguments[2] ?? $arguments['password'] ?? $dsn['password'] ?? ''),
      // PostgreSQL also takes spaces between its values, of which one may be the password.
      'database' => $driver === 'sqlite' ? basename($rest) : explode(' ', $dsn['dbname'] ?? '')[0],
      'options' => isset($dsn['charset']) ? ["charset=$dsn[charset]"] : [],
    ];
  }

  /**
   * Answers the function `mysqli_NAME`.
   * @param array<int|string, mixed> $arguments
   */
  function call_mysqli(string $name, array $arguments): mixed {
    if ($name === 'connect' || $name === 'init') return new \mysqli(...$arguments);
    if ($name === 'connect_error') return null;
    if ($name === 'get_client_info') return 'mysqlnd ' . PHP_VERSION;
    if ($name === 'get_client_version') return PHP_VERSION_ID;
    $object = array_shift($arguments);
    return is_object($object) ? $object->__call(preg_replace('~^stmt_(?!init)~', '', $name), $arguments) : 0;
  }

  /** Declares the constants and functions of the real drivers, whose names observe_page.php has passed on. */
  function declare_names(): void {
    $names = json_decode((string) getenv('NONET_DRIVER_NAMES'), true);
    foreach ($names['constants'] as $name => $value) define($name, $value);
    $code = '';
    foreach ($names['classConstants'] as $name => $value) $code .= "const $name = " . var_export($value, true) . ';';
    $code = "interface NonetPdoConstants { $code }";
    foreach ($names['functions'] as $function) {
      $name = substr($function, strlen('mysqli_'));
      $code .= "function $function(...\$arguments) { return Nonet\\call_mysqli('$name', \$arguments); }";
    }
    eval($code);
  }
}

namespace {
  // The condition lets `php -l` read this file, which has the real drivers.
  if (!class_exists('mysqli', false)) {
    Nonet\declare_names();

    function extension_loaded(string $name): bool {
      $loaded = [...array_map('strtolower', get_loaded_extensions()), 'mysqli', 'pdo', 'pdo_mysql'];
      return in_array(strtolower($name), $loaded, true);
    }

    function php_sapi_name(): string {
      return 'fpm-fcgi';
    }

    #[AllowDynamicProperties]
    class mysqli {
      use Nonet\RecordedConnection;

      public function __construct(mixed ...$arguments) {
        if ($arguments !== []) $this->nonet_open(Nonet\read_mysqli_arguments($arguments));
      }

      /** @param array<int|string, mixed> $arguments */
      public function __call(string $method, array $arguments): mixed {
        $method = strtolower($method);
        $first = array_values($arguments)[0] ?? null;
        if (str_ends_with($method, 'query')) $this->nonet_read_query($first);
        return match ($method) {
          'connect', 'real_connect' => $this->nonet_open(Nonet\read_mysqli_arguments($arguments)),
          'select_db' => $this->nonet_select((string) $first),
          'query', 'execute_query', 'store_result', 'use_result' => new mysqli_result(),
          'prepare', 'stmt_init' => new mysqli_stmt(),
          'real_escape_string', 'escape_string' => addslashes((string) $first),
          'character_set_name' => 'utf8mb4',
          'more_results', 'next_result' => false,
          'get_server_info', 'get_server_version' => self::__get(substr($method, strlen('get_'))),
          'error', 'errno', 'affected_rows', 'insert_id', 'field_count', 'warning_count' => self::__get($method),
          default => true,
        };
      }

      public function __get(string $name): mixed {
        return match ($name) {
          'server_info' => Nonet\SERVER_VERSION,
          'server_version' => 101100,
          'connect_error' => null,
          'error' => '',
          default => 0,
        };
      }
    }

    #[AllowDynamicProperties]
    class PDO implements NonetPdoConstants {
      use Nonet\RecordedConnection;

      public function __construct(mixed ...$arguments) {
        $this->nonet_open(Nonet\read_pdo_arguments($arguments));
      }

      /** @param array<int|string, mixed> $arguments */
      public static function __callStatic(string $method, array $arguments): mixed {
        return $method === 'connect' ? new static(...$arguments) : ['mysql'];
      }

      /** @param array<int|string, mixed> $arguments */
      public function __call(string $method, array $arguments): mixed {
        $first = array_values($arguments)[0] ?? null;
        $this->nonet_read_query($first);
        return match (strtolower($method)) {
          'query', 'prepare' => new PDOStatement(),
          'quote' => "'" . addslashes((string) $first) . "'",
          'getattribute' => $first === self::ATTR_DRIVER_NAME ? 'mysql' : Nonet\SERVER_VERSION,
          'exec', 'lastinsertid' => 0,
          'intransaction' => false,
          'errorinfo' => ['00000', null, null],
          default => true,
        };
      }
    }

    class mysqli_result implements IteratorAggregate {
      use Nonet\EmptyResult;
    }

    class mysqli_stmt {
      use Nonet\EmptyResult;
    }

    class PDOStatement implements IteratorAggregate {
      use Nonet\EmptyResult;
    }

    #[AllowDynamicProperties]
    class mysqli_driver {}

    class mysqli_sql_exception extends RuntimeException {}

    class PDOException extends RuntimeException {}
  }
}
