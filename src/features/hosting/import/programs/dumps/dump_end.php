<?php
// Written by Nonet. Judges from the beginning and the end of a dump whether it is whole.
declare(strict_types=1);

enum Wholeness: string {
  /** It ends with a mark that the exporting tool writes last. */
  case Shown = 'shown';
  /** Its beginning promises an end that is missing. */
  case CutOff = 'cut off';
  /** It has no such marks, and would look the same if it were cut between two statements. */
  case NotProvable = 'not provable';
}

/** Follows one file of a dump. Most tools change settings at the beginning, and put them back at the end. */
final class DumpEnd {
  private const KEY_CHECKS = 'SET FOREIGN_KEY_CHECKS = 1';
  private const DATE = 'the date that Adminer writes last';

  /** @var array<string, array{isRequired: bool, isFromStart: bool}> what has still to follow, by how people know it */
  private array $expected = [];
  private bool $hasContent = false;
  private bool $isAtEnd = false;
  private bool $hasComment = false;
  private bool $isNavicat = false;

  public function readComments(string $comments): void {
    $this->hasComment = true;
    if (!$this->hasContent && preg_match('~Navicat|^-- -{28}\r?$~m', $comments)) $this->isNavicat = true;
    // Some say that they end, and put nothing back.
    if (preg_match('~^(?:--|\#|/\*)\s*(?:(?:dump|backup) completed\b|\w*_EOF\b)~im', $comments)) {
      $this->expected = [];
      $this->isAtEnd = true;
    }
    if (str_contains($comments, '-- Adminer ')) $this->expect(self::DATE, true);
    elseif (preg_match('~^-- \d{4}-\d\d-\d\d \d\d:\d\d:\d\d~m', $comments)) $this->meet(self::DATE);
  }

  /** A definition or rows. No end mark before them says anything about what follows them. */
  public function readContent(): void {
    $this->hasContent = true;
    $this->isAtEnd = false;
  }

  public function readStatement(string $text): void {
    if (preg_match('~^(?:start\s+transaction|begin(?:\s+work)?\s*$)~i', $text)) $this->expect('COMMIT', true);
    elseif (preg_match('~^commit\b~i', $text)) $this->meet('COMMIT');
    elseif (preg_match('~' . RUN . 'set\s~i', $text)) $this->readSetting($text);
    elseif (preg_match('~' . RUN . '(?:create|insert|replace|drop|truncate)\b~i', $text)) $this->readContent();
  }

  public function hasContent(): bool {
    return $this->hasContent;
  }

  public function judge(): Wholeness {
    if ($this->findMissing() !== null) return Wholeness::CutOff;
    return $this->isAtEnd ? Wholeness::Shown : Wholeness::NotProvable;
  }

  /** The first thing that had to follow and did not. */
  public function findMissing(): ?string {
    return array_key_first(array_filter($this->expected, fn(array $mark): bool => $mark['isRequired']));
  }

  private function readSetting(string $text): void {
    preg_match_all('~@OLD_(\w+)(\s*:?=)?~i', $text, $variables, PREG_SET_ORDER);
    foreach ($variables as $variable) {
      $mark = 'the statement that puts back ' . strtoupper($variable[1]);
      if (isset($variable[2])) $this->expect($mark, true);
      else $this->meet($mark);
    }
    if (!preg_match('~^set\s+foreign_key_checks\s*=\s*([01])\s*$~i', $text, $found)) return;
    if ($found[1] === '1') {
      $this->meet(self::KEY_CHECKS);
      return;
    }
    // Navicat ends with it since it writes these spaces. Its older versions, Adminer and PrestaShop never do.
    $isOfNavicat = $text === 'SET FOREIGN_KEY_CHECKS = 0' && ($this->isNavicat || !$this->hasComment);
    if (!$this->hasContent) $this->expect(self::KEY_CHECKS, $isOfNavicat);
  }

  private function expect(string $mark, bool $isRequired): void {
    // A transaction around the rows of one table ends there, so only what begins before all tables can end a dump.
    $this->expected[$mark] ??= ['isRequired' => $isRequired, 'isFromStart' => !$this->hasContent];
  }

  private function meet(string $mark): void {
    if ($this->hasContent && ($this->expected[$mark]['isFromStart'] ?? false)) $this->isAtEnd = true;
    unset($this->expected[$mark]);
  }
}
