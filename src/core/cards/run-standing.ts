import { describeRequirement } from "../run/approval-requirement.ts";
import { formatAgo } from "../util/format.ts";
import { plainText } from "../util/text.ts";
import type { RunView } from "../run/run-events.ts";
import { describeRunState } from "./run-summary.ts";

/** Who asked for a run, since when, and what it waits for. `reader` is a person's name, `now` in milliseconds since 1970. */
export function describeStanding(run: RunView, reader: string, now: number): string {
  const asked = `${run.actor === reader ? "You" : run.actor} requested this ${formatAgo(now - Date.parse(run.queuedAt))}.`;
  return `${asked} ${describeWait(run, reader)}`;
}

function describeWait(run: RunView, reader: string): string {
  const { approval, state } = run;
  if (state !== "waiting" || approval === null) return plainText(describeRunState(run)) || "It is running.";
  const { need, votes, requester } = approval;
  const limit = `until ${approval.expiresAt.slice(11, 16)} UTC`;
  const isReaders = need.who.includes(reader) && votes.every(({ actor }) => actor !== reader);
  return isReaders
    ? `It is waiting for your approval ${limit}.`
    : `${describeRequirement(need, votes, requester)} It stays open ${limit}.`;
}
