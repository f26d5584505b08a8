import { pairRoles, roles, type Role } from "#core/cluster/cluster.ts";
import { activeNodeOf } from "#sim/cluster-state.ts";
import { advise, type Advice } from "./advice.ts";
import { faults, findEnding, findObstacle, listFaultsOf, type Fault } from "./faults.ts";
import type { Scene } from "./stage.ts";
import { isOff } from "./world.ts";

interface FaultButton extends Pick<Fault, "id" | "label" | "short"> {
  /** Why it can do nothing now; `null` if it can. */
  readonly obstacle: string | null;
}

interface NodeView {
  readonly name: string;
  readonly state: "planned" | "new" | "up" | "active" | "broken" | "off";
  readonly note: string;
}

/** What the page shows beside the channel. */
export interface DemoView {
  readonly isBuilt: boolean;
  readonly tiers: readonly { readonly role: Role; readonly title: string; readonly nodes: readonly NodeView[] }[];
  readonly alerts: readonly string[];
  readonly advice: Advice;
  readonly faults: readonly FaultButton[];
}

const tierTitles: Readonly<Record<Role, string>> = {
  lb: "Load balancers",
  web: "Web servers",
  db: "Databases",
  nfs: "Storage",
  admin: "Monitoring",
};

export function describeScene(scene: Scene): DemoView {
  const { planned, world, alerts } = scene;
  const nodes = [...new Map([...planned, ...(world?.simulated.cluster.nodes ?? [])].map((one) => [one.name, one]))];
  return {
    isBuilt: world !== null,
    tiers: roles.map((role) => ({
      role,
      title: tierTitles[role],
      nodes: nodes.flatMap(([name, node]) => (node.role === role ? [describeNode(scene, name, role)] : [])),
    })),
    alerts: alerts.filter(({ told }) => told).map(({ title }) => title),
    advice: advise(scene),
    faults: faults.map((fault) => {
      const { label, short } = findEnding(world, fault) ?? fault;
      return { id: fault.id, label, short, obstacle: findObstacle(world, fault) ?? null };
    }),
  };
}

function describeNode({ created, world }: Scene, name: string, role: Role): NodeView {
  if (!created.includes(name)) return { name, state: "planned", note: "planned" };
  const node = world?.simulated.cluster.nodes.find((one) => one.name === name);
  if (world === null || node === undefined) return { name, state: "new", note: "setting up" };
  const marks = listFaultsOf(world, node).map(({ mark }) => mark);
  if (marks.length > 0) return { name, state: isOff(world, node) ? "off" : "broken", note: marks.join(", ") };
  const pair = pairRoles.find((one) => one === role);
  if (pair === undefined) return { name, state: "up", note: role === "web" ? "serving" : "watching" };
  const isActive = activeNodeOf(world.simulated, pair) === name;
  return isActive ? { name, state: "active", note: "active" } : { name, state: "up", note: "standby" };
}
