import { formatDateTime, joinWithAnd } from "#core/util/format.ts";
import { compose } from "#core/util/text.ts";
import { asDateTime } from "#core/util/spans.ts";
import { loadBlueprint } from "#playbooks/steps/load-cluster.ts";
import {
  type NightLog,
  type UnattendedRun,
  readPermit,
  nightStop,
  allClusters,
  nightSkip,
  nightLog,
  emptyNightLog,
} from "#features/nights/records.ts";
import { ClusterName } from "#core/cluster/blueprint.ts";
import { z } from "zod";
import { command, respond } from "#core/command/command.ts";

export default command({
  name: "nights status",
  summary: "Show which unattended actions are allowed on a cluster, and which were taken",
  access: "viewer",
  changes: "nothing",
  input: z.object({ cluster: ClusterName }),
  async run(context, { cluster }) {
    const { snapshots, clock } = context.services;
    const now = clock.now();
    const state = await readPermit(snapshots, await loadBlueprint(context, cluster), now);
    const stop = await nightStop.read(snapshots, allClusters);
    const skip = await nightSkip.read(snapshots, cluster);
    const log = (await nightLog.read(snapshots, cluster)) ?? emptyNightLog;

    const lines = describeLog(log);
    if (skip !== null && now < skip.until) {
      lines.unshift(`${skip.by} said “Not tonight”, until ${formatDateTime(skip.until)}.`);
    }
    const details = lines.length === 0 ? {} : { text: lines.join("\n") };

    const respondNotAllowed = (why: string) =>
      respond({
        ok: true,
        verdict: `Nonet takes no unattended actions on ${cluster}, because ${why}`,
        ...details,
        next: [{ command: `/nights allow ${cluster}`, label: "Allow it" }],
        data: { allowed: false },
      });
    if (!state.isValid) return respondNotAllowed(state.why);
    if (stop !== null && stop.at >= state.permit.at) return respondNotAllowed(stop.why);

    const { hours, may } = state.settings;
    const period = `From ${hours.from} to ${hours.to} (${hours.timezone})`;
    const actions = joinWithAnd(may) || "do nothing";
    const approval = compose`${state.permit.by} allowed it on ${asDateTime(state.permit.at)}`;
    const verdict = compose`${period}, Nonet may ${actions} on ${cluster}; ${approval}`;
    return respond({ ok: true, verdict, ...details, data: { allowed: true } });
  },
});

function describeLog({ runs, notes }: NightLog): string[] {
  return [...runs.map(describeRun), ...Object.values(notes).map(({ text }) => text)];
}

function describeRun({ at, task, node, outcome, verdict }: UnattendedRun): string {
  return `${formatDateTime(at)}: ${task} ${node}, ${outcome}. ${verdict}`;
}
