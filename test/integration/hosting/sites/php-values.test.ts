// @module-tag ci
import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { findPhpValueProblem, phpDirectives } from "#core/settings/php-problems.ts";
import { toPhpValue } from "#core/settings/php-value.ts";

const runPhp = (code: string, input: unknown): unknown =>
  JSON.parse(execFileSync("php", ["-r", code], { input: JSON.stringify(input), encoding: "utf8" }));

/** Selects the values that the real PHP rejects or warns about, in the form in which Nonet gives them to it. */
function selectRejected(name: string, values: readonly string[]): string[] {
  const code = `set_error_handler(function () { $GLOBALS["warned"] = true; });
    [$name, $values] = json_decode(stream_get_contents(STDIN));
    foreach ($values as $value) {
      $warned = false;
      $rejected[] = ini_set($name, $value) === false || $warned;
      ini_restore($name);
    }
    echo json_encode($rejected);`;
  const rejected = runPhp(code, [name, values.map((value) => String(toPhpValue(name, value)))]) as boolean[];
  return values.filter((_, at) => rejected[at]);
}

const digits = [
  "0",
  "1",
  "2",
  "017",
  "019",
  "2047",
  "4096",
  "0x1F",
  "0X",
  "0o17",
  "0b11",
  "0b2",
  "1.5",
  "1e9",
  "1_000",
];
const quantities = ["lots", "M", "- 1", "99999999999G"].concat(
  ["", "-", "+", " "].flatMap((sign) =>
    digits.flatMap((number) => ["", "K", "m", " M", "G ", "MB", "T", "s"].map((unit) => sign + number + unit)),
  ),
);
const zones = [
  ...Intl.supportedValuesOf("timeZone").filter((zone) => /^(?:Europe|Africa)\/[B-J]/.test(zone)),
  ...["UTC", "utc", "europe/berlin", "Etc/GMT+1", "Factory", "Europe/Berln", "Europe", "Berlin", "UTC ", ""],
  ...["CEST", "PST", "GMT+1", "+02:00", "Z", "2020-01-01T00:00Z"],
];

test.each([
  ["memory_limit", quantities],
  ["pcre.backtrack_limit", quantities],
  ["date.timezone", zones],
])("Nonet refuses exactly the values of %s that PHP rejects", (name, values) => {
  const refused = values.filter((value) => findPhpValueProblem(name, value) !== undefined);
  expect(refused).toEqual(selectRejected(name, values));
});

test("PHP has each directive that Nonet checks, and Nonet accepts PHP's own value of it", () => {
  const values = runPhp("echo json_encode(ini_get_all(null, false));", null) as Record<string, string | null>;
  for (const name of Object.values(phpDirectives).flat()) {
    expect(Object.keys(values)).toContain(name);
    expect(findPhpValueProblem(name, values[name] ?? ""), name).toBeUndefined();
  }
});
