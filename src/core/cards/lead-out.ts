import { commandActions, type CardAction, type SuggestedCommand } from "../command/action.ts";
import type { Standing } from "../monitoring/standing.ts";
import type { RunView } from "../run/run-events.ts";
import type { Card } from "./card.ts";
import { commandLineOf } from "./run-queue-position.ts";
import { compose } from "../util/text.ts";
import { asCommand } from "../util/spans.ts";

/** `db1` of `/node rejoin prod db1`, or else the whole command. */
const findTarget = (command: string): string => /^\/node \S+ \S+ (\S+)/.exec(command)?.[1] ?? command;

/** The repair that has to come before a second attempt. Where that is about its own node, the run knows better what helps. */
function findFirstRepair(run: RunView, { repairs: [repair] }: Standing): SuggestedCommand | undefined {
  return repair === undefined || findTarget(repair.command) === findTarget(commandLineOf(run)) ? undefined : repair;
}

/** The card about a finished run, in a cluster where something is wrong. If the run has failed, its first button repairs that. */
export function leadOut(card: Card, run: RunView, standing: Standing | null): Card {
  if (standing === null) return card;
  // Below the card of a change, a line says the rest.
  if (card.state === "done") return standing.isOutage && run.risk === "read" ? { ...card, state: "asking" } : card;
  if (run.failure === null && run.result?.ok !== false) return card;
  // A run that only reads has said it already.
  const told = run.risk === "read" ? card : { ...card, impact: standing.text };
  const repair = findFirstRepair(run, standing);
  const [first] = commandActions(repair === undefined ? [] : [repair]);
  if (repair === undefined || first === undefined) return told;
  const others = card.actions
    .filter(({ label }) => label !== first.label)
    .map((action): CardAction => ({ ...action, style: "plain" }));
  return {
    ...told,
    nextStep: compose`Next step: “${repair.label}” (${asCommand(repair.command)})`,
    actions: [{ ...first, style: "primary" }, ...others],
  };
}
