/**
 * What CI is told. curl repeats a request after 408, 429, 500, 502, 503 and 504, so no final answer has one of these statuses. The
 * token may be a customer's: no answer names another site, or the reason of a lock.
 */
import { shortId } from "#core/cards/run-summary.ts";
import type { RunView } from "#core/run/run-events.ts";
import { describeFailure } from "#core/util/errors.ts";
import { endSentence, removeControls } from "#core/util/format.ts";
import { plainText } from "#core/util/text.ts";
import { respond } from "./respond.ts";

export const lockedAnswer = (cluster: string): Response =>
  respond(423, `${cluster} is locked, so nothing was deployed. Run the job again once the lock is removed.`);

/** The journal has masked the secrets in a run. */
export function answerWithRun(run: RunView): Response {
  const name = `Run ${shortId(run.id)}`;
  const { result, failure } = run;
  if (run.finishedAt === null)
    return respond(503, `${name} has not finished yet: ${describeProgress(run)}.`, { "Retry-After": "1" });

  if (run.state === "done" && result?.ok === true)
    return respond(200, `${name} succeeded. ${endSentence(plainText(result.verdict))}`);

  const why = failure === null ? endSentence(plainText(result?.verdict ?? "")) : describeFailure(failure);
  const lines = [
    `${name} ${run.state === "cancelled" ? "was cancelled" : "failed"}. ${why}`,
    failure?.output,
    result?.isPrivate !== true && result?.text,
    `/runs show ${shortId(run.id)} has the details.`,
  ];
  return respond(422, removeControls(lines.filter(Boolean).join("\n")));
}

function describeProgress({ state, steps }: RunView): string {
  if (state === "queued") return "it is waiting for other runs";
  if (state === "waiting") return "it is waiting for a person's approval";
  const step = steps.at(-1);
  return step === undefined ? "it is starting" : `its last step is “${step.title}”`;
}
