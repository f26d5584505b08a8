<?php
// Written by Nonet. Keeps the events of a dump as SQL for MariaDB's client, which creates them when the database goes live.
declare(strict_types=1);
require_once __DIR__ . '/dump_statements.php';
require_once __DIR__ . '/site_session.php';
require_once __DIR__ . '/write_durably.php';

final class DumpEvents {
  /** The time of the last run, as dumps write it, and whether the event stays after that. */
  private const END = '~\bon\s+schedule\s+(?:at|every\b(?:(?!\bdo\b).)*?\bends)\s*\'(?<time>[\d :.-]+)\'(?!\s*[-+])'
    . '(?<stays>\s*on\s+completion\s+preserve)?~is';

  private string $sql = '';
  /** @var array<string, string> what will become of each */
  private array $past = [];

  public function __construct(private readonly mysqli $database) {}

  /** Takes a CREATE, ALTER or DROP EVENT, with the settings that the session has now. */
  public function add(DumpStatement $statement): void {
    $settings = render_session_settings($this->database, read_session_settings($this->database));
    $delimiter = '//' . bin2hex(random_bytes(6));
    // It may end with a comment.
    $this->sql .= "$settings;\nDELIMITER $delimiter\n" . trim($statement->text) . "\n$delimiter\nDELIMITER ;\n";
    unset($this->past[$statement->name]);
    if (!preg_match(self::END, $statement->text, $end)) return;
    if ($this->database->query("SELECT '$end[time]' < NOW()")->fetch_row()[0]) {
      $this->past[$statement->name] = isset($end['stays']) ? 'disabled' : 'left out';
    }
  }

  /** Writes them to the file that NONET_EVENTS_FILE names. */
  public function save(): void {
    if ($this->sql === '') return;
    $path = (string) getenv('NONET_EVENTS_FILE');
    if ($path === '') throw new LogicException('NONET_EVENTS_FILE is not set.');
    if (!write_durably($path, $this->sql)) {
      throw new DumpError("The events of the dump could not be written to $path. Check that the storage has room, and import it again.");
    }
  }

  /** @return list<string> */
  public function describe(): array {
    return $this->past === [] ? [] : ['Events whose time is over: ' . list_with_reasons($this->past) . '.'];
  }
}
