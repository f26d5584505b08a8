import { onNode } from "#test/harness/lab/on-nodes.ts";
import type { Node } from "#core/cluster/cluster.ts";
import { dayMs, minuteMs } from "#core/util/time-units.ts";
import { type NightLog, type UnattendedRun, nightLog, emptyNightLog } from "#features/nights/records.ts";
import { addSubject } from "#core/monitoring/alert-kinds.ts";
import { isConcern } from "#features/hosting/traffic/checks/load.ts";
import type { MovedClock } from "./moved-clock.ts";
import { type TrialLab, report } from "#test/harness/lab/open-lab.ts";
import { measureWait } from "#test/harness/poll-until.ts";

/** The hours of the cluster in this trial. */
export const hours = { from: "20:00", to: "08:00", timezone: "UTC" };

/** Moves the clock to an hour of a new day, when all is well and Nonet is allowed to act. Returns what happens from then on. */
export async function beginNight(lab: TrialLab, clock: MovedClock, hour = 21) {
  const { monitor } = clock.getState();
  await lab.type("/nights allow demo");
  const until = (next: number) => (next * 60 * minuteMs - (clock.now() % dayMs) + dayMs) % dayMs;
  // By day, the report of the last night takes its notes.
  await clock.pass(dayMs + until(12));
  await clock.pass(until(hour));
  const listConcerns = async () =>
    ((await monitor.round("demo"))?.open ?? [])
      .map(addSubject)
      .filter(isConcern)
      .map(({ title }) => title);
  if ((await measureWait(300, async () => (await listConcerns()).length === 0)) === null)
    report(`still wrong: ${(await listConcerns()).join("; ")}`);
  const begun = clock.now();
  const readLog = async () => (await nightLog.read(clock.getState().snapshots, "demo")) ?? emptyNightLog;
  const listRuns = async () => (await readLog()).runs.filter(({ at }) => at >= begun);
  const waitForRuns = () => measureWait(900, async () => (await listRuns()).every(({ outcome }) => outcome !== "open"));
  let reported = "";
  const reportNotes = async (): Promise<void> => {
    const notes = Object.values((await readLog()).notes)
      .map(({ text }) => text)
      .join(" ");
    if (notes !== reported) report(`after ${((clock.now() - begun) / minuteMs).toFixed(1)} min: ${notes}`);
    reported = notes;
  };
  /** A step would turn one check that a node has missed into minutes without an answer. */
  const isBeyondDoubt = async (): Promise<boolean> => {
    const { losses = {} } = (await clock.getState().monitor.round("demo")) ?? {};
    return Object.values(losses).every(({ unservedSince }) => clock.now() - (unservedSince ?? 0) > minuteMs);
  };
  /** Lets minutes pass, in steps after which Nonet still trusts its proofs. Ends when it has started a run, which takes its real time. */
  const hurry = async (minutes: number): Promise<void> => {
    const end = clock.now() + minutes * minuteMs;
    const before = (await listRuns()).length;
    while (clock.now() < end && (await listRuns()).length === before) {
      await measureWait(60, isBeyondDoubt);
      const { intent } = await readLog();
      // A long step would put off the announcement, and with it the start.
      const isEarly = intent !== null || clock.now() - begun < 5 * minuteMs;
      const untilNext = (intent?.startsAt ?? (isEarly ? clock.now() + 31_000 : Infinity)) - clock.now();
      await clock.pass(Math.max(0, Math.min(100_000, untilNext)));
      // Its proofs and the next check at once would be too much for an emulated node.
      await measureWait(20, async () => (await readLog()).intent?.checkedAt !== (intent?.checkedAt ?? 0));
      await reportNotes();
    }
    await waitForRuns();
  };
  /** Lets minutes pass at most, in steps so short that load gets its turn among the periodic checks. */
  const watch = async (minutes: number, isOver: (log: NightLog) => boolean): Promise<void> => {
    const end = clock.now() + minutes * minuteMs;
    // Full nodes answer slowly: steps during a proof would make it too old to count.
    const isProofRecent = async () => clock.now() - ((await readLog()).intent?.checkedAt ?? Infinity) < minuteMs;
    while (clock.now() < end && !isOver(await readLog())) {
      await clock.pass(20_000);
      await measureWait(45, isProofRecent);
      await reportNotes();
    }
    await waitForRuns();
  };
  /** Titles of the notices that have called somebody. */
  const listCalls = async (): Promise<string[]> => {
    const rows = await clock
      .getState()
      .store.all("select title from notices where severity = 'critical' and last_at >= ?", [begun]);
    return rows.map((row) => String(row["title"]));
  };
  const summarize = async () => ({
    runs: (await listRuns()).map(({ task, node, outcome, verdict }) => `${task} ${node}: ${outcome}: ${verdict}`),
    calls: await listCalls(),
    notes: Object.values((await readLog()).notes).map(({ text }) => text),
  });
  return { hurry, watch, readLog, listRuns, listCalls, summarize };
}

export type Night = Awaited<ReturnType<typeof beginNight>>;

/** Whether Nonet's runs of a night have ended like this, and what else there is to say of it. */
export async function judgeNight(night: Night, ...outcomes: readonly UnattendedRun["outcome"][]) {
  const runs = await night.listRuns();
  return { ok: runs.map(({ outcome }) => outcome).join() === outcomes.join(), ...(await night.summarize()) };
}

/** Cuts the power of a node that neither Linode nor its pair boots again. Returns when the peer has fenced it, and serves if it can. */
export async function cutForGood({ harness, stateDir }: TrialLab, node: Node, canPeerServe = true): Promise<void> {
  const { role } = node;
  if (role !== "db" && role !== "nfs") {
    await harness.inject(`${node.name}:power`);
    if (role === "lb") await harness.takenOver(role, node);
    return;
  }
  const peer = harness.names(role).find((name) => name !== node.name) ?? "";
  const agent = "/usr/sbin/fence_linode";
  await onNode(stateDir, peer, ["sed", "-i.whole", "s/^        boot_in_background(.*/        pass/", agent]);
  await harness.inject(`${node.name}:power`);
  await measureWait(
    240,
    async () =>
      !/UNCLEAN|pending/.test(await onNode(stateDir, peer, ["crm_mon", "-1"])) &&
      /OFFLINE/.test(await onNode(stateDir, peer, ["crm_mon", "-1"])),
  );
  if (canPeerServe) await harness.takenOver(role, node);
  await onNode(stateDir, peer, ["mv", `${agent}.whole`, agent]);
}
