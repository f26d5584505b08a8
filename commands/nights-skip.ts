import { findEndOfHours } from "#core/util/hours.ts";
import { compose } from "#core/util/text.ts";
import { asDateTime } from "#core/util/spans.ts";
import { loadBlueprint } from "#playbooks/steps/load-cluster.ts";
import { nightHoursOf, nightLog, nightSkip } from "#features/nights/records.ts";
import { ClusterName } from "#core/cluster/blueprint.ts";
import { z } from "zod";
import { command, respond } from "#core/command/command.ts";
import { listPermitGivers } from "#features/nights/permit-givers.ts";

export default command({
  name: "nights skip",
  summary: "Turn off unattended actions on one cluster for tonight",
  access: "viewer",
  changes: "cluster",
  input: z.object({ cluster: ClusterName }),
  overrules: ({ services }, { cluster }) => listPermitGivers(services, [cluster]),
  async run(context, { cluster }) {
    const { snapshots, clock } = context.services;
    const hours = nightHoursOf(await loadBlueprint(context, cluster));
    const now = clock.now();
    const daytime = { ...hours, from: hours.to, to: hours.from };
    const evening = findEndOfHours(daytime, now);

    // By day, a skip is for the coming night, unless it answers the announced removal of a server.
    const isDay = evening > now;
    const isForToday = isDay && (await nightLog.read(snapshots, cluster))?.intent?.task === "shrink";
    const until = isForToday ? evening : findEndOfHours(hours, evening);

    await nightSkip.write(snapshots, cluster, { until, by: context.actor });
    return respond({
      ok: true,
      verdict: compose`Nonet starts nothing by itself on ${cluster} until ${asDateTime(until)}; your commands still work`,
    });
  },
});
