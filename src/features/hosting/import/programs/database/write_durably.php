<?php
// Written by Nonet. Writes a file so that it outlasts a power cut.
declare(strict_types=1);

/** Returns whether that has worked. */
function write_durably(string $path, string $content): bool {
  $file = @fopen($path, 'w');
  return $file !== false && @fwrite($file, $content) === strlen($content) && fsync($file) && fclose($file);
}
