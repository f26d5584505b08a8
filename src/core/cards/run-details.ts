import { describeFailure } from "../util/errors.ts";
import { formatElapsed } from "../util/format.ts";
import { compose, plainText, toPlain } from "../util/text.ts";
import type { PlainResult, Result } from "../run/playbook.ts";
import type { RunView } from "../run/run-events.ts";
import { describeLosses } from "./impact.ts";
import { formatPlan } from "./plan-lines.ts";
import { commandLineOf } from "./run-queue-position.ts";
import { describeRunState } from "./run-summary.ts";
import type { Table } from "./table.ts";
import { withheldNote } from "../run/visibility.ts";
import { hasPrivateLink } from "./channel-card.ts";

/** All that a run planned, found and did, of which its card shows the most important. */
export function runDetails(view: RunView): Result {
  const { approval, result, losses } = view;
  const plan = approval?.plan ?? null;
  const text = [
    plainText(describeLosses(losses ?? [])),
    ...(result === null
      ? (plan?.explanation ?? [])
      : [result.confidential, result.text, ...listOtherLinks(toPlain(result))]),
    view.isRestricted && withheldNote,
  ]
    .filter(Boolean)
    .join("\n");
  const isTableLeftOut = result?.brief?.table !== undefined || result?.isPrivate === true;
  const table = (isTableLeftOut ? result?.table : undefined) ?? stepTable(view);
  return {
    ok: true,
    verdict: compose`${commandLineOf(view)}: ${describeRunState(view) || view.state}`,
    ...((!view.isRestricted || view.steps.length > 0) && { table }),
    ...(text !== "" && { text }),
    diff: result?.diff ?? (plan === null ? [] : formatPlan(plan)),
    data: { losses: losses ?? null },
  };
}

/** What a channel's card shows without its private link, apart from the verdict and the text. */
const listOtherLinks = ({ brief, manualStep }: PlainResult): string[] =>
  [brief?.verdict, ...(brief?.facts ?? []).map((fact) => fact.join(": ")), manualStep].flatMap((text) =>
    text !== undefined && hasPrivateLink(text) ? text : [],
  );

const stepTable = ({ steps }: RunView): Table => ({
  columns: ["step", "result", "time"],
  rows: steps.map(({ title, state, sentence, failure, seconds }) => [
    title,
    failure === null ? plainText(sentence) || state : describeFailure(failure),
    seconds === null ? "" : formatElapsed(seconds * 1000),
  ]),
});
