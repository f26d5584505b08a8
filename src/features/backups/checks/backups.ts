import { nameSites } from "#core/monitoring/site-health.ts";
import { z } from "zod";
import type { BackupTest } from "#core/cluster/backup-access.ts";
import { BackupStretch } from "../stretches.ts";
import type { Blueprint, Cluster, Node } from "#core/cluster/cluster.ts";
import { valueIfKnown, type Observed } from "#core/cluster/fact.ts";
import { ifSiteExisted, type SiteDates } from "#core/cluster/site-dates.ts";
import { compose, type Text } from "#core/util/text.ts";
import { asDateTime } from "#core/util/spans.ts";
import { singleSiteName } from "#core/cluster/site-certificates.ts";
import type { BackupJob, BackupNotes } from "../ops/facts/backup-notes.ts";

/** Status of the backup jobs of one node. */
export interface NodeNotes {
  readonly node: Pick<Node, "name" | "role">;
  readonly observed: Observed<BackupNotes>;
}

const Moment = z.number().nullable();

/** State of a backup job across the two nodes of a pair. */
const JobState = z.object({
  /** Recovery point: everything written before it is backed up. `null` before the first success. */
  until: Moment,
  /** For databases, the start of the newest stretch; for files, the time of the oldest backup. */
  since: Moment,
  /** Covered periods, oldest first; missing if no stored note lists them. */
  stretches: z.array(BackupStretch).exactOptional(),
  /** End time, node and problem of the last run; `null` before the first. */
  last: z
    .object({ at: z.number(), node: z.string(), problem: z.string().nullable(), code: z.string().exactOptional() })
    .nullable(),
  /** Nodes that do not answer, and may have newer backups. */
  silent: z.array(z.string()),
});
export type JobState = Readonly<z.infer<typeof JobState>>;

/** The state of a cluster's backups. Times are milliseconds since 1970. */
export const BackupState = z.object({
  /** Nightly backups of the databases. */
  copies: JobState,
  /** Point-in-time recovery of the databases: the binary log, which continues from a nightly backup. */
  databases: JobState,
  files: JobState,
  /** Latest time to which whole sites can be restored: the older recovery point of databases and files. */
  recoveryPoint: Moment,
  sites: z.array(
    z.object({
      name: z.string(),
      /** The cluster's recovery point; `null` for a site that was added after it. */
      recoveryPoint: Moment.default(null),
      /** Newest recovery point that a restore test has verified; `null` before the first. */
      proven: Moment,
      /** Reason why the last restore test failed. */
      problem: z.string().nullable(),
    }),
  ),
  /** Recovery point that is verified for all sites; `null` while any site is unverified. */
  proven: Moment,
});
export type BackupState = Readonly<z.infer<typeof BackupState>>;

type RecoveryPoints = Readonly<Record<"databases" | "files", number | null>>;

/** Names under which the sites of a cluster appear in its backups. */
export const backedUpSites = ({ site, sites }: Pick<Blueprint, "site" | "sites">): string[] => [
  ...(site.domains.length === 0 ? [] : [singleSiteName]),
  ...sites.map(({ name }) => name),
];

/**
 * Derives the state of a cluster's backups from the job status of both pairs and the last restore test. Only one node
 * of a pair runs a job at a time, so the newest status counts.
 * @param previous recovery points of the last check, because the node that knows them may not answer now
 * @param records `restartedAt` is when the backups began anew; nodes and tests still report recovery points of the former buckets
 */
