import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeEach } from "vitest";
import { linodeCloud } from "#cloud/linode.ts";
import { readConfig } from "#config/config.ts";
import type { PlainCard } from "#core/cards/card.ts";
import { consoleCaller } from "#core/command/caller.ts";
import { observeCluster } from "#cluster/health/observe-cluster.ts";
import { Blueprint, joinInventory, plannedNodes, type PairRole } from "#core/cluster/cluster.ts";
import { fileSystems } from "#cluster/machine/ops/facts/file-systems.ts";
import { OpsError } from "#core/util/errors.ts";
import { toPlain } from "#core/util/text.ts";
import type { PlainResult } from "#core/run/playbook.ts";
import type { Clock, Services } from "#core/run/services.ts";
import type { Target } from "#core/cluster/target.ts";
import { sweepIntervalMs } from "#engine/approvals/responses.ts";
import { systemClock } from "#engine/clock.ts";
import { stateMetrics } from "#core/monitoring/metric-history.ts";
import { writeStateSamples } from "#store/metric-history.ts";
import type { State } from "#store/state.ts";
import { openBot, type NodeAccess } from "#bot/bot.ts";
import { machineOwner } from "#config/state-dir.ts";
import { demoConfigFor } from "#packages/demo/src/environment.ts";
import { commands } from "#config/registry/registry.ts";
import { liveConfig } from "#config/reload.ts";
import { openMeasuredEnvironment } from "#test/harness/bot/quick-environment.ts";
import type { ArpReplies } from "#cluster/pair/ops/facts/arp.ts";
import type { BatchQuery } from "#core/cluster/batch-facts.ts";

type Change = (value: never) => unknown;

/** What was done to nodes, and what they tell from now on. */
interface Play {
  /** `db2 resource ban mariadb-clone on db2`, `db2 takes db1`, in order. */
  readonly changes: string[];
  /** Nodes that do not answer, over SSH or ARP; one that is booted does again. */
  readonly silent: Set<string>;
  /** By node: what Linode reports of its machine instead of the truth; `gone` when it has none. */
  readonly statuses: Map<string, string>;
  /** By `node fact`: what becomes of what a healthy node would tell. */
  readonly told: Map<string, Change>;
  /** By `node operation`: what is found of a state. */
  readonly held: Map<string, object>;
  /** Hears of each change after it. */
  changed(what: string, want: Readonly<Record<string, unknown>>): void;
}

const calm = (): Play => ({
  changes: [],
  silent: new Set(),
  statuses: new Map(),
  told: new Map(),
  held: new Map(),
  changed: () => undefined,
});

