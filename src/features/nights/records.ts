import { ownZone } from "#core/util/moment.ts";
import type { DailyHours } from "#core/util/hours.ts";
import { dayMs } from "#core/util/time-units.ts";
import type { NightSettings } from "#core/settings/nights.ts";
import { sha256 } from "#core/util/hash.ts";
import type { Blueprint } from "#core/cluster/blueprint.ts";
import { SuggestedCommand } from "#core/command/action.ts";
import { type Json, canonicalJson } from "#core/util/json.ts";
import type { SnapshotStore } from "#core/run/services.ts";
import { z } from "zod";
import { nightTasks } from "#core/run/unattended-runs.ts";

/** Reads and writes one kind of snapshot. Each kind has one writer, so no change overwrites another. */
function defineSnapshot<S extends z.ZodType>(kind: string, schema: S) {
  return {
    async read(snapshots: SnapshotStore, cluster: string): Promise<z.infer<S> | null> {
      const snapshot = await snapshots.last(cluster, kind);
      return schema.nullable().parse(snapshot?.facts ?? null);
    },
    write(snapshots: SnapshotStore, cluster: string, value: z.infer<S> | null): Promise<void> {
      return snapshots.keep(cluster, kind, value as Json);
    },
  };
}

/** Stands for all clusters; no cluster can have this name. */
export const allClusters = "*";
/** The name under which Nonet starts runs. */
export const unattendedActor = "nonet";
export const permitDays = 90;

/** Approval of a cluster's limits for unattended runs. All times in this file are milliseconds since 1970. */
const NightPermit = z.object({ at: z.number(), by: z.string(), runId: z.string(), limits: z.string() });
export type NightPermit = z.infer<typeof NightPermit>;
export const nightPermit = defineSnapshot("nights permit", NightPermit);

/** Approvers and plan hash of the run that gave a permit, and the reason if the permit has ended early. */
const PermitCheck = z.object({
  runId: z.string(),
  agreed: z.array(z.string()),
  plan: z.string(),
  ended: z.string().nullable(),
});
export type PermitCheck = z.infer<typeof PermitCheck>;
export const permitCheck = defineSnapshot("nights permit check", PermitCheck);

/** Emergency stop, stored under `allClusters`. It suspends every permit that is older. */
export const nightStop = defineSnapshot("nights stop", z.object({ at: z.number(), why: z.string() }));
export const nightSkip = defineSnapshot("nights skip", z.object({ until: z.number(), by: z.string() }));

/** Web servers that were added for load and are removed when idle. By id, because another machine may reuse a name. */
export const addedServers = defineSnapshot(
  "added web servers",
  z.array(z.object({ linodeId: z.int(), at: z.number(), by: z.string() })),
);

/**
 * A web server that stays until a time. By its number, because it is booked before it has a machine, and a build may give it another.
 * Whatever else decides about that number ends the booking.
 */
export const BookedServer = z.object({
  index: z.int(),
  until: z.object({ at: z.number(), zone: z.string() }),
  at: z.number(),
  by: z.string(),
  runId: z.string(),
  /** `nodes.web.count` of nonet.yaml at that time. */
  configured: z.int().nullable(),
});
export type BookedServer = z.infer<typeof BookedServer>;
export const bookedServers = defineSnapshot("booked web servers", z.array(BookedServer));

/** Why booked servers are still there after their time. `why` completes “…, because”. */
export const ReturnDelay = z.object({
  code: z.enum(["no_consent", "busy", "not_last", "unknown_load", "unwell", "needed", "in_doubt"]),
  why: z.string(),
});
export type ReturnDelay = z.infer<typeof ReturnDelay>;
/** `reported` is the code of the notice about it, if there is one. */
export const returnDelay = defineSnapshot("return delay", ReturnDelay.extend({ reported: z.string().nullable() }));

/** A run that Nonet has started by itself. It is stored before the run starts, so no restart forgets it. */
const UnattendedRun = z.object({
  task: z.enum(nightTasks),
  node: z.string(),
  at: z.number(),
  runId: z.string().nullable(),
  /** `dropped`: it was no longer justified when its turn came. */
  outcome: z.enum(["open", "proven", "failed", "dropped"]),
  verdict: z.string(),
});
export type UnattendedRun = z.infer<typeof UnattendedRun>;

/** An unattended action, and the node that it boots, adds or deletes. */
export type Task = Pick<UnattendedRun, "task" | "node">;

const NightLog = z.object({
  /** Runs of the last two days. */
  runs: z.array(UnattendedRun),
  /** The next task: proven in every check from `since` to `checkedAt`, and announced for `startsAt`. */
  intent: z
    .object({
      task: z.enum(nightTasks),
      node: z.string(),
      since: z.number(),
      checkedAt: z.number(),
      startsAt: z.number().nullable(),
    })
    .nullable(),
  /** Notes for the morning report, by subject: why Nonet left it alone, and what people can do. */
  notes: z.record(
    z.string(),
    z.object({ text: z.string(), next: SuggestedCommand.nullable(), code: z.string().exactOptional() }),
  ),
  /** Runs up to this time were in a report. */
  reportedAt: z.number(),
});
export type NightLog = z.infer<typeof NightLog>;
export const nightLog = defineSnapshot("nights log", NightLog);
export const emptyNightLog: NightLog = { runs: [], intent: null, notes: {}, reportedAt: 0 };

/** Hash of all settings that a permit approves. */
export function hashLimits({ nights, nodes }: Blueprint): string {
  // The round trip drops keys whose value is `undefined`.
  const limits = JSON.parse(JSON.stringify({ nights, max: nodes.web.max })) as Json;
  return sha256(canonicalJson(limits));
}

export type PermitState =
  | { readonly isValid: true; readonly permit: NightPermit; readonly settings: NightSettings }
  /** `why` completes “Nonet does nothing alone, because …”. */
  | { readonly isValid: false; readonly why: string };

/** Whether people have approved the limits that nonet.yaml has now. */
export async function readPermit(snapshots: SnapshotStore, blueprint: Blueprint, now: number): Promise<PermitState> {
  const refuse = (why: string) => ({ isValid: false, why }) as const;
  if (blueprint.nights === undefined) return refuse("the cluster has no “nights” section in nonet.yaml");

  const permit = await nightPermit.read(snapshots, blueprint.name);
  if (permit === null) return refuse("nobody has allowed it");
  if (permit.limits !== hashLimits(blueprint)) return refuse("the limits have changed since they were approved");
  if (now - permit.at >= permitDays * dayMs) return refuse(`the permission is more than ${permitDays} days old`);

  const check = await permitCheck.read(snapshots, blueprint.name);
  if (check?.runId === permit.runId && check.ended !== null) return refuse(check.ended);

  return { isValid: true, permit, settings: blueprint.nights };
}

/** The hours that count as night for a cluster, also for one without `nights`. */
export const nightHoursOf = ({ nights }: Blueprint): DailyHours =>
  nights?.hours ?? { from: "22:00", to: "07:00", timezone: ownZone() };
