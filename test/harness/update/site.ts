import { type Approval } from "#core/run/approval.ts";
import { type Plan } from "#core/run/plan.ts";
import { type SimulatedCluster } from "#sim/cluster-state.ts";
import { type Difference } from "#core/cluster/target.ts";
import { createHmac } from "node:crypto";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { parseChanges, type StoredPlan } from "#engine/journal/stored-plans.ts";
import { setTimeout as delay } from "node:timers/promises";
import type { ObjectStorage } from "#packages/lab/src/api/context.ts";
import { startApi } from "#packages/lab/src/api/server.ts";
import { noVariation } from "#packages/lab/src/api/variation/variation.ts";
import { simulatedHypervisor } from "#packages/lab/src/simulated.ts";
import { linodeCloud } from "#cloud/linode.ts";
import { Blueprint } from "#core/cluster/cluster.ts";
import type { PlainCard } from "#core/cards/card.ts";
import { consoleCaller } from "#core/command/caller.ts";
import { Secret } from "#core/util/secret.ts";
import { toPlain } from "#core/util/text.ts";
import type { PlainResult } from "#core/run/playbook.ts";
import type { Clock } from "#core/run/services.ts";
import { systemClock } from "#engine/clock.ts";
import type { NodeAccess } from "#bot/bot.ts";
import { findSimulatedCluster, createMachines, type SimulatedMachines } from "#packages/demo/src/simulated-access.ts";
import type { Config } from "#config/config.ts";
import { machineOwner } from "#config/state-dir.ts";
import { createAuthority } from "#store/pki.ts";
import type { Fault } from "./faults.ts";
import type { Version } from "./old-version.ts";

/** A store, simulated machines and their provider's account, while no bot uses them. */
export interface SavedSite {
  readonly folder: string;
  readonly machines: SimulatedMachines;
}

/** How a run ended. */
export interface Ending {
  readonly card: PlainCard;
  readonly result: PlainResult;
}

/** A bot of some version with its machines. */
export interface OpenSite {
  /** Gives a command and approves what it asks. */
  type(text: string): Promise<Ending>;
  /** Gives a command with a start time, and approves it. Returns the id of its run. */
  book(text: string): Promise<string>;
  follow(runId: string): Promise<Ending>;
  /** Has the repository of a site say that somebody pushed. */
  push(site: string): Promise<Ending>;
  /** Lets the bot look after its clusters, which have a certificate that the balancers lack. */
  listen(): Promise<Ending>;
  /** Follows the runs that were unfinished at the start to their ends, and approves what they ask. */
  finish(): Promise<Ending[]>;
  /** Saves the site as it is: the store at once, the rest when the provider has ended its jobs. */
  save(): Promise<SavedSite>;
  /** Ends the bot in the middle of whatever it does, and starts one with this cluster in `nonet.yaml`. */
  restart(cluster: object): Promise<void>;
  close(): Promise<void>;
}

/** No ordinary word, since the bot blanks it out wherever it appears. */
const token = "token-of-simulated-account";
const manyRequests = { count: 1_000_000, seconds: 60 };
const limits = { create: manyRequests, images: manyRequests, list: manyRequests, other: manyRequests };
const provider = { port: 0, token, limits, stageMs: 0, watchMs: 3_600_000 };

/** Pauses of playbooks pass at once. */
let passedMs = 0;
const clock: Clock = {
  now: () => Date.now() + passedMs,
  monotonic: () => Date.now() + passedMs,
  sleep: async (milliseconds, signal) => {
    if (milliseconds > 2000) return systemClock.sleep(milliseconds, signal);
    passedMs += milliseconds;
    await systemClock.sleep(1, signal);
  },
};

const caller = consoleCaller(machineOwner);

/** A certificate for the hosted site, and its key, as people put them beside `nonet.yaml`. */
const signed = await (
  await createAuthority("Company", Date.now())
).sign({
  ...{ commonName: "shop", usage: "server", domains: ["shop.example.org"], isFast: true },
});
const configuredFiles = new Map([["demo/", new Secret(`${signed.certificate}${signed.key.reveal()}`)]]);

export const createSite = (parent: string): SavedSite => {
  const folder = mkdtempSync(join(parent, "site-"));
  mkdirSync(join(folder, "store"));
  return { folder, machines: createMachines() };
};

interface SiteOptions {
  readonly variation?: typeof noVariation;
  /** For backups; it ends with the site, and is not saved. */
  readonly storage?: ObjectStorage;
  /** Whether the bot monitors its cluster and does its background work, from its start. */
  readonly isWatched?: boolean;
  /** How it monitors then. */
  readonly watch?: Config["watch"];
  /** Whether it serves the web console, on a free port. */
  readonly hasWebConsole?: boolean;
  /** Those of the bot, which may name a `nonet.yaml` with people and chats. */
  readonly variables?: Readonly<Record<string, string>>;
  /** How long each answer of a node takes. */
  readonly roundTripMs?: number;
  /** Changes how the bot reaches nodes and Linode. */
  readonly wrap?: (access: NodeAccess) => NodeAccess;
  /** Sees each change of a node, and the cluster as it is just before. */
  readonly beforeChange?: (node: string, differences: readonly Difference[], simulated: SimulatedCluster) => void;
}

