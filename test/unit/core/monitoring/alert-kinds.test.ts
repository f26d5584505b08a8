import { expect, it } from "vitest";
import { features } from "#bot/features.ts";
import { alertKinds, findDefinition, identifyAlert, parseAlertKey } from "#core/monitoring/alert-kinds.ts";
import { restoreMonitorState, type MonitorState } from "#monitor/monitor-state.ts";
import { listPeriodicChecks } from "#monitor/periodic-checks.ts";

const parts = { role: "db", node: "db1", site: "shop", detail: "two words" } as const;

it("the key of each kind is read as that kind", () => {
  expect(alertKinds.map((kind) => parseAlertKey(identifyAlert(kind, parts).key).kind)).toEqual(alertKinds);
});

it("an alert stays open while its own check is not due, and only then", () => {
  const checks = listPeriodicChecks(features);
  for (const kind of alertKinds.filter((one) => one !== "other")) {
    const [word = ""] = identifyAlert(kind, parts).key.split(" ");
    const keeping = checks.filter(({ keyPrefixes }) => keyPrefixes.includes(word)).map(({ name }) => name);
    expect(keeping, kind).toEqual([findDefinition({ kind }).foundBy ?? []].flat());
  }
});

it("a backup alert that 0.4.0 stored gets its own kind", () => {
  const alert = { kind: "backup", key: "backup gap", detail: "gap", severity: "warning", title: "a gap", text: "" };
  const stored = { alerts: { "backup gap": { alert } }, incidents: [{ history: [alert] }] };
  const { alerts, incidents } = restoreMonitorState(stored as unknown as MonitorState);
  expect([alerts["backup gap"]?.alert.kind, incidents[0]?.history[0]?.kind]).toEqual(["backup gap", "backup gap"]);
});
