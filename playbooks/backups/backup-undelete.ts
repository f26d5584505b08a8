import { z } from "zod";
import { settledBackupsSnapshot } from "#features/backups/cleaning-record.ts";
import { formatDateTime, pluralize } from "#core/util/format.ts";
import { compose, joinText } from "#core/util/text.ts";
import { asDateTime, asCommand } from "#core/util/spans.ts";
import { playbook } from "#core/run/playbook.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { findFirstDeletion, undeleteObjects } from "./steps/undelete-objects.ts";

/** Recovers what somebody with a node's key has deleted or replaced in the buckets, and clears the alarm. */
export const backupUndelete = playbook({
  name: "backup undelete",
  summary: "Recover backups that were deleted with a node's key",
  access: "admin",
  input: clusterInput,
  risk: "reversible",
  impact: "None; no node changes.",

  async plan(context, { cluster }) {
    const since = await findFirstDeletion(context, cluster);
    if (since === null) return { summary: `No changes: nobody has deleted backups of ${cluster}.` };

    const change = { field: "state", have: "as it is", want: `as before ${formatDateTime(since)}` };
    return {
      summary: joinText([
        compose`Recovers all backups of ${cluster} that were deleted or replaced since ${asDateTime(since)}.`,
        "Whoever did this has a node's key.",
        compose`First find out how they got it and run ${asCommand(`/cluster rekey ${cluster}`)}, or it will happen again.`,
      ]),
      changes: ["databases", "files"].map((key) => ({ node: cluster, operation: "backups", key, changes: [change] })),
    };
  },

  async run(run, { cluster }) {
    const { vault, snapshots, clock } = run.services;
    const step = { name: "undelete", title: "Recover deleted objects", value: z.int() };
    const count = await run.step(step, async (context) => {
      const since = await findFirstDeletion(context, cluster);
      const access = await vault.backups.read(cluster);
      if (since === null || access === null) return { sentence: "There is nothing to recover.", value: 0 };

      const value = await undeleteObjects(context, cluster, access, since);
      // Later findings raise a new alarm.
      await snapshots.keep(cluster, settledBackupsSnapshot, { until: clock.now(), by: run.actor });
      return { sentence: `Recovered ${pluralize(value, "object")}.`, value, changed: value };
    });

    if (count === 0) return { ok: true, verdict: `Nobody has deleted backups of ${cluster}`, data: { objects: 0 } };
    const next = [{ command: `/backup test ${cluster}`, label: "Test a restore" }];
    return { ok: true, verdict: `Recovered the deleted backups of ${cluster}`, data: { objects: count }, next };
  },
});
