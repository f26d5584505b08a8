import { z } from "zod";
import { loadBlueprint } from "#playbooks/steps/load-cluster.ts";
import { ClusterName } from "#core/cluster/cluster.ts";
import { respond, command } from "#core/command/command.ts";
import { freeText } from "#core/command/option.ts";
import { isMuted } from "#core/monitoring/monitoring.ts";
import { describeMute, KeyWords, MuteDuration } from "./shared/mutes.ts";
import { compose } from "#core/util/text.ts";

export default command({
  name: "notices mute",
  summary: "Mute the alerts of a cluster for a while",
  access: "operator",
  changes: "cluster",
  input: z.object({ cluster: ClusterName, for: MuteDuration, about: KeyWords, reason: freeText }),
  async run(context, { cluster, for: milliseconds, about, reason }) {
    await loadBlueprint(context, cluster);
    const mute = await context.notices.mute({ cluster, about, reason }, milliseconds);
    const { open = [] } = (await context.services.monitor.round(cluster)) ?? {};
    const muted = open.filter(({ key, told }) => !told && isMuted([mute], key));
    const text = muted.map(({ title }) => `muted now: ${title}`).join("\n");
    const verdict = compose`${describeMute(mute, context.services.clock.now())}. Remaining problems are reported when the mute ends.`;
    return respond({ ok: true, verdict, ...(text === "" ? {} : { text }) });
  },
});
