import { expect, test } from "vitest";
import { toPhpValue } from "#core/settings/php-value.ts";
import { findPhpProblem } from "#features/hosting/sites/desired/php-value.ts";

test.each([
  ["post_max_size", "60MB", "60M", "PHP does not understand 60MB; write 60M"],
  ["post_max_size", "100MB", "100M", "web servers accept at most 64M; write 64M, or raise the site's upload limit"],
  ["memory_limit", "1 GiB", "1G", "PHP does not understand 1 GiB; write 1G"],
  [
    "upload_max_filesize",
    "256M",
    "256M",
    "web servers accept at most 64M; write 64M, or raise the site's upload limit",
  ],
  ["post_max_size", 67_108_864, 67_108_864, null],
  ["memory_limit", 512, "512M", "PHP reads 512 as bytes; write 512M"],
  ["memory_limit", "1.5G", "1536M", "PHP does not understand 1.5G; write 1536M"],
  ["max_execution_time", 300, 300, null],
  ["memory_limit", "-1", "-1", null],
  ["date.timezone", "Europe/Berlin", "Europe/Berlin", null],
  ["error_reporting", "E_ALL & ~E_NOTICE", 32_759, null],
  ["error_reporting", "E_ALL & ~(E_DEPRECATED | E_STRICT)", 22_527, null],
  ["display_errors", false, false, null],
])("PHP's setting %s: %s", (name, value, meant, problem) => {
  expect(toPhpValue(name, value)).toBe(meant);
  expect(findPhpProblem(name, value)).toEqual(problem);
});
