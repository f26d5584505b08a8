import { emptyCard, type Card } from "../core/cards/card.ts";
import { UndeliverableError } from "../core/run/notifier.ts";

/** Only the words and buttons that people need in order to act. A plan stays whole, because its approval says that it was seen. */
function shortenCard({ title, state, verdict, nextStep, question, diff, actions, endedAt }: Card): Card {
  const facts = [["shortened", "The chat refused the full card."]] as const;
  const shown = { title, state, verdict, nextStep, question, facts, actions, endedAt };
  return { ...emptyCard, ...shown, diff: question === null ? [] : diff };
}

/** Sends a card, and a short one if the chat refuses it: Slack and Discord also refuse what their documentation allows. */
export async function sendOrShorten<T>(card: Card, send: (card: Card) => Promise<T>): Promise<T> {
  try {
    return await send(card);
  } catch (error) {
    if (!(error instanceof UndeliverableError)) throw error;
    return send(shortenCard(card));
  }
}
