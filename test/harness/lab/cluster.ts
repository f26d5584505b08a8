import { searchPath } from "#core/cluster/shell.ts";
import { setTimeout } from "node:timers/promises";
import { z } from "zod";
import { submit, type ProgressHandler } from "#chat/console/client.ts";
import {
  Blueprint,
  isInService,
  nodesWith,
  joinInventory,
  pairRoles,
  peerOf,
  type Node,
  type PairRole,
} from "#core/cluster/cluster.ts";
import type { PlainResult } from "#core/run/playbook.ts";
import { readLab } from "#packages/lab/src/lab.ts";
import { uplink } from "#packages/lab/src/network.ts";
import { readSettings } from "#packages/lab/src/settings.ts";
import { contentPath } from "#cluster/storage/desired/content.ts";
import { machineOwner, socketPath } from "#config/state-dir.ts";
import { findInventory, inventoryOf } from "./demo.ts";
import { parseFault, type Fault } from "./faults/fault.ts";
import { healMachine, injectFault, type Undo } from "./faults/inject.ts";
import { followInventory, onNode } from "./on-nodes.ts";

/** Milliseconds within which a pair is served again, fencing included, which waits for the API. */
const timeoutMs = 240_000;

/** Logs in as Nonet does, whatever a trial has done to root's account. */
export const databaseClient = `env PATH=${searchPath} mariadb`;

/** What `/notices list` answers. */
export const NoticeList = z.object({
  notices: z.array(z.object({ id: z.string(), key: z.string(), title: z.string(), next: z.array(z.string()) })),
});

/** The demo in the lab, and what is done to it. */
export type Harness = Awaited<ReturnType<typeof openHarness>>;

