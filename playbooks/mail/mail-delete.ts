import { MailUntil, planMailMove, moveMails } from "./steps/move-mails.ts";
import { joinSentences } from "../steps/join-text.ts";
import { SiteName } from "#core/settings/hosted-site.ts";
import { ClusterName } from "#core/cluster/blueprint.ts";
import { z } from "zod";
import { playbook } from "#core/run/playbook.ts";
import { ownSite } from "#core/run/site-scope.ts";

/** Moves mails to the trash, which is emptied after a week. */
export const mailDelete = playbook({
  name: "mail delete",
  summary: "Delete the mails of a site that are held or were refused",
  access: "operator",
  input: z.object({
    cluster: ClusterName,
    site: SiteName,
    state: z.enum(["held", "refused"]).default("held").describe("which ones"),
    until: MailUntil,
  }),
  risk: "reversible",
  scope: ownSite({ isBrief: true }),
  needsBuild: () => false,
  impact: "No outage expected.",
  plan: (context, move) =>
    planMailMove(context, move, "deleted", (mails) => `Deletes ${mails}. They can still be sent for seven days.`),
  async run(run, move) {
    const leftOut = await moveMails(run, move, "deleted");
    const undo = `For seven days, /mail send ${move.cluster} ${move.site} deleted can still send the deleted mails.`;
    return { ok: true, verdict: `Deleted the ${move.state} mails of ${move.site}`, text: joinSentences(undo, leftOut) };
  },
});
