import { MailUntil, planMailMove, moveMails } from "./steps/move-mails.ts";
import { SiteName } from "#core/settings/hosted-site.ts";
import { ClusterName } from "#core/cluster/blueprint.ts";
import { z } from "zod";
import { playbook } from "#core/run/playbook.ts";
import { ownSite } from "#core/run/site-scope.ts";

/** Queues mails again, regardless of their site's rate limit. */
export const mailSend = playbook({
  name: "mail send",
  summary: "Send the mails of a site that are held, were refused or were deleted",
  access: "operator",
  input: z.object({
    cluster: ClusterName,
    site: SiteName,
    state: z.enum(["held", "refused", "deleted"]).default("held").describe("which ones"),
    until: MailUntil,
  }),
  risk: "reversible",
  scope: ownSite({ isBrief: true }),
  needsBuild: () => false,
  impact: "Sent mails cannot be recalled.",
  plan: (context, move) =>
    planMailMove(context, move, "waiting", (mails) => `Sends ${mails}. Sent mails cannot be recalled.`),
  async run(run, move) {
    const text = await moveMails(run, move, "waiting");
    const next = [{ command: `/mail list ${move.cluster} ${move.site}`, label: "Show what waits" }];
    return {
      ok: true,
      verdict: `The ${move.state} mails of ${move.site} are being sent`,
      next,
      ...(text !== undefined && { text }),
    };
  },
});