/** Opens a site for good: what happens there changes what was saved. */
export async function openSite(
  version: Version,
  { folder, machines }: SavedSite,
  cluster: object,
  options: SiteOptions = {},
): Promise<OpenSite> {
  const { variation = noVariation, beforeChange, storage, isWatched = false, wrap = (access) => access } = options;
  const { watch = { interval: 3, off: [] }, variables, roundTripMs = 0 } = options;
  const [stateDir, accountDir] = [join(folder, "store"), join(folder, "account")];
  const hypervisor = simulatedHypervisor({ bootMs: 0, shutdownMs: 0 });
  for (const id of runningMachines(accountDir)) await hypervisor.boot({ id } as Parameters<typeof hypervisor.boot>[0]);
  const api = await startApi({ ...provider, hypervisor, stateDir: accountDir, variation, ...(storage && { storage }) });
  // The nodes answer each version in its own terms, and keep their state for the next.
  const access = version.simulateNodes(roundTripMs, machines);
  const secret = new Secret(token);
  // Both versions use the provider's client of today, because it admits no other one in its process.
  const cloud = linodeCloud({ token: secret, baseUrl: api.url });
  const reach: NodeAccess = async (state, current, onRoundTrip) => {
    const { connect, ...rest } = await access(state, current, onRoundTrip, cloud);
    const observed: typeof connect = (name, node) => {
      const target = connect(name, node);
      return {
        ...target,
        async apply(differences, options) {
          const simulated = beforeChange && (await findSimulatedCluster(state.clusters, machines, name));
          if (simulated !== undefined) beforeChange?.(node.name, differences, simulated);
          await target.apply(differences, options);
        },
      };
    };
    const reached = { ...rest, connect: observed, clock };
    return reached;
  };
  const { clusters, ...demo } = version.demoConfigFor({
    ...{ token: secret, apiUrl: api.url, fencing: { url: "http://198.18.254.1", token: secret } },
    ...{ operator: "198.18.254.2", stranger: "198.18.254.3" },
  } as Parameters<Version["demoConfigFor"]>[0]);
  const config = {
    ...(await version.readConfig({ NONET_CONFIG: "/dev/null", ...variables }, version.commands)),
    ...{
      http: { host: "127.0.0.1", port: 0 },
      watch: isWatched ? watch : { ...watch, off: clusters.map(({ name }) => name) },
      configuredFiles,
      mailPassword: new Secret("password-of-the-relay"),
    },
    ...demo,
    ...(options.hasWebConsole === true && { web: { url: null, host: "127.0.0.1", port: 0, channel: null } }),
    stateDir,
  };
  const openBot = async (keys: object) => {
    const withKeys = (blueprint: Blueprint) => Blueprint.parse({ ...blueprint, declined: ["backups"], ...keys });
    const edited = { ...config, clusters: clusters.map(withKeys) };
    const opened = await version.openBot(await version.liveConfig(() => Promise.resolve(edited)), wrap(reach));
    if (isWatched) await opened.listen();
    return opened;
  };
  // Read first, because a run that is at its last step may end before anybody can ask the bot.
  const unfinished = listUnfinishedRuns(join(stateDir, "nonet.db"));
  let bot = await openBot(cluster);
  const follow = (runId: string) =>
    new Promise<Ending>((resolve, reject) => {
      let answered = "";
      bot.api.follow(
        runId,
        (state) => {
          const { card, result } = toPlain(state);
          if (result !== null) resolve({ card, result });
          if (card.question === null || card.question.text === answered) return;
          answered = card.question.text;
          bot.api.answer(runId, caller, card.question.approveWith).catch(reject);
        },
        caller,
      );
    });
  const listRuns = async () => {
    const { runs, ended } = await bot.api.getOverview(caller);
    return [...runs, ...ended].map(({ id }) => id);
  };
  /** Follows the run that the bot starts for this. */
  const followNext = async (cause: () => Promise<unknown>): Promise<Ending> => {
    const known = await listRuns();
    const started = Promise.withResolvers<string>();
    const look = async () => {
      const id = (await listRuns()).find((one) => !known.includes(one));
      if (id !== undefined) started.resolve(id);
    };
    const unsubscribe = bot.api.watch(() => void look().catch(started.reject));
    await cause();
    return started.promise.then(follow).finally(unsubscribe);
  };
  return {
    async type(text) {
      const submitted = await bot.api.submit(text, caller);
      if (submitted.kind === "run") return follow(submitted.runId);
      return { card: {} as PlainCard, result: submitted.result };
    },
    async book(text) {
      const submitted = await bot.api.submit(text, caller);
      if (submitted.kind !== "run") throw new Error(submitted.result.verdict);
      const ending = follow(submitted.runId);
      while (!isBooked(stateDir, submitted.runId)) {
        const ended = await Promise.race([ending, delay(50, null)]);
        if (ended !== null) throw new Error(ended.result.verdict);
      }
      return submitted.runId;
    },
    follow,
    push: (site) =>
      followNext(async () => {
        const { path, secret } = (await bot.api.getSite({ cluster: "demo", site }, caller)).push;
        const body = JSON.stringify({ ref: "refs/heads/main", after: "a".repeat(40) });
        const signature = createHmac("sha256", secret).update(body).digest("hex");
        const headers = { "x-hub-signature-256": `sha256=${signature}` };
        const answer = await fetch(`${bot.httpUrl}${path}`, { method: "POST", body, headers });
        if (answer.status !== 202)
          throw new Error(`the push was answered with ${answer.status}: ${await answer.text()}`);
      }),
    listen: () => followNext(() => bot.listen()),
    finish: () => Promise.all(unfinished.map(follow)),
    async save() {
      const copy = mkdtempSync(join(folder, "..", "site-"));
      mkdirSync(join(copy, "store"));
      const store = new DatabaseSync(join(stateDir, "nonet.db"), { readOnly: true });
      store.exec(`vacuum into '${join(copy, "store/nonet.db")}'`);
      store.close();
      for (const name of ["nonet.home", "nonet.key"]) cpSync(join(stateDir, name), join(copy, "store", name));
      for (let wait = 0; wait < 40 && hasJobs(accountDir); wait += 1) await delay(5);
      cpSync(accountDir, join(copy, "account"), { recursive: true });
      return { folder: copy, machines: copyMachines(machines) };
    },
    async restart(keys) {
      await bot.close();
      bot = await openBot(keys);
    },
    async close() {
      await bot.close();
      await api.close();
    },
  };
}

