import { commandLineOf } from "#core/cards/run-queue-position.ts";
import { matchesKeyPrefix, type ActiveAlert } from "#core/monitoring/monitoring.ts";
import { listFaultsOf, type Fault } from "./faults.ts";
import { clusterName, siteName } from "./settings.ts";
import type { Scene } from "./stage.ts";
import type { World } from "./world.ts";

/** The next thing to try. */
export interface Advice {
  readonly step: "build" | "approve" | "wait" | "notice" | "silent" | "repair" | "clear" | "explore";
  readonly text: string;
  readonly commands: readonly string[];
}

/** Proposed in this order, each until it was tried. */
const tour = [
  `/cluster status ${clusterName}`,
  `/failover db ${clusterName}`,
  `/cluster scale ${clusterName} web 4`,
  `/site deploy ${clusterName} ${siteName}`,
  `/site logs ${clusterName} ${siteName} slow`,
  `/site restore ${clusterName} ${siteName} yesterday 18:00`,
  `/inspect all ${clusterName}`,
];

const say = (step: Advice["step"], text: string, ...commands: string[]): Advice => ({ step, text, commands });

export function advise(scene: Scene): Advice {
  const { world, runs, alerts } = scene;
  if (runs.some(({ state }) => state === "waiting"))
    return say("approve", "Read the plan in the channel, then click Approve. Nothing changes before that.");
  if (runs.length > 0) return say("wait", "Nonet is at work. Its card in the channel shows the progress.");
  if (world === null)
    return say("build", "Build the cluster. Type this in the channel:", `/cluster build ${clusterName}`);
  const [first, ...others] = listTroubles(world, alerts);
  if (first !== undefined) return adviseOnTroubles(first, others);

  const commands = proposeCommands(scene);
  if (alerts.some(({ told }) => told))
    return say(
      "clear",
      "No fault is left, but an alert is open. Follow its card, break something, or try:",
      ...commands,
    );
  if (scene.hasIncident)
    return say(
      "clear",
      "An all-clear will follow (after 15 quiet minutes if the alert was flapping). Break something meanwhile, or try:",
      ...commands,
    );
  if (world.machines.cutOff.size > 0)
    return say(
      "explore",
      "The cluster has moved. Bring its old region back with the button below, or try:",
      ...commands,
    );
  return say("explore", "All is well. Break something below, or try:", ...commands);
}

/** A fault that lasts, on the first of the nodes that one alert is about. */
interface Trouble {
  readonly fault: Fault;
  readonly node: string;
  /** `undefined` until monitoring has found the fault. */
  readonly alert: ActiveAlert | undefined;
}

function listTroubles(world: World, alerts: readonly ActiveAlert[]): Trouble[] {
  const byAlert = new Map<string, Trouble>();
  for (const node of world.simulated.cluster.nodes) {
    for (const fault of listFaultsOf(world, node)) {
      const prefix = fault.alert(node.name);
      const alert = alerts.find(({ key }) => matchesKeyPrefix(prefix, key));
      byAlert.getOrInsert(prefix, { fault, node: node.name, alert });
    }
  }
  return [...byAlert.values()];
}

function adviseOnTroubles(first: Trouble, others: readonly Trouble[]): Advice {
  const all = [first, ...others];
  const ways = [...new Set(all.map(({ fault, node }) => (fault.repair ?? fault.inspect)(node)))];
  if (all.every(({ alert }) => alert === undefined))
    return say("notice", "Something is broken, and nobody has told Nonet. Watch the channel.");
  if (!all.some(({ alert }) => alert?.told === true))
    return say(
      "silent",
      "Nonet has found the fault, but its alert is muted or flapping, so it is not posted. See why, or repair it:",
      `/watch status ${clusterName}`,
      ...ways,
    );
  if (others.length > 0)
    return say("repair", `${all.length} faults at once! Click the buttons of the alerts, or type:`, ...ways);

  const { fault, node } = first;
  if (fault.repair === undefined)
    return say("repair", "An alert! See what runs out, then click the button of that card:", fault.inspect(node));
  const text =
    fault.ending === undefined
      ? "An alert! See what differs, then repair it:"
      : `An alert! Click “${fault.ending.label}” below, or move the cluster:`;
  return say("repair", text, fault.inspect(node), fault.repair(node));
}

function proposeCommands({ ended }: Scene): string[] {
  const tried = ended.map((run) => commandLineOf(run).split(" ", 2).join(" "));
  const untried = tour.filter((line) => !tried.some((words) => line.startsWith(words)));
  return untried.length === 0 ? ["/nonet help"] : untried.slice(0, 2);
}
