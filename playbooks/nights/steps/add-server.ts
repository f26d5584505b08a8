import { quietMs } from "./prove-task.ts";
import { formatDuration } from "#core/util/format.ts";
import { addedServers } from "#features/nights/records.ts";
import { forgetBookings } from "#features/nights/temporary-servers.ts";
import { scaleWebs } from "#playbooks/cluster/steps/scale-webs.ts";
import type { Run, HelpfulResult } from "#core/run/playbook.ts";

/** Adds one web server, and records that Nonet may remove it once it is no longer needed. */
export async function addServerForLoad(run: Run, name: string, count: number): Promise<HelpfulResult> {
  const { clusters, snapshots, clock } = run.services;
  // An earlier server of this name may have been booked.
  await forgetBookings(run.services, name, [`web${count}`]);
  const result = await scaleWebs(run, name, count);

  await run.step({ name: "note", title: "Mark the server for automatic removal" }, async () => {
    const inventory = await clusters.inventory(name);
    const linodeId = inventory?.nodes[`web${count}`]?.linodeId ?? 0;
    const recorded = (await addedServers.read(snapshots, name)) ?? [];
    const others = recorded.filter((server) => server.linodeId !== linodeId);
    await addedServers.write(snapshots, name, [...others.slice(-20), { linodeId, at: clock.now(), by: run.actor }]);
    return { sentence: `web${count} will be deleted once it has not been needed for ${formatDuration(quietMs)}.` };
  });
  return result;
}
