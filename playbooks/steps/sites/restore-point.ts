import { z } from "zod";
import type { SuggestedCommand } from "../../../src/core/action.ts";
import type { Cluster } from "../../../src/core/cluster.ts";
import type { HostedSite } from "../../../src/core/hosted-site.ts";
import { formatMoment, ownZone } from "../../../src/core/moment.ts";
import type { Run } from "../../../src/core/playbook.ts";

/**
 * Notes the moment before something changes a site of which there is no copy. Returns what brings it back from the backups; nothing where the
 * cluster has none.
 */
export async function noteRestorePoint(run: Run, cluster: Cluster, site: HostedSite): Promise<SuggestedCommand[]> {
  const { name } = cluster.blueprint;
  const moment = await run.step(
    { name: "restore point", title: "Look for backups", value: z.string().nullable() },
    async () => {
      if ((await run.services.vault.backups.read(name)) === null) return { sentence: "There are none.", value: null };
      const value = formatMoment({ at: run.services.clock.now(), zone: ownZone() });
      return { sentence: `What was there at ${value} can come back.`, value };
    },
  );
  if (moment === null) return [];
  return [{ command: `/site restore ${name} ${site.name} ${moment}`, label: "Bring back what was there" }];
}
