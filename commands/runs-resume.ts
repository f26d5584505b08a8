import { z } from "zod";
import { command } from "#core/command/command.ts";
import { RunId } from "#core/command/option.ts";
import { OpsError } from "#core/util/errors.ts";
import { compose } from "#core/util/text.ts";
import { isFinished, type RunView } from "#core/run/run-events.ts";
import { shortId } from "#core/cards/run-summary.ts";
import { commandLineOf } from "#core/cards/run-queue-position.ts";

export default command({
  name: "runs resume",
  summary: "Resume a run that failed or was cancelled",
  // Takes the right to the command that started the run.
  access: "anyone",
  changes: "card",
  input: z.object({ id: RunId }),
  async run(context, { id }) {
    const run = await context.runs.find(id, "repeat");
    requireResumable(run);
    return context.runs.repeat(run, true);
  },
});

function requireResumable(run: RunView): void {
  const short = shortId(run.id);
  if (!isFinished(run)) {
    throw new OpsError({
      code: "run_unfinished",
      message: `${commandLineOf(run)} has not finished, so it cannot be resumed.`,
      hint: `/runs show ${short} shows its progress.`,
    });
  }
  if (run.state !== "done" || run.result?.ok !== true) return;
  throw new OpsError({
    code: "run_ended_well",
    message: compose`${commandLineOf(run)} was successful: ${run.result.verdict}`,
    hint: `/runs retry ${short} runs it again.`,
  });
}
