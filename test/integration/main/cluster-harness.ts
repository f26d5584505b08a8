import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeEach, expect } from "vitest";
import { linodeCloud } from "#cloud/linode.ts";
import { readConfig } from "#config/config.ts";
import type { PlainCard } from "#core/cards/card.ts";
import { consoleCaller } from "#core/command/caller.ts";
import type { Blueprint } from "#core/cluster/cluster.ts";
import { describeFailure, OpsError, toFailure } from "#core/util/errors.ts";
import { toPlain } from "#core/util/text.ts";
import type { Observed } from "#core/cluster/fact.ts";
import type { PlainResult } from "#core/run/playbook.ts";
import type { Clock, Services } from "#core/run/services.ts";
import { systemClock } from "#engine/clock.ts";
import type { State } from "#store/state.ts";
import { openBot, type Bot, type NodeAccess } from "#bot/bot.ts";
import { defaultScript } from "./harness-script.ts";
import { machineOwner } from "#config/state-dir.ts";
import { demoConfigFor } from "#packages/demo/src/environment.ts";
import { commands } from "#config/registry/registry.ts";
import { liveConfig } from "#config/reload.ts";
import { openQuickEnvironment } from "#test/harness/bot/quick-environment.ts";
import { httpGet } from "#cluster/machine/ops/facts/http.ts";
import { outageProbe } from "#cluster/outage/ops/outage-probe.ts";
import { programPath } from "#cluster/outage/desired/outage-probe.ts";
import type { BatchQuery } from "#core/cluster/batch-facts.ts";

interface FinishedRun {
  readonly runId: string;
  readonly card: PlainCard;
  readonly result: PlainResult;
  /** The cards that waited for an approval. */
  readonly asked: readonly PlainCard[];
}

/**
 * A bot with the cluster `demo` on simulated nodes that outlive it, and visitors after every change.
 * @param extensions a folder with commands of its own
 * @param usual the configuration, unless a test changes it
 */
