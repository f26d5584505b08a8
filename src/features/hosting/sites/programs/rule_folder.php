<?php
// Written by Nonet. Tells what nginx does in a folder that has a file .htaccess. Mirrors page-locations.ts and close_folders.php.

require_once __DIR__ . '/read_htaccess.php';

final class RuleFolder {
  /**
   * @param string $address as visitors write it, with a slash at both ends
   * @param list<string> $closed all paths of the site that close_folders.php closes
   * @param bool $is_imitated whether close_folders.php runs for the site
   */
  public function __construct(
    public readonly string $path,
    public readonly string $address,
    private readonly array $closed,
    public readonly bool $is_imitated,
  ) {}

  public function is_closed(): bool {
    foreach ($this->closed as $path) if ($path === '' || str_starts_with($this->address, "/$path/")) return true;
    return false;
  }

  /** Whether its own index.php gets the addresses that are no file. nginx looks for one in the first two levels of folders. */
  public function has_front_controller(): bool {
    return preg_match('~^(?:/(?!wp-)[^/]+){0,2}/$~', $this->address) === 1 && is_file("$this->path/index.php");
  }

  /**
   * Whether a rule that refuses addresses holds. Only files and folders that exist are closed, so a rule that meets none is
   * about the pages of a program, and those stay open.
   * @param array{string, string, list<string>} $rule the address of its folder, its pattern, and those of its conditions
   */
  public function closes(array $rule): bool {
    // nginx hides all names that begin with a dot.
    if (preg_match('~^(?:\^/?|/|\(\^\|/\))\\\\\.(?!well-known)(?:[^|()]|\([^()]*\))*$~', $rule[1])) return true;
    $alone = ['paths' => [$rule]] + OPEN_TO_ALL;
    foreach ($this->closed as $path) if (is_closed($alone, $path) || is_closed($alone, "$path/\x01")) return true;
    return false;
  }

  /**
   * Whether a redirect holds for all its addresses. nginx finds those below a folder of the first two levels only.
   * @param array{from: string, below: bool} $redirect
   */
  public function redirects(array $redirect): bool {
    return $this->is_imitated && (!$redirect['below'] || preg_match('~^(?:/[^/]+){1,2}$~', $redirect['from']) === 1);
  }
}
