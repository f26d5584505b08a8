import type { PlainResult } from "../run/playbook.ts";
import type { RunView } from "../run/run-events.ts";
import { describeRunState } from "./run-summary.ts";
import { plainText, toPlain } from "../util/text.ts";

/** How a run ended, also when it did not come to its own end; `null` while it goes on. */
export function resultOf(view: RunView): PlainResult | null {
  if (view.finishedAt === null) return null;
  const verdict = plainText(describeRunState(view));
  const data = {
    run: view.id,
    changed: view.changed,
    state: view.state,
    ...(view.failure && { code: view.failure.code }),
  };
  const { result } = view;
  if (result === null) return { ok: false, verdict, data, ...(view.failure?.next && { next: view.failure.next }) };
  const own = typeof result.data === "object" && result.data !== null && !Array.isArray(result.data) ? result.data : {};
  return { ...toPlain(result), data: { ...data, ...own } };
}
