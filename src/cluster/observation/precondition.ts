import { SuggestedCommand } from "../../core/command/action.ts";
import { z } from "zod";
import { matchesKeyPrefix } from "../../core/monitoring/monitoring.ts";
import type { Finding } from "./finding.ts";

/** The error code of a check that failed, and what to do. */
export const Refusal = z.object({
  code: z.string(),
  hint: z.string().exactOptional(),
  next: z.array(SuggestedCommand).exactOptional(),
});

/** The result of one check before a failover; without `refusal` when it passed. */
export const Precondition = z.object({
  ...{ name: z.string(), title: z.string(), finding: z.string() },
  refusal: Refusal.exactOptional(),
});
export type Precondition = Readonly<z.infer<typeof Precondition>>;

/** What one check finds. */
export type CheckOutcome = Pick<Precondition, "finding" | "refusal">;

/** A failed check. @param hint what to do */
export const blockingFinding = (code: string, finding: string, hint: string) => ({ finding, refusal: { code, hint } });

/**
 * What findings stop, by the first words of their keys: the error code, and what to do about the node that the key ends with.
 * `null` for nodes that do not matter.
 */
export type Stops = readonly (readonly [prefix: string, code: string, hint: (node: string) => string | null])[];

/** Nothing may move or leave while Pacemaker fences a node. */
export const pendingFencing: Stops[number] = [
  "pending",
  "under_way",
  () => "Wait until it has finished, then run the command again.",
];

/** The first of these reasons that is among the findings, as a failed check. */
export function findStop(findings: readonly Finding[], stops: Stops): ReturnType<typeof blockingFinding> | undefined {
  for (const [prefix, code, describeHint] of stops) {
    for (const { about = "", message, reason } of findings) {
      if (prefix !== "" && !matchesKeyPrefix(prefix, about)) continue;
      const hint = describeHint(about.split(" ").at(-1) ?? "");
      if (hint === null) continue;
      return blockingFinding(code, `${toSentenceStart(message)}${reason === undefined ? "" : `: ${reason}`}.`, hint);
    }
  }
  return undefined;
}

/** Names of nodes and resources keep their small letters. */
const toSentenceStart = (message: string): string =>
  message.replace(/^(the|no|errant|fencing)\b/, (word) => word.charAt(0).toUpperCase() + word.slice(1));
