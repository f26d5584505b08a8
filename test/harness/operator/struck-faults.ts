import type { CheckRound } from "#core/monitoring/monitoring.ts";
import { tellsOf } from "./card-checks.ts";
import type { Message } from "./channel.ts";
import { faultKinds, formatFault, type FaultName, type StruckFault } from "./faults.ts";
import type { Truth } from "./simulated-world.ts";

interface FollowedFault extends StruckFault {
  readonly at: number;
  /** The rounds that have looked for it while it was there. */
  looks: number;
  /** Whether a new card has told of it. */
  isTold: boolean;
}

/** Whether a round has begun after a fault, has run the check that finds it, and had no run that would explain it. */
export function hasLookedFor(fault: FaultName, struckAt: number, round: CheckRound): boolean {
  const { check } = faultKinds[fault];
  const began = round.at - round.tookMs;
  const hasChecked = check === undefined || round.schedules.some((one) => one.name === check && one.at >= began);
  return began >= struckAt && hasChecked && round.explainedBy === null;
}

/** What every round looks for may have to be confirmed by a second round. A rarer check needs only one look. */
const countNeededLooks = (fault: FaultName): number => (faultKinds[fault].check === undefined ? 2 : 1);

/** Remembers the faults that have fallen, whether monitoring could have found each, and whether a card has told of it. */
export function createStruckFaults() {
  const all: FollowedFault[] = [];
  /** Of a fault that has fallen twice on a node, only the later one counts. */
  const listLatest = (): FollowedFault[] => [...new Map(all.map((one) => [formatFault(one), one])).values()];
  const listOpen = ({ wrong }: Truth): FollowedFault[] =>
    listLatest().filter((one) => wrong.includes(formatFault(one)));

  return {
    add(fault: FaultName, nodes: readonly string[], at: number): void {
      all.push(...nodes.map((node) => ({ fault, node, at, looks: 0, isTold: false })));
    },
    count: (): number => all.length,
    /** The nodes that were struck within a second of that time. */
    listNodesAround: (at: number): string[] =>
      all.filter((one) => Math.abs(one.at - at) < 1000).map(({ node }) => node),
    noteRound(round: CheckRound, truth: Truth): void {
      for (const one of listOpen(truth)) if (hasLookedFor(one.fault, one.at, round)) one.looks += 1;
    },
    /** The open faults that monitoring has had the time to find. */
    listNoticeable: (truth: Truth): StruckFault[] =>
      listOpen(truth).filter(({ fault, looks }) => looks >= countNeededLooks(fault)),
    /** Returns the faults that a new card is the first to tell of. They are no news afterwards. */
    takeNews(card: Message): StruckFault[] {
      const news = listLatest().filter((one) => !one.isTold && tellsOf(card, one));
      for (const one of news) one.isTold = true;
      return news;
    },
  };
}
