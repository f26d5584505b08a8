import { setTimeout } from "node:timers/promises";
import { isBadNews, namesNode, type Channel, type Message } from "./channel.ts";
import { checkLastMessage, checkLeftButtons, type Violation } from "./checks.ts";
import type { Blow } from "./draw.ts";
import { faultKinds } from "./faults.ts";
import { listOffers } from "./player.ts";
import type { World } from "./simulated-world.ts";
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

/** Breaks the cluster, and compares the channel with the real state. */
export function createJudge(world: World, channel: Channel, transcript: Transcript) {
  const violations: Violation[] = [];
  const reports: Promise<void>[] = [];
  const struck: { readonly at: number; readonly nodes: readonly string[] }[] = [];
  const repairs = new Set<string>();
  channel.watch(() => {
    for (const { button } of channel.read().filter(isBadNews).flatMap(listOffers)) repairs.add(button.label);
  });

  function record(...found: readonly Violation[]): void {
    for (const violation of found) {
      if (violations.some(({ code, detail }) => code === violation.code && detail === violation.detail)) continue;
      violations.push(violation);
      transcript.note(`VIOLATION ${violation.code}: ${violation.detail}`);
    }
  }

  /** Waits until a fault is reported, or that is overdue, or it was repaired before. */
  async function expectReport({ fault }: Blow, nodes: readonly string[], at: number): Promise<void> {
    const earlier = new Set(channel.read().map(({ id }) => id));
    const { check } = faultKinds[fault];
    const listTogether = () => struck.filter((one) => Math.abs(one.at - at) < 1000).flatMap((one) => one.nodes);
    const isReport = (message: Message) =>
      !earlier.has(message.id) &&
      (isBadNews(message) || message.sign === "none") &&
      listTogether().some((node) => namesNode(message, node));
    let report: Message | undefined;
    // It may be an all-clear by the next round.
    channel.watch(() => (report ??= channel.read().find(isReport)));
    for (let [counted, all] = [0, 0]; counted < limits.report && all < limits.longestReport; all += 1) {
      const round = await world.waitForRound();
      const { wrong } = await world.readTruth();
      if (report !== undefined) break;
      if (!nodes.some((node) => wrong.includes(`${fault} ${node}`))) return;
      const began = round.at - round.tookMs;
      const hasLooked = check === undefined || round.schedules.some((one) => one.name === check && one.at >= began);
      if (began >= at && hasLooked && round.explainedBy === null) counted += 1;
    }
    await channel.waitFor(deliverySeconds, () => report !== undefined);
    const [found, detail] = [report, `${fault} ${nodes.join(", ")}`];
    if (found === undefined) return record({ code: "no_new_message", detail });
    // An alert that becomes critical calls people with a line in the channel.
    const hasCalled = () => [found, ...channel.read().filter(isReport)].some((one) => channel.hasMentioned(one));
    if (found.sign === "alarm" && !(await channel.waitFor(mentionSeconds, hasCalled)))
      record({ code: "no_mention", detail });
  }

  async function waitUntilQuiet(): Promise<void> {
    await Promise.all(reports);
    for (let [calm, all] = [0, 0]; calm < limits.quiet && all < limits.longestReport; all += 1) {
      const before = transcript.getChangedAt();
      await world.waitForRound();
      await setTimeout(deliverySeconds * 1000);
      calm = transcript.getChangedAt() === before ? calm + 1 : 0;
    }
  }

  return {
    violations,
    record,
    countFaults: () => struck.length,
    async strike(blow: Blow): Promise<void> {
      const nodes = await world.inflict(blow.fault, blow.target);
      transcript.note(`FAULT ${blow.fault} ${nodes.join(", ") || `finds nothing to break on ${blow.target}`}`);
      if (nodes.length === 0) return;
      struck.push({ at: Date.now(), nodes });
      reports.push(expectReport(blow, nodes, Date.now()));
    },
    /** Judges the last message of a broken cluster, once the channel is quiet. */
    async judgeBroken(): Promise<void> {
      await waitUntilQuiet();
      const truth = await world.readTruth();
      if (truth.wrong.length > 0) record(...checkLastMessage(channel.read().at(-1), truth));
    },
    /** Waits for the all-clear of a healthy cluster, and judges the channel if that does not come. */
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
    },
    waitUntilQuiet,
  };
}
