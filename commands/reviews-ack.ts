import { z } from "zod";
import { respond, command } from "#core/command/command.ts";
import { selectListed } from "#core/command/listed.ts";
import { ReviewId } from "#core/command/option.ts";
import { acknowledgeEach } from "./shared/acknowledge.ts";

export default command({
  name: "reviews ack",
  summary: "Confirm that you have reviewed somebody else's break-glass approval",
  access: "operator",
  changes: "card",
  input: z.object({ id: ReviewId }),
  async run({ reviews, runs }, { id }) {
    const acknowledge = async (review: { readonly id: string }) => {
      const { actor: by, reason } = await reviews.acknowledge(review.id);
      return `the break-glass approval by ${by}, whose reason was “${reason}”`;
    };
    const clusterOf = async (runId: string) => (await runs.find(runId, "see").catch(() => null))?.cluster ?? null;
    const open = (await reviews.open()).map(async (review) => ({ ...review, cluster: await clusterOf(review.runId) }));
    const named = selectListed(id, await Promise.all(open));
    if (named !== undefined) return respond(await acknowledgeEach("review", named, acknowledge));
    return respond({ ok: true, verdict: `Reviewed: ${await acknowledge({ id })}.` });
  },
});
