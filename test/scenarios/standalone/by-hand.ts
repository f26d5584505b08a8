import { readSettings } from "#packages/lab/src/settings.ts";
import { faultOutdated } from "#packages/lab/src/faults.ts";
import { findMachine } from "#packages/lab/src/list.ts";
import { readLab } from "#packages/lab/src/lab.ts";
import { shareProcessor } from "#test/harness/lab/stage.ts";
import { readFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { z } from "zod";
import { NoticeList } from "#test/harness/lab/cluster.ts";
import { onNode } from "#test/harness/lab/on-nodes.ts";
import { openLabInUse } from "#test/harness/lab/in-use/lab-in-use.ts";
import { healNode, report } from "#test/harness/lab/open-lab.ts";
import { measureWait } from "#test/harness/poll-until.ts";
import { startWriters } from "#test/harness/lab/writers.ts";
import { pairRoles, roles } from "#core/cluster/cluster.ts";
import { playParts } from "../shared/parts.ts";
import type { Input, StandaloneScenario } from "../scenario.ts";

const Change = z.object({ name: z.string(), node: z.string(), script: z.string(), undo: z.string() });
type Change = z.infer<typeof Change>;
const changes = z
  .array(Change)
  .parse(JSON.parse(readFileSync(new URL("by-hand/changes.json", import.meta.url), "utf8")));
/** A round has one check, so those that cannot see a change would only make the trial longer. */
const unrelated = [
  "disks",
  "updates",
  "certificates",
  "site certificate",
  "maintenance",
  "API tokens",
  "sites",
  "backups",
];

const Round = z.object({
  open: z.array(z.object({ key: z.string(), title: z.string(), severity: z.string(), told: z.boolean() })),
  schedules: z.array(z.object({ name: z.string(), at: z.number() })),
});
const Rounds = z.object({ rounds: z.array(Round) });

/** Every node runs it, and its update restarts it. */
const updatedPackage = "chrony";

const options = { untouched: { type: "boolean" } } as const;

async function play({ values, positionals }: Input<typeof options>): Promise<void> {
  /** Emulated machines would spend all their time on checks. */
  const isEmulated = (await readLab(readSettings(process.env).stateDir))?.isSmall === false;
  /** Seconds between the checks that look for changes: they run as they do every few minutes, only more often. */
  const quick = isEmulated ? { drift: 120, settings: 120 } : { firewall: 14, drift: 10, settings: 12, machines: 13 };
  const every = {
    firewall: 300,
    ...quick,
    disks: 120,
    ...Object.fromEntries(unrelated.flatMap((name) => (values.untouched ? [] : [[name, 1e10]]))),
  };
  const watch = { interval: isEmulated ? 10 : 2, every, off: [] };
  await using lab = await openLabInUse({ keepsCluster: true, settings: { watch } });
  const { harness, type } = lab;
  const endPreference = isEmulated ? await shareProcessor(harness) : undefined;
  // A machine loses its share when it restarts.
  const sharing = isEmulated ? setInterval(() => void shareProcessor(harness), 20_000) : undefined;
  const run = (node: string, script: string) => onNode(lab.stateDir, node, ["sh", "-c", script]);
  const readRound = async () => Rounds.parse((await harness.answer("/watch status demo")).data).rounds[0];

  /** The lab's image is as old as it is, and the trial itself stops Nagios beside emulated machines. */
  const listOpen = async () =>
    ((await readRound())?.open ?? []).filter(
      ({ key, severity }) =>
        severity !== "info" && !/^(updates|restart) /.test(key) && !(isEmulated && key === "monitoring"),
    );

  /** Whether the checks for changes have run since a moment. */
  async function hasLookedSince(moment: number): Promise<boolean> {
    const schedules = (await readRound())?.schedules ?? [];
    return schedules.length > 0 && schedules.every(({ name, at }) => !(name in quick) || at > moment);
  }

  /** Waits until monitoring has looked twice, or `isOver`. Returns the alerts that are open then. */
  async function awaitLooks(isOver: (count: number) => boolean) {
    for (let look = 0; look < 2 && !isOver((await listOpen()).length); look += 1) {
      const moment = Date.now();
      const isDone = async () => isOver((await listOpen()).length) || (await hasLookedSince(moment));
      if ((await measureWait(900, isDone)) === null)
        throw new Error("monitoring has not looked for changes in 15 minutes");
    }
    return listOpen();
  }

  /** The commands on the cards of these alerts. */
  async function listOffers(titles: readonly string[]): Promise<string[]> {
    const { notices } = NoticeList.parse((await harness.answer("/notices list demo")).data);
    return notices.filter(({ title }) => titles.some((one) => title.includes(one))).flatMap(({ next }) => next);
  }

  /** Presses the buttons of the alerts, and of the cards that these bring, until no alert is open. */
  async function followCards(): Promise<{ readonly commands: string[]; readonly isRepaired: boolean }> {
    const commands: string[] = [];
    let followUps: string[] = [];
    for (
      let open = await listOpen();
      open.length > 0 && commands.length < 4;
      open = await awaitLooks((count) => count === 0)
    ) {
      const titles = open.map(({ title }) => title);
      // A card that is still open from an earlier change is rewritten within a minute.
      await measureWait(90, async () => (await listOffers(titles)).length > 0);
      const offered = await listOffers(titles);
      const command = [...followUps, ...offered].find(
        (one) => !/^\/(notices|cluster status) /.test(one) && !commands.includes(one),
      );
      if (command === undefined) break;
      commands.push(command);
      const { ok, verdict, next = [] } = await harness.answer(command);
      report(`${command}: ${verdict}`);
      followUps = ok ? [] : next.map((one) => one.command);
    }
    // Nagios takes a minute to see that something is over.
    return { commands, isRepaired: (await measureWait(100, async () => (await listOpen()).length === 0)) !== null };
  }

  /** Cuts the power of the active node of the role, and restarts the others, under writers. */
  async function survives(node: string): Promise<boolean> {
    const { role } = harness.node(node);
    const pair = pairRoles.find((one) => one === role);
    const cut = pair === undefined ? harness.node(node) : await harness.active(pair);
    const writers = await startWriters(harness);
    await harness.inject(`${cut.name}:power`);
    const isServed = await writers.waitForWrites(90);
    await healNode(lab, cut);
    const others = harness.names(role).filter((name) => name !== cut.name && name !== "web2");
    let isRestarted = true;
    for (const name of others) isRestarted &&= (await type(`/node reboot demo ${name}`)).ok;
    const isSame = role !== "db" || (await type("/inspect replication demo checksums=yes")).ok;
    const { lost } = await writers.finish();
    return isServed && isRestarted && isSame && lost === 0 && (await harness.status()) === "consistent";
  }

  async function tryChange({ node: target, script, undo }: Change) {
    const { target: node } = await harness.resolveTarget({ target, kind: "power", direction: "both", at: 0 });
    const before = await awaitLooks((count) => count === 0);
    if (before.length > 0) throw new Error(`an alert is open already: ${before[0]?.title}`);
    await run(node, `rm -rf /var/tmp/by-hand-saved\n${script}`);
    // Otherwise the power cut would leave an edited file empty, which is another fault.
    await run(node, "sync");
    const begun = performance.now();
    const alerts = (await awaitLooks((count) => count > 0)).map(({ title }) => title);
    const seconds = Math.round((performance.now() - begun) / 1000);
    report(`after ${seconds} s: ${alerts.join("; ") || "no alert"}`);
    const outcome = alerts.length > 0 ? await followCards() : { isSurvived: await survives(node) };
    const ok = "isRepaired" in outcome ? outcome.isRepaired : outcome.isSurvived;
    if (!ok || alerts.length === 0) {
      await run(node, undo).catch((error: unknown) => report(String(error)));
      await awaitLooks(() => false);
      await followCards();
    }
    return { ok, node, alerts, seconds, ...outcome };
  }

  /** Under writers: a failover of each pair, an upgrade with an update for every node, and a restart of every node. */
  async function untouched() {
    const nodes = roles.flatMap((role) => harness.names(role));
    const readVersions = () => Promise.all(nodes.map((node) => run(node, `dpkg-query --show ${updatedPackage}`)));
    for (const node of nodes) await faultOutdated(lab.stateDir, await findMachine(lab.stateDir, node), updatedPackage);
    const oldVersions = await readVersions();
    // That was a change by hand: a check may have seen the package half installed.
    await awaitLooks((count) => count === 0);
    const writers = await startWriters(harness, { rowsPerSecond: 10 });
    const raised = new Set<string>();
    const noteAlert = ({ title }: { readonly title: string }) => {
      if (!raised.has(title)) report(`alert: ${title}`);
      raised.add(title);
    };
    const watcher = setInterval(() => {
      void listOpen().then((open) => open.filter(({ told }) => told).forEach(noteAlert));
    }, 2000);
    const lines = [
      ...pairRoles.map((role) => `/failover ${role} demo`),
      "/cluster upgrade demo",
      ...nodes.map((node) => `/node reboot demo ${node}`),
    ];
    const failed: string[] = [];
    for (const line of lines) {
      if (!(await type(line)).ok) failed.push(line);
      // Beside emulated machines this takes minutes, which are spent where the small lab says nothing.
      if (!isEmulated || /nfs|upgrade/.test(line)) await awaitLooks(() => false);
    }
    // Nagios reports last.
    await setTimeout(90_000);
    clearInterval(watcher);
    const written = await writers.finish();
    const updated = (await readVersions()).filter((version, at) => version !== oldVersions[at]).length;
    const ok = raised.size === 0 && failed.length === 0 && written.lost === 0 && updated === nodes.length;
    return { ok, raised: [...raised], failed, updated, written };
  }

  // The small lab has no real storage.
  const possible = changes.filter(({ node }) => !harness.lab.isSmall || !node.endsWith("nfs"));
  await awaitLooks(() => false);
  const parts = values.untouched
    ? { untouched }
    : Object.fromEntries(possible.map((one) => [one.name, () => tryChange(one)]));
  try {
    await playParts(parts, positionals);
  } finally {
    clearInterval(sharing);
    await endPreference?.();
  }
}

/**
 * `npm run trial -- by-hand [NAME…]`: changes nodes by hand. Either an alert names the change and its buttons repair it, or the cluster
 * survives a power cut and restarts with the same data. `--untouched` changes nothing, and expects no alert at all.
 *
 * A language model that knew neither Nonet's checks nor its code wrote `by-hand/changes.json`; `source` is the public report behind one.
 * Only `drbd-protocol-b-live` was written with knowledge of the checks.
 */
export const byHand: StandaloneScenario<typeof options> = {
  name: "by-hand",
  happens: "nodes are changed by hand",
  holds: "an alert reports the change and its buttons repair it, or the change is harmless",
  minutes: 120,
  needs: "lab",
  run: "by name",
  options,
  play,
};
