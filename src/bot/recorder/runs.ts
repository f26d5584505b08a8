import { z } from "zod";
import { Table } from "#core/cards/table.ts";
import type { RunEvent } from "#core/run/run-events.ts";
import { plainText, toPlain } from "#core/util/text.ts";

/** The playbooks of a trial at Linode. They speak of machines, whereas others may quote the data of sites. */
const recordedPlaybooks = new Set(["build", "cluster drill", "destroy"]);
const most = { runs: 10, sentences: 6 };

const RecordedStep = z.object({
  name: z.string(),
  at: z.string(),
  /** Null until it ends. */
  seconds: z.number().nullable(),
  /** What it found and did, or the code of its failure. */
  sentences: z.array(z.string()),
});
export type RecordedStep = z.infer<typeof RecordedStep>;

export const RecordedRun = z.object({
  id: z.string(),
  playbook: z.string(),
  /** Of the bot that began it. */
  version: z.string(),
  at: z.string(),
  steps: z.array(RecordedStep),
  /** Null until it ends. */
  end: z
    .object({ outcome: z.string(), seconds: z.number(), verdict: z.string().nullable(), table: Table.nullable() })
    .nullable(),
});
export type RecordedRun = z.infer<typeof RecordedRun>;

/** Applies an event to the last runs, of which the newest is first. Returns the same list if the event is not recorded. */
export function recordEvent(runs: readonly RecordedRun[], event: RunEvent, version: string): readonly RecordedRun[] {
  const { runId: id, at } = event;
  const known = runs.find((run) => run.id === id);
  if (known !== undefined) return runs.map((run) => (run === known ? updateRun(run, event) : run));
  if (event.kind !== "run.queued" || !recordedPlaybooks.has(event.playbook)) return runs;
  return [{ id, playbook: event.playbook, version, at, steps: [], end: null }, ...runs].slice(0, most.runs);
}

function updateRun(run: RecordedRun, event: RunEvent): RecordedRun {
  const addSentence = (name: string, sentence: string, seconds: number | null) => ({
    ...run,
    steps: run.steps.map((step) =>
      step.name === name ? { ...step, seconds, sentences: joinSentence(step.sentences, sentence) } : step,
    ),
  });
  if (event.kind === "step.started") {
    // A step begins again after an interruption.
    const others = run.steps.filter(({ name }) => name !== event.name);
    return { ...run, steps: [...others, { name: event.name, at: event.at, seconds: null, sentences: [] }] };
  }
  if (event.kind === "step.said" && event.isFinding === true)
    return addSentence(event.name, plainText(event.sentence), null);
  if (event.kind === "step.finished") return addSentence(event.name, plainText(event.sentence), event.seconds);
  if (event.kind === "step.failed") return addSentence(event.name, `Failed: ${event.failure.code}.`, event.seconds);
  if (event.kind !== "run.finished") return run;
  const { result, seconds } = toPlain(event);
  const outcome = result?.ok === false ? "not ok" : event.outcome;
  return { ...run, end: { outcome, seconds, verdict: result?.verdict ?? null, table: result?.table ?? null } };
}

/** A step that waits repeats itself with other figures: only the last of those is kept. */
function joinSentence(sentences: readonly string[], latest: string): string[] {
  const removeFigures = (sentence: string) => sentence.replaceAll(/\b\d+/g, "");
  const others = sentences.filter((sentence) => removeFigures(sentence) !== removeFigures(latest));
  return [...others, latest].slice(-most.sentences);
}
