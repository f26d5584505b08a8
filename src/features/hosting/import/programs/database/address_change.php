<?php
// Written by Nonet. Has the texts of a site's database name its new address.
declare(strict_types=1);
require_once __DIR__ . '/rewrite_texts.php';

final class AddressChange {
  private string $pattern;
  private string $oldHost;
  private string $newHost;
  private string $scheme;

  public function __construct(string $old, private readonly string $new) {
    foreach ([$old, $new] as $given) {
      if (preg_match('~^https?://[^/\s]+~i', $given)) continue;
      throw new InvalidArgumentException("An address is like https://shop.example.org, not '$given'.");
    }
    // With or without www, it was the same site.
    $this->oldHost = preg_replace('~^https?://(?:www\.(?=[^/]+\.))?~i', '', rtrim($old, '/'));
    [$this->scheme, $this->newHost] = explode('://', rtrim($new, '/'), 2);
    // JSON escapes it once more at each level.
    $slash = '\\\\*/|%2F';
    $parts = array_map(fn(string $part): string => preg_quote($part, '~'), explode('/', $this->oldHost));
    $host = implode("(?:$slash)", $parts);
    // With http, https or neither. Where the name goes on it is another one, such as old.example.org.
    $this->pattern = "~(?<scheme>\\bhttps?(?::|%3A))?(?<slash>$slash)\\k<slash>(?:www\\.)?$host"
      . '(?![\w-]|\.\w|:\d)~i';
  }

  /** @return list<string> sentences for the card */
  public function apply(): array {
    $rewriter = new DatabaseRewriter(new TextRewriter($this->replaceIn(...)), $this->select(...));
    $rewriter->run();
    $changed = $rewriter->changed === 1 ? '1 text names' : "$rewriter->changed texts name";
    return ["$changed $this->new now.", ...$rewriter->describe('Texts that keep the old address')];
  }

  /** What the database looks for, before PHP looks closer. */
  private function select(TextColumn $column): ?string {
    // Feed readers know an article of WordPress by it.
    if ($column->name === 'guid' && str_ends_with($column->table, 'posts')) return null;
    $host = bin2hex(explode('/', $this->oldHost)[0]);
    $name = quote_identifier($column->name);
    if ($column->collation === null) return "LOCATE(LOWER(_latin1 x'$host'), LOWER(CONVERT($name USING latin1))) > 0";
    return "LOCATE(_utf8mb4 x'$host', CONVERT($name USING utf8mb4) COLLATE utf8mb4_general_ci) > 0";
  }

  private function replaceIn(string $text): string {
    // Networks of WordPress and some shops name their domain alone.
    $isDomain = strcasecmp($text, $this->oldHost) === 0 || strcasecmp($text, "www.$this->oldHost") === 0;
    if ($isDomain) return explode('/', $this->newHost)[0];
    return preg_replace_callback($this->pattern, function (array $found): string {
      $colon = str_ends_with(strtoupper($found['scheme']), '%3A') ? '%3A' : ':';
      $scheme = $found['scheme'] === '' ? '' : $this->scheme . $colon;
      return $scheme . $found['slash'] . $found['slash'] . str_replace('/', $found['slash'], $this->newHost);
    }, $text);
  }
}
