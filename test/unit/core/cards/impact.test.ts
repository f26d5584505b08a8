import { expect, test } from "vitest";
import { describeImpact, describeLosses } from "#core/cards/impact.ts";
import type { Loss } from "#core/run/loss.ts";
import { plainText } from "#core/util/text.ts";

const since = Date.parse("2026-12-21T17:00:42Z");
const site = "shop";

test.each<[string, Loss[]]>([
  [
    "Lost: writes to the table posts of shop since 2026-12-21 17:00 UTC.",
    [{ kind: "rows", site, table: "posts", since }],
  ],
  [
    "Lost: the current content of the database and the folder uploads of shop.",
    [
      { kind: "rows", site },
      { kind: "files", site, folder: "uploads" },
    ],
  ],
  [
    "Lost: writes to the databases of all sites since 2026-12-21 17:00 UTC; writes to the files of all sites since 2026-12-21 17:01 UTC.",
    [
      { kind: "rows", since },
      { kind: "files", since: since + 60_000 },
    ],
  ],
  [
    "Lost: the settings A and B of shop; the job “php cron.php” of shop.",
    [
      { kind: "setting", site, name: "A" },
      { kind: "job", site, name: "php cron.php" },
      { kind: "setting", site, name: "B" },
    ],
  ],
  [
    "Lost: writes to the databases of all sites that exist only on db1. May be lost: the undelivered mail on web1.",
    [
      { kind: "mail", onlyOn: "web1", isPossible: true },
      { kind: "rows", onlyOn: "db1" },
    ],
  ],
])("%s", (text, losses) => {
  expect(plainText(describeLosses(losses))).toBe(text);
});

test("only an empty list of losses promises that nothing is lost, and never at the risk of data loss", () => {
  const impact = "No outage expected.";
  expect(describeImpact({ risk: "reversible", impact, losses: [] })).toBe("No outage expected. Nothing is lost.");
  expect(describeImpact({ risk: "reversible", impact })).toBe(impact);
  expect(describeImpact({ risk: "dataloss", losses: [] })).toBe("Deletes data permanently.");
});
