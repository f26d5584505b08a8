import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { z } from "zod";
import { inventoryOf } from "#test/harness/lab/demo.ts";
import { onNode } from "#test/harness/lab/on-nodes.ts";
import { findPageFailure } from "#test/harness/lab/visitors.ts";
import { readSettings } from "#packages/lab/src/settings.ts";
import { readMemory, saveMemory } from "#features/backups/care/memory.ts";
import { signRequest } from "#cloud/aws-signature.ts";
import { linodeCloud } from "#cloud/linode.ts";
import { trialTag } from "#core/cluster/backup-access.ts";
import { clusterTag } from "#core/cluster/cluster.ts";
import { Secret } from "#core/util/secret.ts";
import { openDemoEnvironment } from "#packages/demo/src/environment.ts";
import { ownFiles } from "#features/hosting/sites/ops/site-folders.ts";
import { openState } from "#store/state.ts";
import { openInstallation } from "../shared/installation.ts";
import { report } from "#test/harness/lab/open-lab.ts";
import { ordersPage } from "../shared/pages.ts";
import { pollUntil } from "#test/harness/poll-until.ts";
import type { StandaloneScenario } from "../scenario.ts";

async function waitAndReport(what: string, isReached: () => Promise<boolean>): Promise<void> {
  await pollUntil(`“${what}”`, isReached, 30 * 60, 3000);
  report(what);
}

