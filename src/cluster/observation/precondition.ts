import { SuggestedCommand } from "#core/command/action.ts";
import { z } from "zod";
import type { AlertKind } from "#core/monitoring/alert-kinds.ts";
import type { Finding } from "./finding.ts";

/** The error code of a check that failed, and what to do. */
export const Refusal = z.object({
  code: z.string(),
  hint: z.string().exactOptional(),
  next: z.array(SuggestedCommand).exactOptional(),
});

/** The result of one check before a failover; without `refusal` when it passed. */
export const Precondition = z.object({
  name: z.string(),
  title: z.string(),
  finding: z.string(),
  refusal: Refusal.exactOptional(),
});
export type Precondition = Readonly<z.infer<typeof Precondition>>;

/** What one check finds. */
export type CheckOutcome = Pick<Precondition, "finding" | "refusal">;

/** A failed check. @param hint what to do */
export const blockingFinding = (code: string, finding: string, hint: string) => ({ finding, refusal: { code, hint } });

/**
 * The findings that block an action. Each entry has a kind of finding, the error code, and a function that
 * returns the hint for the finding's node, or `null` if that node does not block the action.
 */
export type Stops = readonly (readonly [kind: AlertKind, code: string, hint: (node: string) => string | null])[];

/** No failover may start, and no node may leave its pair, while Pacemaker is fencing a node. */
export const pendingFencing: Stops[number] = [
  "fencing pending",
  "under_way",
  () => "Wait until it has finished, then run the command again.",
];

/** Returns a failed check for the first entry of `stops` that matches a finding. */
export function findStop(findings: readonly Finding[], stops: Stops): ReturnType<typeof blockingFinding> | undefined {
  for (const [kind, code, describeHint] of stops) {
    for (const { subject, message, reason } of findings) {
      if (subject?.kind !== kind) continue;
      const hint = describeHint(subject.node ?? "");
      if (hint === null) continue;
      return blockingFinding(code, `${toSentenceStart(message)}${reason === undefined ? "" : `: ${reason}`}.`, hint);
    }
  }
  return undefined;
}

/** Capitalizes a message that begins with an ordinary word. Names of nodes and resources stay in lower case. */
const toSentenceStart = (message: string): string =>
  message.replace(/^(the|no|errant|fencing)\b/, (word) => word.charAt(0).toUpperCase() + word.slice(1));
