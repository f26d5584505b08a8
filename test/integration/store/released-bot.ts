import { cpSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { linodeCloud } from "#cloud/linode.ts";
import { consoleCaller, type Caller } from "#core/command/caller.ts";
import type { Card } from "#core/cards/card.ts";
import type { PlainResult } from "#core/run/playbook.ts";
import { clusterTag, nodeLabel, nodePlan } from "#core/cluster/cluster.ts";
import type { Services } from "#core/run/services.ts";
import { openBot, type NodeAccess } from "#bot/bot.ts";
import { demoConfigFor, type DemoEnvironment } from "#packages/demo/src/environment.ts";
import { loadConfig } from "#config/config.ts";
import { liveConfig } from "#config/reload.ts";
import { openQuickEnvironment } from "#test/harness/bot/quick-environment.ts";
import { readVersion } from "#bot/version.ts";
import { recordBuild } from "#store/last-build.ts";
import { openStoreAt, type State } from "#store/state.ts";
import { openSecondConnection } from "#test/harness/store/second-connection.ts";
import { copyRelease } from "./releases.ts";
import { toPlain } from "#core/util/text.ts";

/** People of the configuration. */
export const alice = consoleCaller("root");
export const bob: Caller = { via: "slack", id: "U024BE7LJ", channel: "C024BE91L" };

/** Opens a bot of today on a copy of what the first release stored, with its nodes as they were: simulated, and set up. */
export async function openReleased() {
  const home = copyRelease("ada4809");
  const stored = join(home, "left");
  renameSync(join(home, "store"), stored);
  const environment = await openQuickEnvironment();
  const access = createAccess(environment);
  const { clusters: asReleased, ...rest } = demoConfigFor(environment);
  const open = async (
    name: string,
    clusters = asReleased,
    prepare: (stateDir: string) => Promise<void> = () => Promise.resolve(),
  ) => {
    const stateDir = join(home, name);
    cpSync(stored, stateDir, { recursive: true });
    await markAsBuilt(stateDir);
    await prepare(stateDir);
    const config = { ...(await loadConfig({ NONET_CONFIG: join(home, "nonet.yaml") })), stateDir };
    return openBot(await liveConfig(async () => ({ ...config, ...rest, clusters })), access.open);
  };
  // The nodes lived in the memory of the released bot, so they are built again: by the same secrets, to the same addresses.
  await createFirst(environment);
  const onDebian12 = asReleased.map((blueprint) => ({ ...blueprint, os: "debian12" as const }));
  const builder = await open("builder", onDebian12, forgetNodes);
  const built = await finishRun(builder.api, await start(builder.api, "/cluster build demo"), alice);
  await builder.close();
  if (!built.result.ok) throw new Error(built.result.verdict);
  const bot = await open("store");
  return {
    api: bot.api,
    state: access.state(),
    close: async () => {
      await bot.close();
      await environment.remove();
      rmSync(home, { recursive: true, force: true });
    },
  };
}

type Api = Awaited<ReturnType<typeof openBot>>["api"];

/** Starts a run as alice; returns its id. */
export async function start(api: Api, command: string): Promise<string> {
  const submitted = await api.submit(command, alice);
  if (submitted.kind !== "run") throw new Error(`${command} started no run`);
  return submitted.runId;
}

/** Follows a run to its end and approves all it asks. */
export function finishRun(api: Api, runId: string, approver: Caller) {
  const questions: string[] = [];
  return new Promise<{ card: Card; result: PlainResult; questions: readonly string[] }>((resolve, reject) => {
    api.follow(
      runId,
      (state) => {
        const { card, result } = toPlain(state);
        if (result !== null) resolve({ card, result, questions });
        const { question } = card;
        if (question === null || questions.includes(question.id)) return;
        questions.push(question.id);
        api.answer(runId, approver, question.approveWith).catch(reject);
      },
      alice,
    );
  });
}

/** Its nodes are built by today's version, which its store does not know. */
async function markAsBuilt(stateDir: string): Promise<void> {
  const { store, close } = await openStoreAt({ stateDir, databaseUrl: null }, () => undefined);
  await recordBuild(store, new Date().toISOString(), "demo", readVersion()).finally(close);
}

/** Leaves only what the nodes were built from. */
async function forgetNodes(stateDir: string): Promise<void> {
  const raw = await openSecondConnection({ stateDir, databaseUrl: null });
  await raw.run("update runs set outcome = 'cancelled' where outcome is null; update runs set turn = 0");
  await raw.run("delete from inventories");
  await raw.close();
}

/** Simulated nodes that outlive the bot. */
function createAccess(environment: DemoEnvironment) {
  const cloud = createInOrder(linodeCloud({ token: environment.token, baseUrl: environment.apiUrl }));
  let state: State | undefined;
  let nodes: Awaited<ReturnType<NodeAccess>> | undefined;
  const latest = () => {
    if (state === undefined) throw new Error("no bot was opened yet");
    return state;
  };
  const open: NodeAccess = async (opened, current, onRoundTrip) => {
    state = opened;
    const clusters: State["clusters"] = {
      ...opened.clusters,
      blueprint: (name) => latest().clusters.blueprint(name),
      inventory: (name) => latest().clusters.inventory(name),
    };
    return (nodes ??= await environment.access({ ...opened, clusters }, current, onRoundTrip, cloud));
  };
  return { open, state: latest };
}

/**
 * Nodes by the ids of their machines in the store, without web1, which was the first. The provider counts, so this order
 * gives them the same ids again.
 */
const creationOrder = ["lb1", "lb2", "web2", "db1", "db2", "admin1", "nfs1", "nfs2"].map((name) => `demo-${name}`);

/** Creates the machine of web1 as an interrupted build leaves it: today's build begins with lb1. */
async function createFirst(environment: DemoEnvironment): Promise<void> {
  const [blueprint] = demoConfigFor(environment).clusters;
  if (blueprint === undefined) throw new Error("the demo has a cluster");
  const { name, region, type } = nodePlan(blueprint, "web", 1);
  const answer = await fetch(`${environment.apiUrl}/v4/linode/instances`, {
    method: "POST",
    headers: { authorization: `Bearer ${environment.token.reveal()}`, "content-type": "application/json" },
    body: JSON.stringify({ label: nodeLabel("demo", name), region, type, tags: [clusterTag("demo")] }),
  });
  if (!answer.ok) throw new Error(await answer.text());
}

function createInOrder(cloud: Services["cloud"]): Services["cloud"] {
  const created = new Map(creationOrder.map((label) => [label, Promise.withResolvers<void>()]));
  return {
    ...cloud,
    async ensureNode(spec, context) {
      await created.get(creationOrder[creationOrder.indexOf(spec.label) - 1] ?? "")?.promise;
      const node = await cloud.ensureNode(spec, context);
      created.get(spec.label)?.resolve();
      return node;
    },
  };
}
