import { setTimeout } from "node:timers/promises";
import { checkHeadline, checkRepairButtons, checkTakeovers, isAlertCard } from "./card-checks.ts";
import { isBadNews, namesNode, type Channel, type Message } from "./channel.ts";
import { checkLastMessage, checkLeftButtons, type Violation } from "./checks.ts";
import type { InflictedFault } from "./faults.ts";
import { listOffers } from "./player.ts";
import { checkScreen } from "./screen-checks.ts";
import type { Screen } from "./screens.ts";
import type { World } from "./simulated-world.ts";
import { createStruckFaults, hasLookedFor } from "./struck-faults.ts";
import type { Transcript } from "./transcript.ts";

/** In rounds of monitoring. */
const limits = {
  /** For the message about a fault. Rounds count only if they look for it, and no run changes the cluster. */
  report: 2,
  /** The same, however few of them count. */
  longestReport: 30,
  /** Without news, after which the channel is quiet. */
  quiet: 2,
  /** For the all-clear of a healthy cluster. */
  allClear: 12,
};
/** For a message to get from a round into the channel, which takes one a second. */
const deliverySeconds = 3;
/** For the mention below it: Discord takes five messages or edits of a channel in five seconds. */
const mentionSeconds = 10;

/** Breaks the cluster, and compares the channel, the web console and `/cluster status` with the real state. */
export function createJudge(
  world: World,
  channel: Channel,
  readScreens: () => Promise<Screen[]>,
  transcript: Transcript,
) {
  const violations: Violation[] = [];
  const reports: Promise<void>[] = [];
  const comparisons: Promise<void>[] = [];
  const struck = createStruckFaults();
  const repairs = new Set<string>();
  const seen = new Set<string>();
  channel.watch(() => {
    const messages = channel.read();
    for (const { button } of messages.filter(isBadNews).flatMap(listOffers)) repairs.add(button.label);
    // Discord first gets a plain line for the notification, which then becomes the card.
    for (const message of messages.filter(({ id, buttons }) => !seen.has(id) && buttons.length > 0)) {
      seen.add(message.id);
      if (isAlertCard(message)) record(...checkHeadline(message, struck.takeNews(message)));
    }
  });
  world.onRound(async (round) => struck.noteRound(round, await world.readTruth()));

  function record(...found: readonly Violation[]): void {
    for (const violation of found) {
      if (violations.some(({ code, detail }) => code === violation.code && detail === violation.detail)) continue;
      violations.push(violation);
      transcript.note(`VIOLATION ${violation.code}: ${violation.detail}`);
    }
  }

  /**
   * Reads the screens while the play goes on, because waiting for them would move all later faults. Returns no violations if the
   * cluster has changed meanwhile.
   */
  async function compareScreens(): Promise<Violation[]> {
    const countEvents = () => world.countChanges() + struck.count();
    const [events, truth] = [countEvents(), await world.readTruth()];
    const noticeable = struck.listNoticeable(truth);
    const screens = await readScreens();
    return countEvents() === events ? screens.flatMap((screen) => checkScreen(screen, truth, noticeable)) : [];
  }

  function recordLater(comparison: Promise<Violation[]>): void {
    const recorded = comparison.then((found) => record(...found));
    // Its failure is thrown by `waitForScreens`.
    recorded.catch(() => undefined);
    comparisons.push(recorded);
  }

  /** Waits until a fault is reported, or that is overdue, or it was repaired before. */
  async function expectReport(fault: InflictedFault, nodes: readonly string[], at: number): Promise<void> {
    const earlier = new Set(channel.read().map(({ id }) => id));
    const isReport = (message: Message) =>
      !earlier.has(message.id) &&
      (isBadNews(message) || message.sign === "none") &&
      struck.listNodesAround(at).some((node) => namesNode(message, node));
    let report: Message | undefined;
    // It may be an all-clear by the next round.
    channel.watch(() => (report ??= channel.read().find(isReport)));
    for (let [counted, all] = [0, 0]; counted < limits.report && all < limits.longestReport; all += 1) {
      const round = await world.waitForRound();
      const { wrong } = await world.readTruth();
      if (report !== undefined) break;
      if (!nodes.some((node) => wrong.includes(`${fault} ${node}`))) return;
      if (hasLookedFor(fault, at, round)) counted += 1;
    }
    await channel.waitFor(deliverySeconds, () => report !== undefined);
    const [found, detail] = [report, `${fault} ${nodes.join(", ")}`];
    if (found === undefined) return record({ code: "no_new_message", detail });
    // An alert that becomes critical calls people with a line in the channel.
    const hasCalled = () => [found, ...channel.read().filter(isReport)].some((one) => channel.hasMentioned(one));
    if (found.sign === "alarm" && !(await channel.waitFor(mentionSeconds, hasCalled)))
      record({ code: "no_mention", detail });
  }

  /** @param duringLastPause called after each round that ends the wait unless it brings news */
  async function waitUntilQuiet(duringLastPause?: () => void): Promise<void> {
    await Promise.all(reports);
    for (let [calm, all] = [0, 0]; calm < limits.quiet && all < limits.longestReport; all += 1) {
      const before = transcript.getChangedAt();
      await world.waitForRound();
      if (calm === limits.quiet - 1) duringLastPause?.();
      await setTimeout(deliverySeconds * 1000);
      calm = transcript.getChangedAt() === before ? calm + 1 : 0;
    }
  }

  return {
    violations,
    record,
    countFaults: struck.count,
    async strike(fault: InflictedFault, target: string): Promise<void> {
      const nodes = await world.inflict(fault, target);
      transcript.note(`FAULT ${fault} ${nodes.join(", ") || `finds nothing to break on ${target}`}`);
      if (nodes.length === 0) return;
      struck.add(fault, nodes, Date.now());
      reports.push(expectReport(fault, nodes, Date.now()));
    },
    /** Judges the channel and the screens of a broken cluster, once the channel is quiet. */
    async judgeBroken(): Promise<void> {
      let screens: Promise<Violation[]> | undefined;
      await waitUntilQuiet(() => {
        screens = compareScreens();
        // If this round brings news, the comparison came too early, and only its failure counts.
        recordLater(screens.then(() => []));
      });
      const [messages, truth] = [channel.read(), await world.readTruth()];
      if (truth.wrong.length === 0) return;
      record(
        ...checkLastMessage(messages.at(-1), truth),
        ...checkRepairButtons(messages, truth, struck.listNoticeable(truth)),
        ...checkTakeovers(messages, truth),
      );
      if (screens !== undefined) recordLater(screens);
    },
    /** Waits for the all-clear of a healthy cluster, judges the channel if that does not come, and judges the screens. */
    async judgeHealthy(): Promise<void> {
      const truth = await world.readTruth();
      const check = () => [
        ...checkLastMessage(channel.read().at(-1), truth),
        ...checkLeftButtons(channel.read(), repairs),
      ];
      // An incident that only waits for its all-clear has that sign, and can still be acknowledged.
      const isClosing = ({ sign, buttons }: Message) => sign === "information" && buttons.length > 0;
      const isClear = () => check().length === 0 && !channel.read().some(isClosing);
      for (let round = 0; round < limits.allClear && !isClear(); round += 1) {
        await world.waitForRound();
        await channel.waitFor(deliverySeconds, isClear);
      }
      record(...check());
      if (isClear()) recordLater(compareScreens());
    },
    waitUntilQuiet: () => waitUntilQuiet(),
    /** Waits until all screens that are being read have been judged. */
    waitForScreens: async () => void (await Promise.all(comparisons)),
  };
}
