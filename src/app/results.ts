import { commandActions, listNextSteps } from "#core/command/action.ts";
import { type Card, emptyCard } from "#core/cards/card.ts";
import { joinWithOr } from "#core/util/format.ts";
import { compose } from "#core/util/text.ts";
import { asCommand } from "#core/util/spans.ts";
import type { Result } from "#core/run/playbook.ts";
import { toCardTable } from "#core/cards/table.ts";
import { findResultState } from "#core/cards/result-state.ts";

/** The card of an answer at once. */
export function resultCard(title: string, result: Result): Card {
  const { next = [] } = result;
  const steps = listNextSteps(next);
  return {
    ...emptyCard,
    title,
    state: findResultState(result),
    verdict: result.verdict,
    nextStep: steps.length === 0 ? null : compose`Next step: ${joinWithOr(steps.map(asCommand))}`,
    table: toCardTable(result.table),
    text: result.text ?? null,
    diff: result.diff ?? [],
    actions: commandActions(next),
  };
}
