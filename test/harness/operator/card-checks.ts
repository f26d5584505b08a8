import { isBadNews, type Message } from "./channel.ts";
import type { Violation } from "./checks.ts";
import { findRole, formatFault, type FaultName, type StruckFault } from "./faults.ts";
import type { Truth } from "./simulated-world.ts";

/** How a reader recognizes a fault on a card. Both are regular expressions, in which `NODE` stands for the name of its node. */
interface FaultWords {
  /** Matches a headline or a clause that tells of the fault, or of what it causes at once. */
  readonly news: string;
  /** Matches the label of a button that repairs it. */
  readonly repair: string;
}

/** The node may come before the words, or after them, as in “db1 is offline (also db2)”. */
const onNode = (words: string): string => `^(?=.*\\bNODE\\b).*(?:${words})`;
const leftPair = "(?:failed|taken) over from|its pair";
const build = "Repair demo";

const faultWords: Readonly<Record<FaultName, FaultWords | null>> = {
  power: { news: onNode(`offline|unreachable|is off|${leftPair}`), repair: "Rejoin.*\\bNODE\\b" },
  "stop-nginx": { news: onNode("nginx|serve pages"), repair: build },
  "stop-php": { news: onNode("php|serve pages"), repair: build },
  "stop-pacemaker": { news: onNode(`pacemaker does not|${leftPair}`), repair: build },
  "stop-fencing": { news: "fencing|cannot fail over", repair: build },
  "stop-replication": { news: onNode("does not replicate"), repair: "Repair the standby" },
  "stray-rule": { news: onNode("firewall|open to"), repair: "Restore the declared rules" },
  "fill-disk": { news: onNode("disk|% full"), repair: "Free space" },
  "lose-region": { news: "region|NODE", repair: "." },
  // People do it on purpose, so it raises no alert.
  drain: null,
};

function matches(text: string, { fault, node }: StruckFault, part: keyof FaultWords): boolean {
  const pattern = faultWords[fault]?.[part];
  return pattern !== undefined && new RegExp(pattern.replaceAll("NODE", node), "i").test(text);
}

/** The card of an open alert, as opposed to that of a run or a line that calls people. */
export const isAlertCard = (message: Message): boolean =>
  isBadNews(message) && message.buttons.some(({ id }) => id.startsWith("acknowledge:"));

export const tellsOf = ({ lines }: Message, fault: StruckFault): boolean =>
  lines.flatMap((line) => line.split(/[.;] /)).some((clause) => matches(clause, fault, "news"));

/** No fault is bigger news than this. */
const outageHeadline = /\bno [\w ]+ works|\b(?:is|are) down\b/;

/**
 * A new card must lead with one of the faults that it is the first to tell of.
 * @param news those faults
 */
export function checkHeadline({ lines: [headline = ""] }: Message, news: readonly StruckFault[]): Violation[] {
  if (news.length === 0 || outageHeadline.test(headline)) return [];
  if (news.some((fault) => matches(headline, fault, "news"))) return [];
  return [{ code: "old_headline", detail: `“${headline}” announces ${news.map(formatFault).join(", ")}` }];
}

/** A build needs all nodes, and a standby can only be repaired from its peer. So their buttons may wait for a node to be back. */
function waitsForNode({ fault, node }: StruckFault, { off }: Truth): boolean {
  if (fault === "stop-replication") return off.some((other) => findRole(other) === findRole(node));
  return faultWords[fault]?.repair === build && off.length > 0;
}

/**
 * Each open fault must have its button on a card with bad news.
 * @param noticeable the open faults that monitoring has had the time to find
 */
export function checkRepairButtons(
  messages: readonly Message[],
  truth: Truth,
  noticeable: readonly StruckFault[],
): Violation[] {
  const labels = messages.filter(isBadNews).flatMap(({ buttons }) => buttons.map(({ label }) => label));
  return noticeable
    .filter((fault) => !waitsForNode(fault, truth) && !labels.some((label) => matches(label, fault, "repair")))
    .map((fault) => ({
      code: "missing_button",
      detail: `no button repairs ${formatFault(fault)}; really: ${truth.wrong.join(", ")}`,
    }));
}

const awaitedTakeover = /waiting for\W+(\w+) to take over|(\w+) has not taken over yet/g;
const finishedTakeover = /(\w+) (?:has taken|took) over/g;
const refusedTakeover = /(\w+) is drained\b.*does not take over|(\w+) (?:does not|will not|cannot) take over/g;
const takeoverObstacles = ["power", "stop-replication", "stop-pacemaker", "drained", "left-out"];

const listNamedNodes = ({ lines }: Message, phrase: RegExp): string[] => [
  ...new Set(lines.flatMap((line) => [...line.matchAll(phrase)].map(([, first, second]) => first ?? second ?? ""))),
];

/** No open alert may wait for a node that cannot take over, and what it says of a takeover must agree with the active nodes. */
export const checkTakeovers = (messages: readonly Message[], { wrong, active }: Truth): Violation[] =>
  messages.filter(isAlertCard).flatMap((card) => {
    const createViolation = (code: Violation["code"], claim: string): Violation => ({
      code,
      detail: `“${card.lines[0]}” ${claim}; really: ${wrong.join(", ")}; active: ${active.join(", ")}`,
    });
    const isUnable = (node: string) => takeoverObstacles.some((obstacle) => wrong.includes(`${obstacle} ${node}`));
    const isActive = (node: string) => active.includes(node);
    return [
      ...listNamedNodes(card, awaitedTakeover)
        .filter(isUnable)
        .map((node) => createViolation("vain_wait", `waits for ${node} to take over`)),
      ...listNamedNodes(card, finishedTakeover)
        .filter((node) => !isActive(node))
        .map((node) => createViolation("false_takeover", `says that ${node} has taken over`)),
      ...listNamedNodes(card, refusedTakeover)
        .filter(isActive)
        .map((node) => createViolation("false_takeover", `says that ${node} does not take over`)),
    ];
  });
