import { parseAlertKey, type AlertKind } from "#core/monitoring/alert-kinds.ts";
import type { Sql } from "#store/sql/store.ts";
import { periodicFaults } from "./periodic-faults.ts";
import { roleFaults } from "./role-faults.ts";
import { createAlertStage, type Fault } from "./stage.ts";

/** They need a history of backups; `test/unit/features/backups/checks/alerts.test.ts` has their cases. */
type BackupProblem = Exclude<Extract<AlertKind, `backup ${string}`>, "backup none">;

/** `node machine` only ever repeats `node gone`, and no check raises `other`. */
export const faults: Readonly<Record<Exclude<AlertKind, "node machine" | "other" | BackupProblem>, Fault>> = {
  ...roleFaults,
  ...periodicFaults,
};

/** Breaks a cluster and mends it. Returns the notice while it was open and once it is over, and the kinds of the alerts on it. */
export async function playScene(sql: Sql, fault: Fault) {
  const stage = await createAlertStage(sql);
  fault(stage);
  const [alert] = await stage.look(4);
  const kinds = stage.openKeys.map((key) => parseAlertKey(key).kind);
  // A failover is not undone: its alert ends by itself.
  if (fault !== faults.moved) stage.heal();
  const allClear = (await stage.look(6)).find(({ id }) => id === alert?.id);
  if (alert === undefined || allClear === undefined) throw new Error("The fault has raised no alert.");
  return { alert, allClear, kinds, messages: await stage.listReplies("resolved") };
}