export function judgeBackups(
  { blueprint }: Pick<Cluster, "blueprint">,
  notes: readonly NodeNotes[],
  records: {
    readonly test: BackupTest | null;
    readonly siteDates: SiteDates;
    readonly restartedAt?: number | undefined;
  },
  previous: RecoveryPoints | undefined,
): BackupState {
  const { test, siteDates, restartedAt = 0 } = records;
  const isLeftBehind = (at: number | null) => at !== null && at < restartedAt;
  const inPresentBuckets = (job: JobState): JobState =>
    isLeftBehind(job.until) ? { ...job, until: null, since: null, stretches: [] } : job;
  const dbNotes = notes.filter(({ node }) => node.role === "db");
  const copies = inPresentBuckets(judgeJob("copies", dbNotes));
  const logs = inPresentBuckets(judgeJob("logs", dbNotes));
  const databases = inPresentBuckets({
    ...logs,
    until: logs.last?.code === "gap" ? logs.until : findNewest([logs.until, previous?.databases]),
    // Logs are not stored before the first nightly backup, so until then its status explains the delay.
    last: logs.until === null ? (copies.last ?? logs.last) : logs.last,
  });

  const storageNotes = notes.filter(({ node }) => node.role === "nfs");
  const fileJob = judgeJob("files", storageNotes);
  const files = inPresentBuckets({ ...fileJob, until: findNewest([fileJob.until, previous?.files]) });

  const recoveryPoint = findOldest([databases.until, files.until]);
  const sites = backedUpSites(blueprint).map((name) => {
    const tested = test?.sites.find((site) => site.name === name);
    const proven = toMs(tested?.proven ?? null);
    return {
      name,
      recoveryPoint: ifSiteExisted(siteDates, name, recoveryPoint),
      proven: isLeftBehind(proven) ? null : ifSiteExisted(siteDates, name, proven),
      problem: tested?.problem ?? null,
    };
  });

  return {
    copies,
    databases,
    files,
    sites,
    recoveryPoint,
    proven: findOldest(sites.map(({ proven }) => proven)),
  };
}

/** Combines the status that the nodes of a pair report for a job. */
export function judgeJob(job: BackupJob, notes: readonly NodeNotes[]): JobState {
  const reports = notes.flatMap(({ node, observed }) => {
    const note = valueIfKnown(observed)?.[job];
    return note === undefined ? [] : [{ node: node.name, ...note }];
  });
  const last = reports.toSorted((a, b) => b.at - a.at)[0];
  // A node that has found a gap corrects what was reported before.
  const furthest =
    last?.code === "gap" ? last : reports.toSorted((a, b) => (b.until ?? 0) - (a.until ?? 0) || b.at - a.at)[0];
  const stretches = furthest?.stretches?.map(([since, until]) => ({ since: since * 1000, until: until * 1000 }));
  return {
    until: toMs(furthest?.until ?? null),
    since: toMs(furthest?.since ?? null),
    ...(stretches !== undefined && { stretches }),
    last:
      last === undefined
        ? null
        : { at: last.at * 1000, node: last.node, problem: last.problem, ...(last.code && { code: last.code }) },
    silent: notes.filter(({ observed }) => !observed.known).map(({ node }) => node.name),
  };
}

const toMs = (seconds: number | null): number | null => (seconds === null ? null : seconds * 1000);

const findNewest = (moments: readonly (number | null | undefined)[]): number | null =>
  Math.max(...moments.map((at) => at ?? 0)) || null;

/** Returns `null` if the list is empty or contains `null`. */
const findOldest = (moments: readonly (number | null)[]): number | null =>
  moments.length === 0 || moments.includes(null) ? null : Math.min(...moments.map(Number));

/** Says what can be restored and what a test has verified, in one line without a full stop. */
export function summarizeBackups({ recoveryPoint, sites, proven }: BackupState): Text {
  if (recoveryPoint === null) return "the first backup has not finished yet";

  const restorable = compose`everything up to ${asDateTime(recoveryPoint)} can be restored`;
  if (proven !== null) return compose`${restorable}, verified by a test restore as of ${asDateTime(proven)}`;
  if (sites.length === 0) return restorable;

  const untested = sites.filter((site) => site.proven === null).map(({ name }) => ({ site: name }));
  if (untested.length === sites.length) return compose`${restorable}, no restore was tested yet`;
  return compose`${restorable}, no restore was tested yet for ${nameSites(untested)}`;
}
