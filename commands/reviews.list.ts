import { z } from "zod";
import { respond, command } from "../src/core/command.ts";
import { shortId } from "../src/core/cards/run-summary.ts";
import { formatAgo, pluralize } from "../src/core/format.ts";

export default command({
  name: "reviews list",
  summary: "List break-glass approvals that still need a review",
  access: "viewer",
  input: z.object({}),
  async run({ reviews, services }) {
    const open = await reviews.open();
    const now = services.clock.now();
    const rows = open.map(({ id, actor, at, reason, runId }, index) => {
      return [reason, actor, formatAgo(now - Date.parse(at)), shortId(runId), String(index + 1), id];
    });
    return respond({
      ok: true,
      verdict: open.length === 0 ? "No open reviews." : `${pluralize(open.length, "open review")}.`,
      ...(open.length === 0 ? {} : { table: { columns: ["reason", "by", "at", "run", "no.", "id"], rows } }),
      next: open.slice(0, 3).map(({ id }) => ({ command: `/reviews ack ${id}`, label: `Acknowledge ${id}` })),
    });
  },
});
