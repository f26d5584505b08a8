import { isBadNews, isUnderWay, type Button, type Channel, type Message, type Person } from "./channel.ts";

/** A button that a card puts forward. */
export interface Offer {
  readonly message: Message;
  readonly button: Button;
}

/** The buttons that do something about the cluster. Those that only silence or show are plain, or acknowledge. */
export const listOffers = (message: Message): Offer[] =>
  message.buttons
    .filter(({ id, style }) => style !== "plain" && !id.startsWith("acknowledge:"))
    .map((button) => ({ message, button }));

/** Seconds within which a press is answered, and a run ends. */
const patience = { answer: 30, run: 1200 };

/**
 * Two operators who see nothing but the channel, and can only press its buttons: alice asks, and bob approves.
 * @param isAcceptable whether they approve the plan on a card; else they reject it
 */
export function createPlayer(
  channel: Omit<Channel, "type">,
  log: (line: string) => void,
  isAcceptable: (card: Message) => boolean = () => true,
) {
  const pressed = new Set<string>();
  const identify = ({ message, button }: Offer) => `${message.id} ${button.id} ${button.label}`;
  const findQuestion = (): Offer | undefined =>
    channel
      .read()
      .flatMap(listOffers)
      .findLast(({ button }) => button.id.startsWith("approve:"));

  async function press(person: Person, offer: Offer): Promise<void> {
    pressed.add(identify(offer));
    log(`${person} presses [${offer.button.label}] on “${offer.message.lines[0]}”`);
    await channel.press(person, offer.message, offer.button);
  }

  /** Answers the open question, if there is one. alice does so too where bob's word is not enough. */
  async function approve(): Promise<void> {
    const id = findQuestion()?.button.id;
    for (const person of ["bob", "alice"] as const) {
      const question = findQuestion();
      if (question === undefined || question.button.id !== id) return;
      const { message, button } = question;
      const rejection = message.buttons.find((one) => one.id.startsWith("refuse:"));
      await press(person, { message, button: isAcceptable(message) ? button : (rejection ?? button) });
      await channel.waitFor(10, () => findQuestion()?.button.id !== id);
    }
  }

  /** Waits until no run is under way, or one asks. */
  const waitForRuns = () =>
    channel.waitFor(patience.run, () => findQuestion() !== undefined || !channel.read().some(isUnderWay));

  return {
    findQuestion,
    approve,
    waitForRuns,
    /**
     * The first button of the lowest card that has one. Bad news comes before good news, whose button may be an undo. No
     * button is pressed twice while there is another.
     */
    chooseOffer(): Offer | undefined {
      const cards = channel.read().toReversed();
      const urgent = cards.filter(isBadNews).flatMap((card) => listOffers(card).slice(0, 1));
      const others = cards.filter((card) => !isBadNews(card)).flatMap((card) => listOffers(card).slice(0, 1));
      return [...urgent, ...others].find((offer) => !pressed.has(identify(offer))) ?? urgent[0];
    },
    /** Presses, and waits until the run that this starts asks or ends. Returns whether there was any answer. */
    async take(offer: Offer): Promise<boolean> {
      const count = () => channel.read().length + channel.readAnswers().length;
      const before = count();
      await press("alice", offer);
      const isAnswered = await channel.waitFor(patience.answer, () => count() > before);
      await waitForRuns();
      return isAnswered;
    },
    /** Approves what is asked, until the runs have ended. A plan that keeps changing is given up. */
    async finishRuns(): Promise<void> {
      await waitForRuns();
      for (let asked = 0; asked < 5 && findQuestion() !== undefined; asked += 1) {
        await approve();
        await waitForRuns();
      }
    },
  };
}
