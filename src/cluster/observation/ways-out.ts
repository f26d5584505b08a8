import type { SuggestedCommand } from "#core/command/action.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";

/**
 * For each bad state of a machine, the command that fixes it. Alerts offer these commands, and commands that cannot
 * help refer to them. One table for both keeps two commands from pointing at each other.
 */
const ways = {
  /** The machine no longer exists at Linode. */
  deleted: { command: "/cluster build CLUSTER", label: "Recreate NODE" },
  off: { command: "/node rejoin CLUSTER NODE", label: "Rejoin NODE" },
  /** Linode is repairing the machine's host. Until that is done, the machine cannot be booted, rebuilt or deleted. */
  host: { command: "/cluster status CLUSTER", label: "Check again" },
  /** The machine runs but does not answer: it hangs, is far too slow, or is cut off. */
  silent: { command: "/node reboot CLUSTER NODE", label: "Restart NODE" },
  /** The node answers, but Pacemaker does not use it, or it lacks data that its peer has. */
  unused: { command: "/node rejoin CLUSTER NODE", label: "Rejoin NODE" },
  /** The standby database has stopped replicating, or differs from the active one. */
  unequal: { command: "/repair standby CLUSTER", label: "Repair the standby" },
  /** The node stays down for too long, and its peer may not take over without it. */
  lost: { command: "/node confirm-dead CLUSTER NODE", label: "Continue without NODE" },
  /** The node acts as the active one, although its peer should be. */
  stray: { command: "/node reboot CLUSTER NODE", label: "Restart NODE" },
  /** The node's disk is full or broken. */
  unwritable: { command: "/node replace CLUSTER NODE", label: "Rebuild NODE" },
  /** The node has changed files or accounts that a build does not revert. */
  altered: { command: "/node replace CLUSTER NODE", label: "Rebuild NODE" },
  /** The node differs from its desired state, which a build restores. */
  different: { command: "/cluster build CLUSTER", label: "Repair CLUSTER" },
} as const satisfies Record<string, SuggestedCommand>;

/** A bad state of a machine that needs an operator's command. */
export type Trouble = keyof typeof ways;

export function findWayOut(trouble: Trouble, cluster: string, node: string): SuggestedCommand {
  const fill = (text: string) => text.replace("CLUSTER", cluster).replace("NODE", node);
  const { command, label } = ways[trouble];
  return { command: fill(command), label: fill(label) };
}

/**
 * The trouble of an unreachable machine, from its status at Linode. The status is `gone` for a deleted machine, and
 * `unknown` if Linode did not answer.
 */
export function troubleOf(machine: string): Trouble {
  if (machine === "gone") return "deleted";
  if (machine === "stopped") return "host";
  return ["running", "unknown"].includes(machine) ? "silent" : "off";
}

export const describeHostOutage = ({ name }: Pick<Node, "name">): string =>
  `Linode is repairing the host of ${name}, and the node cannot be booted until the repair is done. See status.linode.com and your tickets for when that will be.`;

/** What can be done about a node while Linode repairs its host, as sentences. */
export function describeHostRepair(cluster: string, { name, role }: Pick<Node, "name" | "role">): string {
  const meanwhile = {
    admin: `To avoid waiting, move ${name} to a new machine: ${findWayOut("altered", cluster, name).command}.`,
    web: `If the other web servers cannot carry the load, add one: /cluster scale ${cluster} web.`,
    pair: `If its peer has not taken over, ${findWayOut("lost", cluster, name).command} allows the takeover.`,
  }[role === "admin" || role === "web" ? role : "pair"];
  return `${describeHostOutage({ name })} ${meanwhile}`;
}

/** The command alone, for hints. */
export const wayOutCommand = ({ blueprint }: Pick<Cluster, "blueprint">, trouble: Trouble, node: string): string =>
  findWayOut(trouble, blueprint.name, node).command;
