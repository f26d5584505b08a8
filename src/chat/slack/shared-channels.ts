import { type Card, emptyCard } from "#core/cards/card.ts";
import type { ChannelRef, Notifier } from "#core/run/notifier.ts";
import { toDeliveryError } from "./errors.ts";
import type { People } from "./people.ts";

/** What a channel shows that people of other organisations read: that something happens, and nothing about it. */
const hidden = "People from another organisation can read this channel, so Nonet shows nothing more here.";
const elsewhere = "An answer is needed: see your other channels, or the console.";

function hideContent({ state, question, startedAt, endedAt }: Card): Card {
  const nextStep = question === null ? null : elsewhere;
  return { ...emptyCard, title: "Nonet", state, verdict: hidden, nextStep, startedAt, endedAt };
}

/**
 * Looks at what a channel has become before anything is posted to it: a channel of the team can be shared with another
 * organisation at any time. `onShared` is told of it at each message.
 */
export function hideFromOthers(
  notifier: Notifier,
  people: Pick<People, "checkChannel">,
  onShared: (channelRef: ChannelRef) => void,
): Notifier {
  const isShared = async (channelRef: ChannelRef): Promise<boolean> => {
    const { external, denial } = await people
      .checkChannel(channelRef.slice("slack:".length))
      .catch((error: unknown) => {
        // Slack's own error decides when it is tried again.
        throw toDeliveryError(error instanceof Error ? (error.cause ?? error) : error);
      });
    // Nothing can be posted where the bot is not; Slack says why.
    const shared = external && denial === undefined;
    if (shared) onShared(channelRef);
    return shared;
  };
  const cardFor = async (card: Card, channelRef: ChannelRef): Promise<Card> =>
    (await isShared(channelRef)) ? hideContent(card) : card;
  return {
    ...notifier,
    post: async (card, delivery) => notifier.post(await cardFor(card, delivery.channelRef), delivery),
    update: async (id, card, delivery) => notifier.update(id, await cardFor(card, delivery.channelRef), delivery),
    reply: async (message, id, delivery) => {
      if (!(await isShared(delivery.channelRef))) await notifier.reply(message, id, delivery);
    },
  };
}