/** The plans that people were asked to approve, oldest first. */
export function listPlans({ folder }: SavedSite): Plan[] {
  using store = new DatabaseSync(join(folder, "store/nonet.db"), { readOnly: true });
  const requests = `select json from events where json like '{"kind":"approval.requested"%' order by rowid`;
  return store
    .prepare(requests)
    .all()
    .flatMap(({ json }) => {
      const { plan } = (JSON.parse(String(json)) as { approval: Approval }).approval;
      if (plan === null) return [];
      const { changesDigest, ...rest }: StoredPlan = plan;
      if (changesDigest === undefined) return rest;
      const row = store.prepare("select json from plans where digest = ?").get(changesDigest);
      return { ...rest, changes: parseChanges(String(row?.["json"])) };
    });
}

function isBooked(stateDir: string, runId: string): boolean {
  using store = new DatabaseSync(join(stateDir, "nonet.db"), { readOnly: true });
  const select = `select 1 from runs join approvals on run_id = runs.id
    where runs.id = ? and verdict = 'approved' and begun_at is null`;
  return store.prepare(select).get(runId) !== undefined;
}

function listUnfinishedRuns(file: string): string[] {
  if (!existsSync(file)) return [];
  const store = new DatabaseSync(file, { readOnly: true });
  const rows = store.prepare("select id from runs where outcome is null").all();
  store.close();
  return rows.map(({ id }) => String(id));
}

export const copySite = ({ folder, machines }: SavedSite): SavedSite => {
  const copy = mkdtempSync(join(folder, "..", "site-"));
  cpSync(folder, copy, { recursive: true });
  return { folder: copy, machines: copyMachines(machines) };
};

export const removeSite = ({ folder }: SavedSite): void => rmSync(folder, { recursive: true, force: true });

const copyMachines = ({ states, off, cutOff, replaced }: SimulatedMachines): SimulatedMachines => ({
  states: new Map([...states].map(([id, held]) => [id, new Map(held)])),
  ...{ off: new Set(off), cutOff: new Set(cutOff), replaced: new Set(replaced) },
});

/** Breaks machines of a site that no bot uses. */
export function breakMachines({ folder, machines }: SavedSite, fault: Fault): void {
  const accountDir = join(folder, "account");
  const account = readAccount(accountDir);
  fault((node) => {
    const linode = account.linodes.find(({ label }) => label === `demo-${node}`);
    const states = linode && machines.states.get(linode.id);
    if (linode === undefined || states === undefined) throw new Error(`there is no machine ${node}`);
    const switchOff = () => {
      Object.assign(linode, { status: "offline", wanted: false });
      machines.off.add(linode.id);
    };
    return { states, switchOff };
  });
  writeFileSync(join(accountDir, "api.json"), JSON.stringify(account));
}

interface Account {
  readonly linodes: readonly { readonly id: number; readonly label: string; readonly status: string }[];
  readonly events: readonly { readonly status: string }[];
}

function readAccount(accountDir: string): Account {
  try {
    return JSON.parse(readFileSync(join(accountDir, "api.json"), "utf8")) as Account;
  } catch {
    return { linodes: [], events: [] };
  }
}

const runningMachines = (accountDir: string): number[] =>
  readAccount(accountDir).linodes.flatMap(({ id, status }) => (status === "running" ? [id] : []));

const hasJobs = (accountDir: string): boolean =>
  readAccount(accountDir).events.some(({ status }) => status === "scheduled" || status === "started");
