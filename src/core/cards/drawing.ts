import type { Role } from "../cluster/cluster.ts";
import type { Probe } from "../cluster/outage.ts";

/**
 * The data of a picture, as plain JSON without secrets. It is stored in the journal and rendered as a picture or as text
 * where it is shown. Times are milliseconds since 1970; pictures show UTC.
 */
export type Drawing =
  | TopologyDrawing
  | LagDrawing
  | TimelineDrawing
  | TrafficDrawing
  | AvailabilityDrawing
  | CapacityDrawing;

/**
 * The sign of a cluster, a node or a role in a picture. `degraded` stands for a warning. `split`: two nodes are active where only one may be.
 * `down`: the machine is off. What is unknown is never `fine`.
 */
export type HealthState = "fine" | "degraded" | "critical" | "split" | "unknown" | "down";

/** The nodes of a cluster, which of them are active, and the traffic between them. */
export interface Topology {
  readonly kind: "topology";
  /** The cluster's name. */
  readonly cluster: string;
  /** Its private network: `10.10.0.0/24`. */
  readonly vlan: string;
  readonly at: number;
  /** At least one of each role. */
  readonly nodes: readonly Pick<TopologyNode, "name" | "role" | "place">[];
  readonly duties: readonly RoleAssignment[];
  readonly flows: readonly TopologyFlow[];
}

/** A cluster with its health and that of its nodes. */
export interface TopologyDrawing extends Topology {
  /** The summary, one line. */
  readonly verdict: string;
  readonly condition: HealthState;
  readonly nodes: readonly TopologyNode[];
}

/** A node and its problems. */
export interface TopologyNode {
  readonly name: string;
  readonly role: Role;
  /** Its data centre: `us-ord`. */
  readonly place: string;
  readonly condition: HealthState;
  /** Its problems, a few words each. */
  readonly says: readonly string[];
}

/** A resource that must be active on exactly one node of a role: a floating address, the active database, the DRBD primary. */
export interface RoleAssignment {
  readonly role: Role;
  /** `address 10.10.0.20`, `active database`, `DRBD primary`. */
  readonly what: string;
  /** Short name, shown on the active node: `10.10.0.20`, `active`. */
  readonly badge: string;
  /** Names of the nodes that report it as active. */
  readonly holders: readonly string[];
  readonly condition: HealthState;
  /** The problem in a few words; empty when it is fine. */
  readonly says: string;
}

/** Allowed network traffic between two roles. */
export interface TopologyFlow {
  readonly from: Role | "internet";
  readonly to: Role;
  /** `80, 443`; `ping`. */
  readonly ports: string;
  readonly network: "public" | "vlan";
}

/** Replication lag over time. */
export interface LagDrawing {
  readonly kind: "lag";
  readonly cluster: string;
  readonly from: number;
  readonly to: number;
  /** Milliseconds between two samples. A gap of more than twice that is shown as unknown. */
  readonly every: number;
  readonly series: readonly LagSeries[];
  /** `db2 became the active database`. */
  readonly events: readonly { readonly at: number; readonly says: string }[];
}

/** The samples of one replica, oldest first. */
export interface LagSeries {
  readonly node: string;
  readonly samples: readonly LagSample[];
}

/** Lag in seconds; `stopped` while replication is stopped, `null` when it is unknown. */
export type LagSample = readonly [at: number, behind: number | "stopped" | null];

/** The steps of a run by node and time. */
export interface TimelineDrawing {
  readonly kind: "timeline";
  /** `/cluster build prod`. */
  readonly title: string;
  readonly from: number;
  readonly to: number;
  readonly steps: readonly TimelineStep[];
  /** Outages measured from outside the cluster. */
  readonly probes?: readonly Probe[];
}

/** A step in a timeline. */
export interface TimelineStep {
  readonly title: string;
  /** `null` for a step that is not about a single node. */
  readonly node: string | null;
  /** `asked`: it waited for an approval. `open`: it had not finished when the run ended. */
  readonly state: "done" | "failed" | "asked" | "open";
  readonly from: number;
  readonly to: number;
}

/** One minute of a site; `p95Ms` is `null` without requests. */
export interface TrafficPoint {
  readonly requests: number;
  readonly errors: number;
  readonly p95Ms: number | null;
}

/** The last minutes of a site, oldest first, beside the same ones a day before. */
export interface TrafficDrawing {
  readonly kind: "traffic";
  readonly site: string;
  readonly from: number;
  readonly to: number;
  readonly today: readonly TrafficPoint[];
  readonly yesterday: readonly TrafficPoint[];
}

/** Neighbouring columns of a bar that have the same state. */
export interface AvailabilityMark {
  readonly state: "up" | "down" | "paused" | "unknown";
  readonly columns: number;
}

/** A bar for each site over a period. Its texts are formatted already, because a report has its own time zone. */
export interface AvailabilityDrawing {
  readonly kind: "availability";
  readonly title: string;
  readonly start: string;
  readonly end: string;
  readonly rows: readonly {
    readonly site: string;
    /** `99.982%`. */
    readonly availability: string;
    readonly marks: readonly AvailabilityMark[];
  }[];
}

export interface CapacityMark {
  readonly kind: "deploy" | "scaling" | "failover";
  readonly at: number;
}

/** The traffic of a cluster, and how much of its limit at that time each role used. Each list has a value for each of `times`. */
export interface CapacityDrawing {
  readonly kind: "capacity";
  readonly cluster: string;
  readonly isSample: boolean;
  readonly from: number;
  readonly to: number;
  readonly times: readonly number[];
  /** In a minute. */
  readonly requests: readonly (number | null)[];
  readonly errors: readonly (number | null)[];
  readonly p95Ms: readonly (number | null)[];
  readonly roles: readonly { readonly role: Role; readonly shares: readonly (number | null)[] }[];
  readonly marks: readonly CapacityMark[];
}