/** @param demo state folder of a demo whose cluster is whole */
export async function openHarness(demo: string, env = process.env) {
  const { stateDir, net } = readSettings(env);
  const lab = await readLab(stateDir);
  const blueprint = Blueprint.parse({ name: "demo", operators: [`${uplink(net).operator}/32`] });
  const cluster = joinInventory(blueprint, inventoryOf(demo));
  if (lab === null || cluster === undefined) throw new Error("no whole cluster is in the lab");
  followInventory(stateDir, () => findInventory(demo));
  /** The cluster with the machines that it has now; with those of the start while it is not whole. */
  const readCluster = () => {
    const inventory = findInventory(demo);
    return (inventory && joinInventory(blueprint, inventory)) ?? cluster;
  };
  const names = (role: Parameters<typeof nodesWith>[1]) => nodesWith(cluster, role).map(({ name }) => name);
  const inside = (node: string, ...command: string[]) => onNode(stateDir, node, command);
  const holders = async (role: PairRole): Promise<Node[]> => {
    const current = readCluster();
    const { address } = current.floating[role];
    const asked = nodesWith(current, role).map(async (node) => {
      // One that is off has nothing.
      const found = await inside(node.name, "ip", "-o", "address", "show", "to", address).catch(() => "");
      return found.trim() === "" ? [] : [node];
    });
    return (await Promise.all(asked)).flat();
  };
  /** The node that has the address of a role. */
  const active = async (role: PairRole): Promise<Node> => {
    const [holder, ...others] = await holders(role);
    if (holder === undefined || others.length > 0) throw new Error(`not exactly one node has the address of ${role}`);
    return holder;
  };
  const answer = async (text: string, signal?: AbortSignal): Promise<PlainResult> => {
    signal?.throwIfAborted();
    const approver: ProgressHandler = {
      card: () => undefined,
      ask: ({ question }) => Promise.resolve(question?.approveWith ?? null),
    };
    const { result } = await submit(socketPath(demo), text, machineOwner, approver, signal);
    return result;
  };
  const type = async (text: string): Promise<PlainResult> => {
    const result = await answer(text);
    if (!result.ok) throw new Error(`${text}: ${result.verdict}`);
    return result;
  };
  /** The other node of a pair. */
  const standby = async (role: PairRole): Promise<Node> => {
    const node = peerOf(readCluster(), await active(role));
    if (node === undefined) throw new Error(`${role} is no pair`);
    return node;
  };
  /** Replaces a target such as `active-db` by the name of the node that has this part now. */
  const resolveTarget = async (fault: Fault): Promise<Fault> => {
    const role = pairRoles.find((one) => fault.target.endsWith(`-${one}`));
    if (role === undefined) return fault;
    return { ...fault, target: (await (fault.target.startsWith("active") ? active(role) : standby(role))).name };
  };
  const heal = ({ label }: Node): Promise<void> => healMachine({ stateDir, lab }, label);
  const run = (node: string, script: string, input = "") => onNode(stateDir, node, ["sh", "-ec", script], input);
  const listServingWebs = () =>
    Object.entries(inventoryOf(demo).nodes).flatMap(([name, node]) =>
      name.startsWith("web") && isInService(node) ? [name] : [],
    );
  return {
    /** Runs a script on a node, given by its name or by the label of a machine. */
    run,
    /** The web servers that are in service now. */
    listServingWebs,
    runOnWeb: (script: string, input = "") => run(listServingWebs()[0] ?? "", script, input),
    /** Asks a database, by default the active one. */
    sql: async (statements: string, node?: string): Promise<string> =>
      (
        await run(node ?? (await active("db")).name, `${databaseClient} --batch --skip-column-names`, statements)
      ).trim(),
    stateDir,
    lab,
    socket: socketPath(demo),
    address: cluster.floating.lb.address,
    names,
    /** Gives a command and approves what it asks, however it ends. */
    answer,
    /** Gives a command and approves what it asks. @throws Error with its verdict when it did not end well */
    type,
    /** What `/cluster status` says in a sentence. */
    status: async (): Promise<string> => (await answer("/cluster status demo")).verdict,
    /** A node by its name, with the machine that it has now. */
    node(name: string): Node {
      const node = readCluster().nodes.find((one) => one.name === name);
      if (node === undefined) throw new Error(`there is no ${name}`);
      return node;
    },
    /** All nodes of the region in which the site is. */
    regionalNodes: cluster.nodes.filter(({ region }) => region === cluster.blueprint.regions.cluster),
    active,
    standby,
    resolveTarget,
    /** Returns once a web server's words are on the disk of the content. */
    async writeContent() {
      const write = `echo trial >${contentPath}/.nonet-trial; sync ${contentPath}/.nonet-trial; rm ${contentPath}/.nonet-trial`;
      await inside(names("web").at(0) ?? "", "sh", "-ec", write);
    },
    /** Begins a fault, such as `active-db:power`, and returns what ends it. */
    inject: async (text: string): Promise<Undo> =>
      injectFault({ stateDir, lab }, await resolveTarget(parseFault(text))),
    /** Waits for the alarm about a node, and gives the command of its button, as somebody who was woken by it. */
    async followAlarm({ name }: Node): Promise<PlainResult> {
      const until = performance.now() + timeoutMs;
      for (;;) {
        const { data } = await answer("/notices list demo");
        const { notices } = NoticeList.parse(data);
        const found = notices.find(({ title }) => title.includes(`${name} is `));
        const [next] = found?.next ?? [];
        if (next !== undefined) return type(next);
        if (performance.now() > until) throw new Error(`no alarm has a command for ${name}`);
        await setTimeout(500);
      }
    },
    /** Waits until the other node of a pair serves in this one's place. */
    async takenOver(role: PairRole, from: Node) {
      const until = performance.now() + timeoutMs;
      while (!(await holders(role)).some(({ name }) => name !== from.name)) {
        if (performance.now() > until) throw new Error(`no node takes over from ${from.name}`);
        await setTimeout(500);
      }
    },
    /** Takes its faults back. The API's watchdog boots a node that nobody shut down. */
    heal,
    /** Takes the fault back and brings the node into its pair again. */
    async rejoin(node: Node) {
      await heal(node);
      await type(`/node rejoin demo ${node.name}`);
    },
  };
}
