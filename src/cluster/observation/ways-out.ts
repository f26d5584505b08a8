import type { SuggestedCommand } from "../../core/command/action.ts";
import type { Cluster, Node } from "../../core/cluster/cluster.ts";

/**
 * The command that leads out of each bad state of a machine. Alerts offer it, and commands that cannot help name it, so that no
 * two of them point at each other.
 */
const ways = {
  /** Linode no longer has it. */
  deleted: { command: "/cluster build CLUSTER", label: "Recreate NODE" },
  off: { command: "/node rejoin CLUSTER NODE", label: "Rejoin NODE" },
  /** Linode repairs its host. Until then nothing can boot, rebuild or delete it. */
  host: { command: "/cluster status CLUSTER", label: "Check again" },
  /** It runs, and does not answer: it hangs, is far too slow, or is cut off. */
  silent: { command: "/node reboot CLUSTER NODE", label: "Restart NODE" },
  /** It answers, but Pacemaker does not use it, or it lacks data of its peer. */
  unused: { command: "/node rejoin CLUSTER NODE", label: "Rejoin NODE" },
  /** It is the standby database, and has stopped replicating or differs from the active one. */
  unequal: { command: "/repair standby CLUSTER", label: "Repair the standby" },
  /** It is gone for longer than its peer can wait. */
  lost: { command: "/node confirm-dead CLUSTER NODE", label: "Continue without NODE" },
  /** It does what only its peer may do. */
  stray: { command: "/node reboot CLUSTER NODE", label: "Restart NODE" },
  /** Its disk is full or broken. */
  unwritable: { command: "/node replace CLUSTER NODE", label: "Rebuild NODE" },
  /** It has files or accounts that no build takes back. */
  altered: { command: "/node replace CLUSTER NODE", label: "Rebuild NODE" },
  /** It differs from its configuration. */
  different: { command: "/cluster build CLUSTER", label: "Repair CLUSTER" },
} as const satisfies Record<string, SuggestedCommand>;

/** A state in which a machine needs somebody. */
export type Trouble = keyof typeof ways;

export function findWayOut(trouble: Trouble, cluster: string, node: string): SuggestedCommand {
  const fill = (text: string) => text.replace("CLUSTER", cluster).replace("NODE", node);
  const { command, label } = ways[trouble];
  return { command: fill(command), label: fill(label) };
}

/** The trouble of a machine that does not answer, by what Linode says of it: `gone` when there is none, `unknown` without an answer. */
export function troubleOf(machine: string): Trouble {
  if (machine === "gone") return "deleted";
  if (machine === "stopped") return "host";
  return ["running", "unknown"].includes(machine) ? "silent" : "off";
}

/** What can be done about a node while Linode repairs its host, as sentences. */
export function describeHostRepair(cluster: string, { name, role }: Pick<Node, "name" | "role">): string {
  const meanwhile = {
    admin: `To do without it, move to a new machine: ${findWayOut("altered", cluster, name).command}.`,
    web: `If the others cannot carry the load, add one: /cluster scale ${cluster} web.`,
    pair: `If its peer has not taken over, ${findWayOut("lost", cluster, name).command} lets it.`,
  }[role === "admin" || role === "web" ? role : "pair"];
  return `Linode is repairing the host of ${name}, and nothing can boot it until that is done; status.linode.com and your tickets say when. ${meanwhile}`;
}

/** The command alone, for hints. */
export const wayOutCommand = ({ blueprint }: Pick<Cluster, "blueprint">, trouble: Trouble, node: string): string =>
  findWayOut(trouble, blueprint.name, node).command;
