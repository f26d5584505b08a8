import type { Hono } from "hono";
import type { Hypervisor } from "../hypervisor.ts";
import type { Region } from "./catalog.ts";
import type { Jobs } from "./jobs.ts";
import type { Power } from "./power.ts";
import type { Store } from "./store.ts";

/** What can happen to a whole region: it loses its `power`, or is `cut` off while its machines run on. */
export const outageKinds = ["power", "cut"] as const;
export type Outage = (typeof outageKinds)[number];

/** Faults that the lab plays, from `faults.json` in the state folder; read again at each request. */
export interface Faults {
  /** `down`: nginx answers 503; `closed`: the connection is cut; `429`: everything is limited. */
  readonly api: "down" | "closed" | "429" | null;
  /** No region has a machine left of any plan. */
  readonly soldOut: boolean;
  /** How many Linodes the account may have; `null` for no limit. */
  readonly maxLinodes: number | null;
  /** No Linode gets a further IPv4 address until support has answered a ticket. */
  readonly addressTicket: boolean;
  /** Whether the only image is gone, or soon will be. */
  readonly image: "missing" | "deprecated" | null;
  /** The account's setting allows Linode Interfaces only. */
  readonly linodeInterfacesOnly: boolean;
  /** Ids of the regions in which the account gets no new Linodes; those that it has there stay. */
  readonly closedRegions: readonly string[];
  /** How many placement groups the account may have in a region; `null` for no limit. */
  readonly maxPlacementGroups: number | null;
  /** The tokens belong to a user without access to the account's settings, and with or without the grant for new Linodes. */
  readonly restrictedUser: "may-create" | "may-not-create" | null;
  /** Plans have an hourly price only, or none. */
  readonly prices: "hourly" | "none" | null;
  /** When all tokens of the account end, in milliseconds since 1970. */
  readonly tokensEndAt: number | null;
  /** How much longer each job takes; until one ran, a machine without power is called `running`. */
  readonly slowSeconds: number;
  /** Machines that a fault has powered off; the watchdog leaves them so. */
  readonly poweredOff: readonly number[];
  /** Machines whose hosts are down: the API calls them `stopped` and takes no command for them. */
  readonly stopped: readonly number[];
  /** Machines whose hosts have no network: what the API knows of them stays as it was, and their jobs wait. */
  readonly unreachable: readonly number[];
  /** By id of the region. Its machines are all `unreachable`, and without power also `stopped`. */
  readonly outages: Readonly<Record<string, Outage>>;
  /** Announced for the host of a Linode, at a moment in milliseconds since 1970. */
  readonly maintenance: readonly { readonly id: number; readonly type: string; readonly at: number }[];
}

/** An object storage whose keys the API makes; `packages/fake-object-storage` is one. */
export interface ObjectStorage {
  /** Those that it serves, all at one address. */
  readonly regions: readonly string[];
  /** Host and port; with `http://` before them where it has no certificate. */
  readonly host: string;
  /** A second endpoint of the legacy type E1 in each region, which the account was assigned long ago. */
  readonly legacyHost?: string;
  /** A limited key has its rights by name of the bucket, an unlimited one null. */
  readonly createKey: (access: Readonly<Record<string, "read_only" | "read_write">> | null) => {
    readonly accessKey: string;
    readonly secretKey: string;
  };
  readonly revokeKey: (key: { readonly accessKey: string }) => void;
  /** Ends it, when the API ends. */
  readonly close: () => Promise<void>;
}

/** What the routes work with. */
export interface ApiContext {
  readonly store: Store;
  readonly jobs: Jobs;
  readonly power: Power;
  readonly hypervisor: Hypervisor;
  readonly regions: readonly Region[];
  readonly faults: () => Faults;
  /** Null while the account has no object storage. */
  readonly storage: ObjectStorage | null;
  /** The account's tokens with their scopes. */
  readonly tokens: Readonly<Record<string, string>>;
}

/** Adds the routes of one part of the API to the application. */
export type Routes = (app: Hono, context: ApiContext) => void;
