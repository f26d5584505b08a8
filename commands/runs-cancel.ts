import { z } from "zod";
import { respond, command } from "#core/command/command.ts";
import { isListNumber } from "#core/command/listed.ts";
import { RunId } from "#core/command/option.ts";
import { OpsError } from "#core/util/errors.ts";
import { compose } from "#core/util/text.ts";
import { isFinished } from "#core/run/run-events.ts";
import { shortId, describeNextSteps, nameRunState } from "#core/cards/run-summary.ts";
import { commandLineOf } from "#core/cards/run-queue-position.ts";

export default command({
  name: "runs cancel",
  summary: "Cancel a queued run, or stop a running one after its current step",
  // The right depends on the run: its requester can cancel it, and everybody who could start or approve it.
  access: "anyone",
  changes: ({ id }) => (isListNumber(id) ? "nothing" : "card"),
  input: z.object({ id: RunId }),
  async run(context, { id }) {
    const run = await context.runs.find(id, "stop");
    const title = commandLineOf(run);
    if (isFinished(run)) {
      throw new OpsError({
        code: "run_ended",
        message: `${title} has already finished: ${nameRunState(run)}.`,
        hint: `/runs show ${shortId(run.id)} shows the result.`,
      });
    }
    // The list may have changed since somebody read the number.
    if (isListNumber(id)) {
      const next = [{ command: `/runs cancel ${shortId(run.id)}`, label: "Cancel it" }];
      return respond({ ok: true, verdict: `Cancel ${title}, started by ${run.actor}?`, next });
    }
    const timing = await context.runs.cancel(run);
    if (timing === "at once") return respond({ ok: true, verdict: `Cancelled ${title}, started by ${run.actor}.` });
    return respond({
      ok: true,
      verdict: compose`${title} stops after the current change; its card then shows what was changed. ${describeNextSteps(run)}`,
      data: { run: run.id },
    });
  },
});