/** A bot with a built cluster `demo` whose machines can be switched off, and whose nodes tell what a test wants. */
async function openRejoinStage() {
  const stateDir = await mkdtemp(join(tmpdir(), "nonet-rejoin-"));
  const environment = await openMeasuredEnvironment();
  const real = linodeCloud({ token: environment.token, baseUrl: environment.apiUrl });
  let play = calm();
  let state: State | undefined;
  let reached: Pick<Services, "cloud" | "connect"> | undefined;
  let offset = 0;
  const clock: Clock = {
    now: () => Date.now() + offset,
    monotonic: () => Date.now() + offset,
    // Waits of playbooks pass at once. The engine's own loop would otherwise never rest, and let approvals expire.
    sleep: async (milliseconds, signal) => {
      if (milliseconds === sweepIntervalMs) return systemClock.sleep(milliseconds, signal);
      offset += milliseconds;
      await new Promise((resolve) => setImmediate(resolve));
      signal.throwIfAborted();
    },
  };
  const nodesOf = async () => (await state?.clusters.inventory("demo"))?.nodes ?? {};
  const cloud: Services["cloud"] = {
    ...real,
    async listNodes(tag, context) {
      const nodes = await real.listNodes(tag, context);
      const isDeleted = ({ label }: { readonly label: string }) =>
        play.statuses.get(label.replace("demo-", "")) === "gone";
      return nodes
        .filter((node) => !isDeleted(node))
        .map((node) => ({
          ...node,
          status: play.statuses.get(node.label.replace("demo-", "")) ?? node.status,
        }));
    },
    async boot(id, context) {
      await real.boot(id, context);
      for (const [name, { linodeId }] of Object.entries(await nodesOf())) if (linodeId === id) play.silent.delete(name);
    },
    async shutdown(id, context) {
      await real.shutdown(id, context);
      const [name = ""] = Object.entries(await nodesOf()).find(([, { linodeId }]) => linodeId === id) ?? [];
      play.changes.push(`${name} off`);
      play.changed(`${name} off`, {});
    },
  };
  const access: NodeAccess = async (opened, current, onRoundTrip) => {
    state = opened;
    const { connect, ...rest } = await environment.access(opened, current, onRoundTrip, cloud);
    reached = { cloud, connect: (cluster, node) => played(connect(cluster, node), () => play) };
    return { ...rest, clock, connect: reached.connect };
  };
  const config = {
    ...(await readConfig({ NONET_CONFIG: "/dev/null" }, commands)),
    stateDir,
    ...demoConfigFor(environment),
  };
  const bot = await openBot(await liveConfig(() => Promise.resolve(config)), access);

  /** Gives a command and answers what it asks: `yes` and `no`, or what it wants typed. */
  async function type(text: string, answers: readonly string[] = []) {
    const { promise, resolve, reject } = Promise.withResolvers<{
      card: PlainCard;
      result: PlainResult;
      asked: readonly PlainCard[];
    }>();
    const reply = await bot.api.submit(text, consoleCaller(machineOwner));
    if (reply.kind !== "run") throw new Error(`${text} began no run`);
    const asked: PlainCard[] = [];
    bot.api.follow(
      reply.runId,
      (state) => {
        const { card, result } = toPlain(state);
        if (result !== null) resolve({ card, result, asked });
        const { question } = card;
        if (question === null || asked.at(-1)?.question?.text === question.text) return;
        asked.push(card);
        bot.api
          .answer(reply.runId, consoleCaller(machineOwner), answers[asked.length - 1] ?? question.approveWith)
          .catch(reject);
      },
      consoleCaller(machineOwner),
    );
    return promise;
  }
  return {
    play: () => play,
    calm: () => (play = calm()),
    /** What a command answers at once. */
    async answer(text: string): Promise<PlainResult> {
      const reply = await bot.api.submit(text, consoleCaller(machineOwner));
      if (reply.kind !== "answer") throw new Error(`${text} began a run`);
      return reply.result;
    },
    /** Monitoring has seen the active node of a pair at this time, in milliseconds before now. */
    async seeActive(role: PairRole, node: string, agoMs: number) {
      const sample = { node: null, metric: stateMetrics.holder(role), text: node };
      if (state !== undefined) await writeStateSamples(state.store, "demo", [sample], clock.now() - agoMs);
    },
    /** All that the nodes and Linode tell now. */
    async observe() {
      const blueprint = await state?.clusters.blueprint("demo");
      const inventory = await state?.clusters.inventory("demo");
      const cluster = blueprint && inventory && joinInventory(blueprint, inventory);
      if (cluster === undefined || reached === undefined) throw new Error("the cluster is not built");
      const { signal } = new AbortController();
      const context = { services: reached as Services, signal, shutdownSignal: signal, report: () => undefined };
      return observeCluster(context, cluster, { disks: fileSystems });
    },
    type,
    /** Severities of the notices whose title has these words. */
    async listSeverities(words: string) {
      const rows = await state?.store.all("select severity from notices where title like ?", [`%${words}%`]);
      return rows?.map(({ severity }) => severity);
    },
    /** As the fence agent leaves a machine. */
    async switchOff(name: string) {
      const node = (await nodesOf())[name];
      if (node === undefined) throw new Error(`there is no ${name}`);
      play.silent.add(name);
      await real.shutdown(node.linodeId, { signal: AbortSignal.timeout(10_000), report: () => undefined });
    },
    async remove() {
      await bot.close();
      await environment.remove();
      await rm(stateDir, { recursive: true, force: true });
    },
  };
}

/** The same with a built cluster, for all tests of a file. */
export async function builtRejoinStage() {
  const harness = await openRejoinStage();
  afterAll(() => harness.remove());
  const built = await harness.type("/cluster build demo");
  if (!built.result.ok) throw new Error(built.result.verdict);
  beforeEach(() => void harness.calm());
  return harness;
}

const planned = plannedNodes(Blueprint.parse({ name: "demo", operators: ["127.0.0.1/32"] }));

/** ARP replies as they are when these nodes are silent. */
function withoutSilent(replies: ArpReplies, silent: ReadonlySet<string>): ArpReplies {
  const addresses = planned.flatMap(({ name, privateIp }) => (silent.has(name) ? privateIp : []));
  return Object.fromEntries(Object.entries(replies).map(([at, who]) => [at, addresses.includes(at) ? [] : who]));
}

function played(target: Target, now: () => Play): Target {
  const { node } = target;
  const reached = () => {
    if (!now().silent.has(node)) return;
    throw new OpsError({ code: "unreachable", node, message: "It does not answer." });
  };
  const spoken = (fact: string, value: unknown): unknown => {
    const change = now().told.get(`${node} ${fact}`);
    const heard = fact === "wire" ? withoutSilent(value as ArpReplies, now().silent) : value;
    return change === undefined ? heard : change(heard as never);
  };
  return {
    ...target,
    async read(facts, options) {
      reached();
      const values = (await target.read(facts, options)) as readonly unknown[];
      return values.map((value, at) => {
        if (facts[at]?.name !== "together") return spoken(facts[at]?.name ?? "", value);
        const asked = facts[at].query as readonly BatchQuery[];
        return (value as { known: boolean; value?: unknown }[]).map((one, part) =>
          one.known ? { known: true, value: spoken(asked[part]?.name ?? "", one.value) } : one,
        );
      }) as never;
    },
    async check(items, options) {
      reached();
      const found = await target.check(items, options);
      return items.map(({ operation }, at) => now().held.get(`${node} ${operation.name}`) ?? found[at]);
    },
    async apply(found, changing) {
      reached();
      await target.apply(found, changing);
      for (const { item } of found) {
        const what = `${node} ${item.operation.name}`;
        now().held.delete(what);
        now().changes.push(`${what} ${item.key}`);
        now().changed(what, item.want as Record<string, unknown>);
      }
    },
    async pipe(script, input, changing) {
      reached();
      await target.pipe(script, input, changing);
      now().changes.push(`${node} takes ${script.includes("mbstream") ? "a copy" : "a file"}`);
    },
  };
}