export async function openClusterHarness(
  extensions: string | null = null,
  usual = (blueprint: Blueprint) => blueprint,
) {
  const stateDir = await mkdtemp(join(tmpdir(), "nonet-scale-"));
  const environment = await openQuickEnvironment();
  let script = defaultScript();
  let latest: State | undefined;
  let nodes: Awaited<ReturnType<NodeAccess>> | undefined;
  const clusters = () => {
    if (latest === undefined) throw new Error("no bot was opened yet");
    return latest.clusters;
  };
  let offset = 0;
  const clock: Clock = {
    now: () => Date.now() + offset,
    monotonic: () => Date.now() + offset,
    sleep: async (milliseconds, signal) => {
      // Playbooks wait for shorter times only.
      if (milliseconds > 2000) return systemClock.sleep(milliseconds, signal);
      if (script.skipWaits) offset += milliseconds;
      await systemClock.sleep(20, signal);
    },
  };
  /** Visits the public address; returns pages that were incomplete, or needed a second web server. */
  const visit = async (connect: Services["connect"]): Promise<string[]> => {
    const inventory = await clusters().inventory("demo");
    const admin = inventory?.nodes["admin1"];
    const address = inventory?.publicAddress?.address;
    if (admin === undefined || address === undefined) return [];
    const target = connect("demo", { name: "admin1", ...admin });
    const [answers] = await target.read([httpGet(`http://${address}/`, 20)], { signal: AbortSignal.timeout(5000) });
    return answers
      .filter((answer) => answer.status !== 200 || "wasRetried" in answer)
      .map(({ status, body }) => `${status} ${body}`);
  };
  const watched =
    (connect: Services["connect"]): Services["connect"] =>
    (cluster, node) => {
      const target = connect(cluster, node);
      return {
        ...target,
        async read(facts, options) {
          const answers: readonly unknown[] = await target.read(facts, options);
          const connectedWeb = node.name === script.connectedWeb ? { connections: ["10.10.0.11"] } : {};
          const others = { ...script.facts, ...script.factsByNode[node.name], ...connectedWeb };
          const instead = new Map(Object.entries<unknown>(others));
          return facts.map(({ name, query }, at) => {
            if (name !== "together") return instead.has(name) ? instead.get(name) : answers[at];
            const all = answers[at] as readonly Observed<unknown>[];
            return (query as readonly BatchQuery[]).map(({ name: asked }, place) =>
              instead.has(asked) ? { known: true, value: instead.get(asked) } : all[place],
            );
          }) as never;
        },
        pipe: (...given) =>
          script.breaksStreams
            ? Promise.reject(new OpsError({ code: "script_failed", node: node.name, message: "wrong chunk magic." }))
            : target.pipe(...given),
        async apply(found, changing) {
          await target.apply(found, changing);
          const changed = found
            .filter(({ item }) => item.key !== programPath && item.operation !== outageProbe)
            .map(({ item }) => (item.operation.name === "firewall" ? "firewall" : item.key));
          script.changes.push(...changed.map((what) => `${node.name} ${what}`));
          script.failed.push(...(await visit(connect)).map((answer) => `${node.name} ${changed.join(" ")}: ${answer}`));
          await script.afterChange(target, changed, changing);
        },
      };
    };
  const real = linodeCloud({ token: environment.token, baseUrl: environment.apiUrl });
  const silence = new OpsError({ code: "cloud_unreachable", message: "Linode does not answer." });
  const cloud: Services["cloud"] = {
    ...real,
    async ensureNode(spec, context) {
      if (spec.label === script.refused?.label)
        throw new OpsError({ code: script.refused.code, message: "Linode does not create it." });
      const node = await real.ensureNode(spec, context);
      await script.afterCreation();
      return node;
    },
    async rebuildNode(id, spec, old, context) {
      const done = await real.rebuildNode(id, spec, old, context);
      await script.afterRebuild(spec.label.replace(/^demo-/, ""));
      return done;
    },
    async addresses(...given) {
      const found = await real.addresses(...given);
      return script.hasReservedAddress ? { ...found, reserved: found.extra } : found;
    },
    async shareIpv4(...given) {
      if (script.refused?.label === "sharing")
        throw new OpsError({ code: script.refused.code, message: "No sharing." });
      await real.shareIpv4(...given);
    },
    maintenance: async (context) => script.announcements ?? real.maintenance(context),
    findImage: async (...of) => (script.refused?.label === "image" ? null : real.findImage(...of)),
    async resizeNode(id, spec, context) {
      const done = await real.resizeNode(id, spec, context);
      await script.afterResize(spec.label.replace(/^demo-/, ""));
      return done;
    },
    listNodes: (tag, context) => (script.apiDown ? Promise.reject(silence) : real.listNodes(tag, context)),
  };
  const access: NodeAccess = async (state, current, onRoundTrip) => {
    latest = state;
    const now = {
      ...state.clusters,
      blueprint: (name: string) => clusters().blueprint(name),
      inventory: (name: string) => clusters().inventory(name),
      generations: { ...state.clusters.generations, list: (name: string) => clusters().generations.list(name) },
    };
    const own = { ...state, clusters: now };
    const { connect, ...rest } = (nodes ??= await environment.access(own, current, onRoundTrip, cloud));
    const reached = { ...rest, connect: watched(connect), clock };
    return reached;
  };
  const open = async (change = usual): Promise<Bot> => {
    const demo = demoConfigFor(environment);
    const config = {
      ...(await readConfig({ NONET_CONFIG: "/dev/null" }, commands)),
      stateDir,
      extensions,
      ...demo,
      clusters: demo.clusters.map(change),
    };
    return openBot(await liveConfig(() => Promise.resolve(config)), access);
  };
  let bot = await open();
  const start = async (text: string): Promise<string> => {
    const submitted = await bot.api.submit(text, consoleCaller(machineOwner));
    if (submitted.kind === "answer") throw new Error(`${text} started no run`);
    return submitted.runId;
  };
  /** Waits for the end of a run, and approves with these answers, or else with what the card asks for. */
  const finishRun = (runId: string, answers: readonly string[] = []) =>
    new Promise<FinishedRun>((resolve, reject) => {
      const asked: PlainCard[] = [];
      bot.api.follow(
        runId,
        (state) => {
          const { card, result } = toPlain(state);
          if (result !== null) resolve({ runId, card, result, asked });
          const { question } = card;
          if (question === null || asked.at(-1)?.question?.text === question.text) return;
          asked.push(card);
          bot.api
            .answer(runId, consoleCaller(machineOwner), answers[asked.length - 1] ?? question.approveWith)
            .catch(reject);
        },
        consoleCaller(machineOwner),
      );
    });
  const idOf = async (name: string): Promise<number> => {
    const id = (await clusters().inventory("demo"))?.nodes[name]?.linodeId;
    if (id === undefined) throw new Error(`there is no ${name}`);
    return id;
  };
  const context = { signal: new AbortController().signal, report: () => undefined };
  const send = async (method: string, path: string, body?: object): Promise<{ readonly id?: number }> => {
    const headers = { authorization: `Bearer ${environment.token.reveal()}`, "content-type": "application/json" };
    const url = `${environment.apiUrl}/v4beta${path}`;
    const answer = await fetch(url, { method, headers, body: JSON.stringify(body) });
    return (await answer.json()) as { id?: number };
  };
  return {
    environment,
    stateDir,
    script: () => script,
    /** The clusters in the store of the bot that runs. */
    clusters,
    snapshots: () => (latest ?? expect.unreachable()).snapshots,
    cancel: (runId: string) => bot.api.cancel(runId, consoleCaller(machineOwner)),
    async ask(text: string) {
      const submitted = await bot.api.submit(text, consoleCaller(machineOwner));
      if (submitted.kind === "run") throw new Error(`${text} started a run`);
      return submitted;
    },
    /** What a mistake is answered with. Fails if it becomes a run. */
    async refuse(text: string): Promise<string> {
      const submitted = await bot.api.submit(text, consoleCaller(machineOwner)).catch(toFailure);
      if ("code" in submitted) return describeFailure(submitted);
      if (submitted.kind === "run") throw new Error(`${text} started a run`);
      return submitted.result.verdict;
    },
    /** What a machine is to the provider. */
    async machine(name: string) {
      const id = await idOf(name);
      const plan = (await real.listNodes("ha:demo", context)).find((machine) => machine.id === id)?.type;
      return {
        id,
        plan,
        disks: await real.diskIds(id, context),
        dataDiskMb: await real.dataDiskMb(id, context),
        addresses: await real.addresses(id, context),
      };
    },
    powerOff: async (name: string) => nodes?.cloud?.shutdown(await idOf(name), context),
    /** Who has taken a node out of service; `undefined` if nobody has. */
    readDrain: async (name: string) => (await clusters().inventory("demo"))?.nodes[name]?.drain,
    /** Protects a machine from being deleted; returns how to end that. */
    async lock(name: string) {
      const asked = { entity_type: "linode", entity_id: await idOf(name), lock_type: "cannot_delete" };
      const { id } = await send("POST", "/locks", asked);
      return () => send("DELETE", `/locks/${id}`);
    },
    /** The secrets of the bot that runs. */
    vault() {
      if (latest === undefined) throw new Error("no bot was opened yet");
      return latest.vault;
    },
    /** The last observation of a kind. */
    snapshot: async (kind: string) => (await latest?.snapshots.last("demo", kind))?.facts,
    /** Connects to a node as the bot does. */
    async node(name: string) {
      const machine = (await clusters().inventory("demo"))?.nodes[name];
      if (machine === undefined || nodes === undefined) throw new Error(`there is no ${name}`);
      return nodes.connect("demo", { name, ...machine });
    },
    /** Sends a request to the provider's API. */
    send,
    /** That of the plan which was approved. */
    readRisk: async (runId: string) => (await bot.api.getRun(runId, consoleCaller(machineOwner))).approval?.risk,
    readPlan: async (runId: string) =>
      toPlain((await bot.api.getRun(runId, consoleCaller(machineOwner))).approval?.plan),
    /** Those of its plan, and of the questions that got a yes. */
    readLosses: async (runId: string) => (await bot.api.getRun(runId, consoleCaller(machineOwner))).losses,
    readFailure: async (runId: string) => (await bot.api.getRun(runId, consoleCaller(machineOwner))).failure,
    /** Waits until a run asks for approval, and leaves it waiting. */
    waitForQuestion: (runId: string) =>
      new Promise<void>((resolve) => {
        bot.api.follow(
          runId,
          ({ card }) => {
            if (card.question !== null) resolve();
          },
          consoleCaller(machineOwner),
        );
      }),
    resetScript: () => (script = defaultScript()),
    /** Before the first build: has the sites begin open, like installed ones. */
    async openSites() {
      for (const site of (await clusters().blueprint("demo"))?.closedSites ?? [])
        await clusters().setSiteClosed("demo", site, false);
    },
    start,
    finishRun,
    /** Approves a command that has a start time, and returns the id of its run. */
    async schedule(text: string): Promise<string> {
      const runId = await start(text);
      const caller = consoleCaller(machineOwner);
      const word = await new Promise<string>((resolve, reject) => {
        bot.api.follow(
          runId,
          ({ card: { question }, result }) => {
            if (question !== null) resolve(question.approveWith);
            if (result !== null) reject(new Error(result.verdict));
          },
          consoleCaller(machineOwner),
        );
      });
      await bot.api.answer(runId, caller, word);
      return runId;
    },
    /** Only while the bot is closed, whose leases would end otherwise. */
    passTime: (milliseconds: number) => void (offset += milliseconds),
    type: async (text: string, answers?: readonly string[]) => finishRun(await start(text), answers),
    wanted: async () => (await clusters().blueprint("demo"))?.nodes.web.count,
    webs: async () =>
      Object.keys((await clusters().inventory("demo"))?.nodes ?? {}).filter((name) => name.startsWith("web")),
    /** Starts what the bot does by itself. */
    listen: () => bot.listen(),
    close: () => bot.close(),
    /** With a changed configuration, if there is one. */
    async reopen(change?: (blueprint: Blueprint) => Blueprint) {
      bot = await open(change);
    },
    async remove() {
      await bot.close();
      await environment.remove();
      await rm(stateDir, { recursive: true, force: true });
    },
  };
}

/** Titles of the steps that were done, in their order. */
export const titles = ({ card }: FinishedRun) =>
  card.checklist.filter(({ state }) => state === "done").map(({ title }) => title);

/** The same, with the cluster built and its sites open, for all tests of a file: calm before each of them, and gone after the last. */
export async function builtStage(...given: Parameters<typeof openClusterHarness>) {
  const harness = await openClusterHarness(...given);
  afterAll(() => harness.remove());
  beforeEach(() => void harness.resetScript());
  await harness.openSites();
  const built = await harness.type("/cluster build demo");
  if (!built.result.ok) throw new Error(built.result.verdict);
  return harness;
}
