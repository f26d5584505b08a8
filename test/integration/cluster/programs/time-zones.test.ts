// @module-tag ci
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { desiredItem } from "../../../../src/core/cluster/operation.ts";
import { timeZones } from "../../../../src/cluster/ops/time-zones.ts";
import { present } from "../../../../harness/rendered-files.ts";
import { openPair, type Pair } from "../../../../harness/mariadb-pair.ts";

describe.runIf(["mariadbd", "mariadb-tzinfo-to-sql"].every(present))("a database", () => {
  let pair: Pair;
  beforeAll(async () => {
    pair = await openPair();
  }, 60_000);
  afterAll(() => pair.remove());

  test("knows time zones by name, which the other one need not hear of", { timeout: 120_000 }, () => {
    const ask = "SELECT CONVERT_TZ('2026-07-01 12:00:00', 'UTC', 'Europe/Berlin')";
    const zones = desiredItem(timeZones, { loaded: "as the system knows them" });
    const position = pair.sql(1, "SELECT @@gtid_binlog_pos");
    expect(pair.sql(1, ask)).toBe("NULL");
    expect(pair.converge(1, zones)).toBeGreaterThan(0);
    expect(pair.sql(1, `SET time_zone = 'Europe/Berlin'; ${ask}`)).toBe("2026-07-01 14:00:00");
    expect(pair.converge(1, zones)).toBe(0);
    expect(pair.sql(1, "SELECT @@gtid_binlog_pos")).toBe(position);
  });
});
