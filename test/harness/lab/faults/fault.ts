/** What can happen to each target. */
const ofMachines = ["power", "host-down", "no-network", "isolate", "pause", "fill-disk", "cut-all"] as const;
const ofPairs = [
  ...ofMachines,
  "no-vlan",
  "cut-vlan",
  "cut-peer",
  "cut-admin",
  "pause-corosync",
  "pause-controld",
  "pause-qdevice",
  "stop-pacemaker",
  "stop-qdevice",
] as const;
const ofData = [...ofPairs, "cut-replication", "slow", "pause-guard", "stop-guard"] as const;
export const kindsOf = {
  db: [...ofData, "pause-mariadb", "stop-mariadb", "lock-tables"],
  nfs: [...ofData, "freeze-disk"],
  lb: ofPairs,
  admin: [...ofMachines, "pause-qnetd", "pause-fencing", "stop-qnetd", "stop-fencing", "lost"],
  api: ["slow", "down"],
} as const;

/** What `trial nemesis` does not draw. */
const ofAnyNode = [...ofMachines, "hang", "slow", "outdated"] as const;

export type Kind = (typeof kindsOf)[keyof typeof kindsOf][number] | (typeof ofAnyNode)[number] | "offline";

export const directions = ["in", "out", "both"] as const;

export interface Fault {
  /** `api`, `bot`, a node's name, a machine's label, or its part when the round begins: `active-db`, `standby-nfs`. */
  readonly target: string;
  readonly kind: Kind;
  /** Counts for the kinds that begin with `cut-`. */
  readonly direction: (typeof directions)[number];
  /** Of a `slow` node: the delay of its packets each way, and the percentage that is lost. */
  readonly link?: { readonly ms: number; readonly loss: number };
  /** Seconds after the round begins. */
  readonly at: number;
  /** Likewise, when it ends. Without it, it lasts until the round heals all that are left. */
  readonly until?: number;
}

const faultPattern =
  /^(api|bot|(?:active|standby)-(?:db|nfs|lb)|(?:demo-(?:\d+-)?)?(?:admin1|web\d+|(?:db|nfs|lb)[12])):([a-z-]+)(?::([a-z]+)|:([\d.]+)ms(?::(\d+)%)?)?(?:@(\d+)(?:-(\d+))?)?$/;

function listKinds(target: string): readonly Kind[] {
  if (target === "bot") return ["offline"];
  const own = Object.entries(kindsOf).find(([role]) => target.replace(/^.*-/, "").startsWith(role))?.[1] ?? [];
  return target === "api" ? own : [...new Set([...own, ...ofAnyNode])];
}

/** Reads `TARGET:KIND[:DIRECTION][@SECONDS[-END]]`, such as `standby-db:cut-peer:in@15-40`, or `db2:slow:400ms:5%`. */
export function parseFault(text: string): Fault {
  const [, target, named, way = "both", ms, loss = "0", at = "0", until] = faultPattern.exec(text) ?? [];
  const direction = directions.find((one) => one === way);
  if (target === undefined || direction === undefined)
    throw new Error(`“${text}” is not TARGET:KIND[:in|out][@SECONDS], such as standby-db:cut-peer:in@15.`);
  const known = listKinds(target);
  const kind = known.find((one) => one === named);
  if (kind === undefined) throw new Error(`${target} has no fault “${named}”. Known: ${known.join(", ")}.`);
  const link = ms === undefined ? {} : { link: { ms: Number(ms), loss: Number(loss) } };
  return { target, kind, direction, ...link, at: Number(at), ...(until !== undefined && { until: Number(until) }) };
}

/** The reverse of `parseFault`. */
export function formatFault({ target, kind, direction, link, at, until }: Fault): string {
  const way = direction === "both" ? "" : `:${direction}`;
  const amount = link === undefined ? "" : `:${link.ms}ms${link.loss === 0 ? "" : `:${link.loss}%`}`;
  const time = until === undefined ? (at === 0 ? "" : `@${at}`) : `@${at}-${until}`;
  return `${target}:${kind}${way}${amount}${time}`;
}
