import { z } from "zod";
import { readMissingSafeguards } from "#playbooks/cluster/steps/missing-safeguards.ts";
import { describeMissingSafeguards } from "#playbooks/cluster/steps/safeguard-advice.ts";
import { loadBlueprint } from "#playbooks/steps/load-cluster.ts";
import { warnIf } from "#core/cards/result-state.ts";
import { ClusterName } from "#core/cluster/cluster.ts";
import { command, respond } from "#core/command/command.ts";
import { pluralize } from "#core/util/format.ts";

export default command({
  name: "cluster safeguards",
  summary: "List what a cluster still lacks before production, with the YAML to add",
  access: "viewer",
  changes: "nothing",
  input: z.object({ cluster: ClusterName }),
  async run(context, { cluster }) {
    await loadBlueprint(context, cluster);
    const missing = await readMissingSafeguards(context.services, cluster);
    const data = { missing: missing.map(({ name }) => name) };
    if (missing.length === 0)
      return respond({ ok: true, verdict: `${cluster} has all safeguards, apart from any that were declined.`, data });
    const verdict = `Before production, ${cluster} still lacks ${pluralize(missing.length, "safeguard")}.`;
    return respond(
      warnIf(true, { ok: true, verdict, text: describeMissingSafeguards(cluster, missing).join("\n"), data }),
    );
  },
});
