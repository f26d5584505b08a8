import { expect, it } from "vitest";
import { toJson } from "../../../../src/render/json/result.ts";

const print = (data: object) => {
  const result = { ok: false, verdict: "degraded", data: JSON.parse(JSON.stringify(data)) };
  return JSON.parse(toJson({ result }));
};

it("prints findings of /cluster status and /inspect iptables under their old key, too", () => {
  const finding = { level: "degraded", message: "db2 is off" };
  const both = { ...finding, says: "db2 is off" };
  expect(print({ findings: [finding], truth: [{ what: "db", findings: [finding] }] })).toEqual({
    ok: false,
    verdict: "degraded",
    findings: [both],
    truth: [{ what: "db", findings: [both] }],
  });
});

it("prints the findings of a run that an older version stored under today's key, too", () => {
  expect(print({ findings: [{ level: "note", says: "db2 is off" }] }).findings).toEqual([
    { level: "note", says: "db2 is off", message: "db2 is off" },
  ]);
});

it("prints the next checks of /watch status under their old key, too", () => {
  const schedules = [{ name: "disks", everyMs: 120_000, at: 1 }];
  expect(print({ rounds: [{ cluster: "demo", schedules }] }).rounds).toEqual([
    { cluster: "demo", schedules, beats: schedules },
  ]);
});

it("leaves other messages alone", () => {
  expect(print({ failure: { message: "No." }, findings: "none" })).toMatchObject({
    failure: { message: "No." },
    findings: "none",
  });
  expect(print({ failure: { message: "No." } }).failure).toEqual({ message: "No." });
});
