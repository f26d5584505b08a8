<?php
// Written by Nonet. Changes a text so that what PHP has serialized in it stays valid: at any depth, and inside of JSON.
declare(strict_types=1);

/** A text cannot be changed without harm. The message says why. */
final class UnsafeChange extends Exception {}

final class TextRewriter {
  private const SERIALIZED = '~(?<![a-zA-Z0-9])(?:a:\d+:\{|[sOC]:\d+:")~';
  /** A serialized string whose quotes are escaped for JSON, SQL, HTML or an address. */
  private const ESCAPED = '~[sC](?::\d+:(?:\\\\+(?:"|u0022)|&(?:quot|\#0?34|\#x22);)|%3A\d+%3A%22)~';

  /** Why a part of the last text stayed as it was, while the rest was changed. */
  public ?string $remainder = null;

  /** @param Closure(string): string $change what becomes of a plain text */
  public function __construct(private readonly Closure $change) {}

  /** @throws UnsafeChange */
  public function rewrite(string $text): string {
    $this->remainder = null;
    return $this->rewriteText($text);
  }

  private function rewriteText(string $text): string {
    if (preg_match('~^\s*[\[{"]~', $text) && self::countJson($text) !== null) return $this->rewriteJson($text);
    $written = '';
    $done = 0;
    $search = 0;
    // Sessions and logs have serialized values between other text.
    while (preg_match(self::SERIALIZED, $text, $found, PREG_OFFSET_CAPTURE, $search)) {
      $start = $found[0][1];
      $end = $start;
      $value = self::walk($text, $end, $this->rewriteText(...), $this->skipCustom(...));
      if ($value === null && $start === 0) return $this->rewriteUnreadable($text);
      $search = $value === null ? $start + 1 : $end;
      if ($value === null) continue;
      $written .= $this->rewritePlain(substr($text, $done, $start - $done)) . $value;
      $done = $end;
    }
    return $written . $this->rewritePlain(substr($text, $done));
  }

  private function rewritePlain(string $text): string {
    $changed = ($this->change)($text);
    if ($changed === $text) return $text;
    // Such formats, igbinary for one, have lengths or checksums of their own.
    if (preg_match('~[\x00-\x08\x0E-\x1F]~u', $text) !== 0) throw new UnsafeChange('it is binary');
    $isEscaped = strlen($changed) !== strlen($text) && preg_match(self::ESCAPED, $text);
    if ($isEscaped) throw new UnsafeChange('it has a serialized value in an unknown encoding');
    return $changed;
  }

  /** Lengths that were counted before a text was garbled are right again after its repair. */
  private function rewriteUnreadable(string $text): string {
    $changed = ($this->change)($text);
    $at = 0;
    $keep = fn(string $part): string => $part;
    if ($changed === $text || self::walk($changed, $at, $keep, $keep) !== null) return $changed;
    throw new UnsafeChange('it is a serialized value that PHP cannot read');
  }

  private function skipCustom(string $data): void {
    if (($this->change)($data) !== $data) $this->remainder = 'its class has a format of its own';
  }

  /** Only strings with a serialized value are encoded anew, so that all else keeps its spelling. */
  private function rewriteJson(string $json): string {
    $changed = preg_replace_callback('~"(?:[^"\\\\]++|\\\\.)*+"~s', function (array $found): string {
      if (!preg_match(self::ESCAPED, $found[0])) return ($this->change)($found[0]);
      $text = json_decode($found[0]);
      $new = $this->rewriteText($text);
      if ($new === $text) return $found[0];
      $styles = [0, JSON_UNESCAPED_SLASHES, JSON_UNESCAPED_UNICODE, JSON_UNESCAPED_SLASHES | JSON_UNESCAPED_UNICODE];
      $fitting = array_filter($styles, fn(int $style): bool => json_encode($text, $style) === $found[0]);
      return json_encode($new, $fitting === [] ? JSON_HEX_TAG : reset($fitting));
    }, $json);
    if ($changed === $json || self::countJson($changed) === self::countJson($json)) return $changed;
    throw new UnsafeChange('two keys in it would be the same');
  }

  /** How many values JSON has; null where it is none. */
  private static function countJson(string $text): ?int {
    $value = json_decode($text, true);
    return $value === null ? null : count([$value], COUNT_RECURSIVE);
  }

  /**
   * Reads the serialized value at an offset, which it moves behind it, and returns it with its strings changed.
   * Returns null where PHP could not read it. Nothing is unserialized, which would need the site's classes.
   *
   * @param callable(string): string $change
   * @param callable(string): mixed $onCustom hears of the data of classes that serialize themselves
   */
  private static function walk(string $text, int &$at, callable $change, callable $onCustom): ?string {
    $start = '~\G(?:s:(?<bytes>\d{1,10}):"|C:\d+:"[^"]*":(?<custom>\d{1,10}):\{'
      . '|(?:a|O:\d+:"[^"]*"):(?<count>\d{1,10}):\{|E:\d+:"[^"]*";|[bdirR]:[^;"]*;|N;)~';
    if (!preg_match($start, $text, $found, PREG_UNMATCHED_AS_NULL, $at)) return null;
    $at += strlen($found[0]);
    if ($found['bytes'] !== null || $found['custom'] !== null) {
      $length = (int) ($found['bytes'] ?? $found['custom']);
      $end = $found['bytes'] === null ? '}' : '";';
      if (substr($text, $at + $length, strlen($end)) !== $end) return null;
      $data = substr($text, $at, $length);
      $at += $length + strlen($end);
      if ($found['custom'] !== null) {
        $onCustom($data);
        return "$found[0]$data}";
      }
      $data = $change($data);
      return 's:' . strlen($data) . ":\"$data\";";
    }
    if ($found['count'] === null) return $found[0];
    $written = $found[0];
    $formerKeys = [];
    for ($left = (int) $found['count']; $left > 0; $left -= 1) {
      $from = $at;
      $key = self::walk($text, $at, $change, $onCustom);
      $formerKey = substr($text, $from, $at - $from);
      $value = $key === null ? null : self::walk($text, $at, $change, $onCustom);
      if ($value === null) return null;
      if (($formerKeys[$key] ??= $formerKey) !== $formerKey) throw new UnsafeChange('two keys in it would be the same');
      $written .= $key . $value;
    }
    return ($text[$at++] ?? '') === '}' ? "$written}" : null;
  }
}
