import { z } from "zod";
import { desiredItem, diffFields, operation, type DesiredItem } from "../../core/cluster/operation.ts";
import { joinScripts, runScript, sh, type Script } from "../../core/cluster/shell.ts";
import { pairStatus, type PairStatus } from "./facts/pacemaker-status.ts";
import { drainConstraint } from "./pacemaker.ts";

/** What keeps Pacemaker from using a node that is online. */
const obstacles = ["standby", "maintenance mode", "constraints", "failed actions", "no promotion score"] as const;
type Obstacle = (typeof obstacles)[number];

/** The ban of a drain is no obstacle: it ends with the drain, after the data was compared. */
const listBans = ({ bans = [] }: PairStatus, node: string): string[] =>
  bans.flatMap((ban) => (ban.node === node && !ban.id.startsWith(drainConstraint) ? [ban.id] : []));

/** As a node of the pair reports them. */
export function findObstacles(status: PairStatus, node: string): Obstacle[] {
  const { promotable, online, exhausted = [] } = status;
  const found: Readonly<Record<Obstacle, boolean>> = {
    standby: status.aside.includes(node),
    "maintenance mode": status.maintenance,
    constraints: listBans(status, node).length > 0,
    "failed actions":
      status.broken.length > 0 || [...status.failures, ...exhausted].some((failure) => failure.node === node),
    "no promotion score": promotable.length > 0 && online[node] === true && !promotable.includes(node),
  };
  return obstacles.filter((one) => found[one]);
}

const Obstacles = z.strictObject({
  node: z.string().regex(/^[a-z]{1,10}\d{1,3}$/),
  obstacles: z.array(z.enum(obstacles)),
  /** Ids of the constraints. */
  bans: z.array(z.string()),
});

const removeConstraint = (id: string): Script =>
  sh`found=$(cibadmin -Q -A ${`//rsc_location[@id='${id}' or rule/@id='${id}']`}) && cibadmin --delete -o constraints --xml-text "$found"`;

const removals: Readonly<Record<Obstacle, (node: string, bans: readonly string[]) => Script>> = {
  // An administrator sets one of the three, `/node reboot` the second.
  standby: (node) => sh`crm_attribute --node ${node} --name standby --lifetime forever --delete || true
crm_attribute --node ${node} --name standby --lifetime reboot --delete || true
crm_attribute --node ${node} --name maintenance --lifetime forever --delete || true`,
  "maintenance mode": () => sh`crm_attribute --name maintenance-mode --update false`,
  // `crm resource ban` and `crm resource move` leave them behind.
  constraints: (_node, bans) => joinScripts(bans.map(removeConstraint)),
  // Pacemaker forgets the failures and tries again. It would count a start that is under way as failed, for ever.
  "failed actions": () => sh`crm_resource --wait --timeout 60 || true
crm_resource --cleanup`,
  // A crash of one of Pacemaker's daemons can lose it; the node tells all it has anew.
  "no promotion score": () => sh`attrd_updater --refresh`,
};

/** Removes what keeps Pacemaker from using a node. What fails again at once is found right afterwards. */
const pacemakerObstacles = operation({
  name: "pacemaker obstacles",
  state: Obstacles,
  key: ({ node }) => node,
  read: () => pairStatus.script,
  parse(output, wants) {
    const status = pairStatus.parse(output);
    return wants.map(({ node }) => ({ node, obstacles: findObstacles(status, node), bans: listBans(status, node) }));
  },
  diff: (have, want) => diffFields(have, want).filter(({ field }) => field !== "bans"),
  apply: ({ node }, _changes, have) => [
    runScript(
      joinScripts([
        ...(have?.obstacles ?? obstacles).map((one) => removals[one](node, have?.bans ?? [])),
        // Whether it can use the node now is seen once it has tried.
        sh`crm_resource --wait --timeout 60 || true`,
      ]),
    ),
  ],
});

/** A node that Pacemaker may use. */
export const usableNode = (node: string): DesiredItem =>
  desiredItem(pacemakerObstacles, { node, obstacles: [], bans: [] });