async function play(): Promise<void> {
  const environment = await openDemoEnvironment(false, report);
  if (environment.reason !== null || !environment.isNew) {
    throw new RangeError(
      environment.reason ?? "This trial needs a new lab. End the one that runs: npm run lab -- down",
    );
  }
  const lab = readSettings(process.env).stateDir;
  const cloud = linodeCloud({ token: environment.token, baseUrl: environment.apiUrl });
  const context = { signal: new AbortController().signal, report: () => undefined };
  const first = await openInstallation(environment, {
    "nonet.yaml": `clusters:
  - name: demo
    operators: [${environment.operator}/32]
    backup: true
    sites: [{ name: shop, domains: [shop.example.org] }]
`,
    ".env": `LINODE_FENCE_URL=${environment.fencing.url}\nLINODE_FENCE_TOKEN=${environment.fencing.token.reveal()}\n`,
  });

  /** When each order was acknowledged to its visitor. */
  const orders: number[] = [];
  async function order({ stateDir }: typeof first): Promise<boolean> {
    const url = `https://${inventoryOf(stateDir).publicAddress?.address}/`;
    const isAnswered = (await findPageFailure(url, { host: "shop.example.org" })) === null;
    if (isAnswered) orders.push(Date.now());
    return isAnswered;
  }

  /** Everything from before this moment can be restored, says the bot. */
  async function readRecoveryPoint(): Promise<number> {
    const Status = z.object({ recoveryPoint: z.string().nullable(), bot: z.string().nullable() });
    const status = Status.parse(JSON.parse(await first.run("run", "/backup status demo", "--json")));
    return status.bot === null ? 0 : Date.parse(status.recoveryPoint ?? "1970-01-01");
  }

  /** Has all nodes make their next backup at once, and waits until it has what was ordered so far. */
  async function backUp(): Promise<void> {
    const wanted = Date.now() + 1000;
    await setTimeout(2000);
    for (const node of ["nfs1", "nfs2"]) await onNode(lab, node, ["touch", "/var/lib/nonet/backup/files.wanted"]);
    await waitAndReport("The backups have all orders.", async () => (await readRecoveryPoint()) >= wanted);
  }

  await first.start();
  for (const command of ["/cluster build demo", "/site resume demo shop"])
    if (!(await first.type(command)).ok) throw new Error(`${command} has failed.`);
  const publish = `cd ${ownFiles({ name: "shop" })}; cat >index.php; chown site-shop: index.php`;
  await onNode(lab, "web1", ["sh", "-euc", publish], ordersPage);
  await waitAndReport("The shop has 20 orders.", async () => (await order(first)) && orders.length >= 20);
  await backUp();
  const sheet = join(first.folder, "sheet.txt");
  report(await first.run("recovery-sheet", "demo", "--file", sheet));

  /** A week has passed, and the bot dies once its trial has a machine. */
  async function killInWeeklyTrial() {
    await first.kill();
    const state = await openState({ stateDir: first.stateDir, databaseUrl: null }, {});
    const memory = await readMemory(state.snapshots, "demo");
    memory.tasks.trial = { doneAt: Date.now() - 9 * 86_400_000, triedAt: 0, problem: null };
    await saveMemory(state.snapshots, "demo", memory);
    await state.close();
    await first.start();
    const countMachines = async () => (await cloud.listNodes(trialTag("demo"), context)).length;
    const hasRestic = () => onNode(lab, "demo-trial", ["pgrep", "restic"]).then(Boolean, () => false);
    for (const [moment, isThere] of [
      ["The weekly trial has made its machine.", async () => (await countMachines()) > 0],
      ["It fetches the backups.", hasRestic],
    ] as const) {
      await waitAndReport(moment, isThere);
      await first.kill();
      await first.start();
    }
    const Runs = z.object({ runs: z.array(z.object({ playbook: z.string(), state: z.string() })) });
    const listTrials = async () =>
      Runs.parse(JSON.parse(await first.run("run", "/runs list", "--json")))
        .runs.filter(({ playbook }) => playbook === "weekly backup test")
        .map((run) => run.state);
    await waitAndReport("It has ended.", async () => !(await listTrials()).includes("running"));
    const isProven = (await first.type("/backup status demo"))["proven"] !== null;
    return { runs: await listTrials(), isProven, machinesLeft: await countMachines() };
  }
  const weekly = await killInWeeklyTrial();

  /** What root of a node finds in its settings. */
  async function stealKey(node: string, kind: string) {
    const Settings = z.object({ repository: z.string(), accessKey: z.string(), secretKey: z.string() });
    const found = Settings.parse(JSON.parse(await onNode(lab, node, ["cat", `/etc/nonet/backup/${kind}.json`])));
    const [, endpoint = "", bucket = ""] = /^s3:(.*)\/([^/]+)\/[^/]+$/.exec(found.repository) ?? [];
    const key = { accessKey: found.accessKey, secretKey: new Secret(found.secretKey) };
    const storage = await cloud.openObjectStorage(endpoint, key);
    const hide = async (name: string) => {
      const request = { method: "DELETE", path: `/${bucket}/${name}`, query: {}, headers: {}, body: "" };
      const { target, headers } = signRequest(request, key, new URL(endpoint).host, new Date());
      return (await fetch(`${endpoint}${target}`, { method: "DELETE", headers })).ok;
    };
    const versions = await Array.fromAsync(storage.listVersions(bucket, "", context));
    return { storage, bucket, hide, versions: versions.filter(({ isMarker }) => !isMarker) };
  }

  async function damageBackup() {
    const { storage, bucket, versions } = await stealKey("db2", "databases");
    const [largest] = versions.toSorted((one, other) => other.size - one.size);
    await storage.save(bucket, largest?.name ?? "", "x".repeat(largest?.size ?? 0), context);
    const { ok, verdict } = await first.type("/backup test demo");
    return { isNoticed: !ok, verdict, machinesLeft: (await cloud.listNodes(trialTag("demo"), context)).length };
  }
  const damaged = await damageBackup();

  async function deleteEverything() {
    const counts = { versions: 0, deleted: 0, hidden: 0 };
    for (const { storage, bucket, hide, versions } of [
      await stealKey("db1", "databases"),
      await stealKey("nfs1", "files"),
    ]) {
      for (const version of versions) {
        const deleting = storage.deleteVersion(bucket, version, context, { liftsLock: true });
        counts.versions += 1;
        counts.deleted += await deleting.then(
          () => 1,
          () => 0,
        );
        counts.hidden += Number(await hide(version.name));
      }
    }
    const isBack = (await first.type("/backup undelete demo")).ok && (await first.type("/backup test demo")).ok;
    return { ...counts, isBack };
  }
  const deleted = await deleteEverything();

  async function loseEverything() {
    await waitAndReport("The shop has 40 orders.", async () => (await order(first)) && orders.length >= 40);
    await backUp();
    await waitAndReport("It has 50.", async () => (await order(first)) && orders.length >= 50);
    const recoveryPoint = await readRecoveryPoint();
    const kept = { "sheet.txt": await readFile(sheet, "utf8") };
    await first.kill();
    await rm(first.folder, { recursive: true });
    for (const { id } of await cloud.listNodes(clusterTag("demo"), context))
      await cloud.deleteNode(id, clusterTag("demo"), context);

    const began = Date.now();
    const second = await openInstallation(environment, kept);
    report(await second.run("restore", "sheet.txt"));
    await second.start();
    await second.type("/unfreeze the old bot is gone");
    const { ok, region } = await second.type("/cluster restore demo us-east");
    const seconds = Math.round((Date.now() - began) / 1000);
    const wanted = orders.filter((at) => at < recoveryPoint).length;
    const query = `SELECT file FROM site_shop.orders ORDER BY id LIMIT ${wanted}`;
    const files = await onNode(lab, "db1", ["mariadb", "--batch", "--skip-column-names", "-e", query]);
    const count = `cd ${ownFiles({ name: "shop" })}; xargs ls | wc -l`;
    const found = Number(await onNode(lab, "web1", ["sh", "-c", count], files));
    const isAnswered = await order(second);
    await second.kill();
    await rm(second.folder, { recursive: true });
    return { ok, region, seconds, isAnswered, ordersBeforeRecoveryPoint: wanted, foundWithTheirFiles: found };
  }
  const lost = await loseEverything();

  console.log(JSON.stringify({ trial: "recovery", weekly, damaged, deleted, lost, at: new Date().toISOString() }));
  const passed = [
    weekly.runs.join() === "done" && weekly.isProven && weekly.machinesLeft === 0,
    damaged.isNoticed && damaged.machinesLeft === 0,
    deleted.deleted === 0 && deleted.hidden > 0 && deleted.isBack,
    lost.ok && lost.isAnswered && lost.foundWithTheirFiles === lost.ordersBeforeRecoveryPoint,
  ];
  report("The machines are still there. End them: npm run lab -- down");
  if (passed.includes(false)) throw new Error("One of the days has ended badly; see the line of JSON.");
}

/**
 * `npm run trial -- recovery`: the worst days of backups, in a new lab and with the program as people use it. The bot is killed in
 * its weekly trial, a backup is damaged, somebody with the keys of the nodes deletes all that they can, and at last cluster and bot
 * are gone. A line of JSON says how each ended.
 */
export const recovery: StandaloneScenario = {
  name: "lost-bot",
  groups: ["recovery"],
  happens: "backups are damaged and deleted; then the cluster and the bot are lost",
  holds: "everything is restored in another region",
  minutes: 20,
  needs: "lab",
  run: "on request",
  play,
};
