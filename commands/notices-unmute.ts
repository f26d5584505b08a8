import { z } from "zod";
import { ClusterName } from "#core/cluster/cluster.ts";
import { respond, command } from "#core/command/command.ts";
import { OpsError } from "#core/util/errors.ts";
import { compose } from "#core/util/text.ts";
import { describeMute, KeyWords } from "./shared/mutes.ts";

export default command({
  name: "notices unmute",
  summary: "Unmute the alerts of a cluster",
  access: "operator",
  changes: "cluster",
  input: z.object({ cluster: ClusterName, about: KeyWords }),
  async run(context, { cluster, about }) {
    const lifted = await context.notices.unmute(cluster, about);
    if (lifted === undefined) {
      throw new OpsError({
        code: "not_muted",
        message: `There is no mute for “${about ?? "all"}” of ${cluster}.`,
        hint: "/notices list shows all mutes.",
      });
    }
    const now = context.services.clock.now();
    return respond({ ok: true, verdict: compose`Removed: ${describeMute(lifted, now)}. Problems are reported again.` });
  },
});
