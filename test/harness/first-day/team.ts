import type { OpsChannel, Person, ShownCard } from "./channel.ts";

/** Opens the database to the internet. */
export const strayRule = "-A INPUT -p tcp -m tcp --dport 3306 -j ACCEPT";

/** The sign of its title, which is its first text. */
const findSign = ({ content }: ShownCard) => /"(?:text|content)":"[#* ]*(.)/u.exec(content)?.[1];
const isGood = (card: ShownCard) => findSign(card) === "✓";
const hasFailed = (card: ShownCard) => findSign(card) === "❌";
const hasApprove = ({ content }: ShownCard) => content.includes('"Approve"');

/** People who work in a channel, and know only what it shows. alice asks for changes, and `approver` approves them. */
export function createTeam(channel: OpsChannel, approver: Person, patienceMs: number) {
  /** @throws Error with the newest cards if there is none in time, or a run fails. */
  async function waitForCard(what: string, isWanted: (card: ShownCard) => boolean): Promise<ShownCard> {
    const late = Promise.withResolvers<void>();
    const timer = setTimeout(late.resolve, patienceMs);
    await Promise.race([
      channel.until(() => channel.listCards().some((card) => isWanted(card) || hasFailed(card))),
      late.promise,
    ]);
    clearTimeout(timer);
    const cards = channel.listCards();
    const found = cards.findLast(isWanted);
    if (found !== undefined) return found;
    throw new Error(
      [`The channel does not show ${what}.`, ...cards.slice(-3).map(({ content }) => content)].join("\n"),
    );
  }

  /** Returns the first card of this kind that follows an action. */
  async function waitAfter(act: () => Promise<unknown>, what: string, isWanted: (card: ShownCard) => boolean) {
    const earlier = new Set(channel.listCards().map(({ id }) => id));
    await act();
    return waitForCard(what, (card) => !earlier.has(card.id) && isWanted(card));
  }

  const waitUntilGood = ({ id }: ShownCard) => waitForCard("a good end", (card) => card.id === id && isGood(card));

  /** Approves the plan that follows an action. Returns the card of its success. */
  async function approve(act: () => Promise<unknown>): Promise<ShownCard> {
    const plan = await waitAfter(act, "a plan", hasApprove);
    await plan.click(approver, "Approve");
    return waitUntilGood(plan);
  }

  /** Waits for the alert about `strayRule`, with its line and a mention, and repairs it by its button. Returns the all-clear. */
  async function repairFirewall(addRule: () => Promise<unknown>): Promise<ShownCard> {
    const isAlert = ({ content, hasMention }: ShownCard) => hasMention && content.includes(strayRule);
    const alert = await waitAfter(addRule, "an alert with its diff and a mention", isAlert);
    await approve(() => alert.click("alice", "Restore the declared rules"));
    return waitUntilGood(alert);
  }

  const change = (command: string) => approve(() => channel.type("alice", command));
  return { change, repairFirewall, waitAfter, waitUntilGood };
}
