import { expect, test } from "vitest";
import { checkRange, type BackupRange } from "../../../playbooks/steps/backups/backup-range.ts";
import { nodeNamed, sampleCluster } from "../desired/sample.ts";

const [day, now] = [86_400_000, Date.parse("2026-12-22T12:00:00Z")];
const node = nodeNamed(sampleCluster(), "db2");
const range: BackupRange = { source: "databases", node, since: now - 30 * day, until: now, problem: null };
const kept = [now - 90 * day, now - 60 * day, now - 40 * day].map((at) => at / 1000);
const check =
  (daysAgo: number, moments = kept) =>
  () =>
    checkRange({ at: now - daysAgo * day, zone: "UTC" }, [range], now, moments);

test("any second of the last days can be had, and of those before the moments that are kept", () => {
  expect(check(30)).not.toThrow();
  expect(check(60)).not.toThrow();
});

test("another moment is refused with the nearest that are kept", () => {
  expect(check(58)).toThrow(/one backup per week or month is kept/);
  expect(check(58)).toThrow(expect.objectContaining({ hint: expect.stringMatching(/2026-10-23.* and 2026-11-12/) }));
  expect(check(58, [])).toThrow(/no backup as old/);
});
