import { setTimeout } from "node:timers/promises";
import { NoticeList, type Harness } from "../cluster.ts";
import { onNode } from "../on-nodes.ts";
import type { PlainResult } from "#core/run/playbook.ts";
import { report } from "../open-lab.ts";
import { measureWait } from "#test/harness/poll-until.ts";

/**
 * The offers that are taken, and after how many seconds: the heavier ones would disturb a cluster that still settles.
 * None of them gives a node up, as `/node confirm-dead` and `/node replace` do.
 */
const remedies = [
  { pattern: /^\/(node rejoin|repair) /, after: 0 },
  { pattern: /^\/inspect (replication|drbd|pacemaker|failover) /, after: 30 },
  { pattern: /^\/(cluster build|failover|runs (retry|resume)) /, after: 180 },
  // The writers would not survive the restart of their web server.
  { pattern: /^\/node reboot demo (?!web)/, after: 240 },
];
const retrySeconds = 10;

/**
 * The offer that has waited longest for its turn.
 * @param given when each command last ended; like `now`, in seconds since the healing
 */
export function chooseCommand(offers: readonly string[], given: ReadonlyMap<string, number>, now: number) {
  const findLastTime = (command: string) => given.get(command) ?? -retrySeconds;
  return remedies
    .flatMap(({ pattern, after }) => (now < after ? [] : offers.filter((offer) => pattern.test(offer))))
    .filter((command) => now - findLastTime(command) >= retrySeconds)
    .toSorted((a, b) => findLastTime(a) - findLastTime(b))
    .at(0);
}

const listOffers = ({ next = [] }: PlainResult): string[] => next.map(({ command }) => command);

/** Waits until admin1 has both data pairs in sync, or the time is over. Until then it asks no other node. */
export async function waitUntilInSync({ stateDir, status }: Harness, seconds: number): Promise<void> {
  const records = ["db", "nfs"].map((role) => `/var/lib/nonet-fencing/demo-${role}.json`);
  const listOutOfSync = ["sh", "-c", `grep --files-without-match '"ahead": {}' ${records.join(" ")} || true`];
  await measureWait(seconds, async () => (await onNode(stateDir, "admin1", listOutOfSync).catch(String)) === "");
  // The nodes learn of it a moment later, and a command that is given before then would hide whether they manage alone.
  await measureWait(10, async () => (await status()) === "consistent");
}

/** Gives the commands that cards offer, until the status is consistent or the time is over. */
export async function recover(harness: Harness, signal?: AbortSignal, seconds = 480) {
  const begun = performance.now();
  const readClock = () => (performance.now() - begun) / 1000;
  const timeout = AbortSignal.timeout(seconds * 1000);
  const end = signal === undefined ? timeout : AbortSignal.any([signal, timeout]);
  const ask = (text: string): Promise<PlainResult> =>
    harness.answer(text, end).catch((error: unknown) => ({ ok: false, verdict: String(error) }));
  const given = new Map<string, number>();
  const commands: string[] = [];
  let followUps: string[] = [];
  let status = "unknown";
  while (!timeout.aborted) {
    signal?.throwIfAborted();
    const askedAt = performance.now();
    const result = await ask("/cluster status demo");
    const statusMs = performance.now() - askedAt;
    if (end.aborted) continue;
    if (result.verdict !== status) report(`status: ${result.verdict} [${listOffers(result).join(", ")}]`);
    status = result.verdict;
    if (status === "consistent") break;
    const notices = NoticeList.safeParse((await ask("/notices list demo")).data).data?.notices ?? [];
    const offers = [...listOffers(result), ...followUps, ...notices.flatMap(({ next }) => next)];
    const command = chooseCommand(offers, given, readClock());
    if (command === undefined) {
      // An emulated node that is asked all the time takes three times as long to boot.
      await setTimeout(2 * statusMs);
      continue;
    }
    report(`giving ${command}`);
    const outcome = await ask(command);
    report(`${command}: ${outcome.ok ? "done" : "failed"}: ${outcome.verdict}`);
    commands.push(outcome.ok ? command : `${command} (failed)`);
    given.set(command, readClock());
    followUps = listOffers(outcome);
  }
  return { status, commands };
}
