import { z } from "zod";
import type { SuggestedCommand } from "#core/command/action.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { isUnreachable, toFailure } from "#core/util/errors.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { formatMoment, ownZone } from "#core/util/moment.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import { copyDays, riskOfLoss } from "#core/run/risk-of-loss.ts";
import { dayMs } from "#core/util/time-units.ts";
import { copyPath } from "#features/hosting/sites/ops/site-copy.ts";
import { copiedFiles } from "#features/hosting/sites/ops/site-files-copy.ts";
import { liveLink } from "#features/hosting/sites/ops/live-folder.ts";
import { describeFurtherDumps, type SiteDatabases } from "./further-databases.ts";
import { packWithAllDatabases } from "./site-copies.ts";
import { changeStorage } from "./change-storage.ts";
import { watchedDeadlineMs } from "#cluster/machine/ops/watch-progress.ts";

/** Timestamp in the names of releases and copies, in UTC: `2026-12-21-083112`. */
export const nameTime = (time: number): string =>
  new Date(time).toISOString().slice(0, 19).replace("T", "-").replaceAll(":", "");

/** Name of the database dump that is made before commands run. The files are copied to a folder next to it. */
export const nameSafetyCopy = (time: string): string => `before-${time}.sql.gz`;

/** Sentences for a plan: what is copied before the commands of a site run, and how to restore it. */
export function describeSafetyCopy({ services, startTime }: PlanContext, { source }: HostedSite): string {
  const files = source === undefined ? "files" : "shared folders";
  const copiedAt = startTime?.at ?? services.clock.now();
  const expiry = new Date(copiedAt + copyDays.beforeCommands * dayMs).toISOString().slice(0, 10);
  return `Its database and ${files} are copied first. Until ${expiry}, you can restore them with a command shown on the card. If there is no space for the copy, two people must approve.`;
}

/** Command that restores a copy or switches to a version. */
export const formatImportCommand = (cluster: Cluster, { name }: HostedSite, copy: string): string =>
  `/site import ${cluster.blueprint.name} ${name} ${copy}`;

/** Button that restores a safety copy. It drops all later writes, so it is never the next step. */
export const offerSafetyCopy = (cluster: Cluster, site: HostedSite, copy: string, label: string): SuggestedCommand => ({
  command: formatImportCommand(cluster, site, copy),
  label,
  isOptional: true,
});

/** The same for a result's text, because the terminal has no buttons. */
export const describeRestore = (cluster: Cluster, site: HostedSite, copy: string): string =>
  `To restore its previous data: ${formatImportCommand(cluster, site, copy)}`;

/** Name of the copy of the files that belongs to a dump. Only dumps named `before-…` or `restored-…` have one. */
export const findFilesCopy = (copy: string): string | undefined =>
  /^((?:before|restored)-[\d-]+)\.sql\.gz$/.exec(copy)?.[1];

interface PendingCommands {
  readonly site: HostedSite;
  /** Timestamp for the name of the copy: `2026-12-21-083112`. */
  readonly time: string;
  /** Description of the commands, for the approval to run them without a copy: `release 2026-12-21-083112`. */
  readonly what: string;
}

/** Outcome of the attempt to make a safety copy. */
export interface SafetyCopy {
  /** Its name; `null` if none was made. */
  readonly copy: string | null;
  /** Whether the commands may run. */
  readonly isAllowed: boolean;
  /** Sentences for the card about the dumps of further databases, if there are any. */
  readonly note?: string;
}

/**
 * Copies the databases and files of a site before commands run that could delete them. If that fails, asks for the
 * approval that data loss needs.
 */
export async function copyBeforeCommands(
  run: Run,
  cluster: Cluster,
  web: Node,
  { site, time, what }: PendingCommands,
): Promise<SafetyCopy> {
  const copied = await copySite(run, cluster, web, site, time).catch((error: unknown) => {
    const failed = toFailure(error);
    if (["cancelled", "internal"].includes(failed.code) || isUnreachable(failed)) throw error;
    return failed;
  });
  if ("further" in copied) {
    const copy = nameSafetyCopy(time);
    return { copy, isAllowed: true, note: describeFurtherDumps(copied.further, copy) };
  }

  const outcome = await run.ask({
    name: "without copy",
    title: "Approve running without a copy",
    risk: riskOfLoss("may delete", 0),
    evidence: {
      facts: [
        ["site", site.name],
        ["will run", what],
        ["copy failed", copied.message],
      ],
      ...(copied.output !== undefined && { text: copied.output }),
    },
    question: `Run this with full access to the data of ${site.name}, without a safety copy?`,
    otherwise: "the live site stays unchanged",
  });
  return { copy: null, isAllowed: outcome === "approved" };
}

async function copySite(run: Run, cluster: Cluster, web: Node, site: HostedSite, time: string): Promise<SiteDatabases> {
  // Database first: the files then include uploads made in between, so no row refers to a missing file.
  const path = copyPath(site.name, nameSafetyCopy(time));
  const step = { name: "copy database", title: `Copy the database of ${site.name}`, path };
  const databases = await packWithAllDatabases(run, cluster, web, site, step);

  const wanted = { site: site.name, link: liveLink(site), name: `before-${time}`, copied: true };
  await changeStorage(run, cluster, web, site, {
    name: "copy files",
    title: `Copy the files of ${site.name}`,
    done: `Copied the files to ${wanted.name}.`,
    deadlineMs: watchedDeadlineMs,
    item: (files) => desiredItem(copiedFiles, { ...wanted, files }),
  });
  return databases;
}

/**
 * Records the time before a site is changed without a copy. Returns the command that restores it from the backups, or
 * none if the cluster has no backups.
 */
export async function noteRestorePoint(run: Run, cluster: Cluster, site: HostedSite): Promise<SuggestedCommand[]> {
  const { name } = cluster.blueprint;
  const step = { name: "restore point", title: "Record a restore point", value: z.string().nullable() };
  const moment = await run.step(step, async () => {
    const backups = await run.services.vault.backups.read(name);
    if (backups === null) return { sentence: `${name} has no backups.`, value: null };

    const value = formatMoment({ at: run.services.clock.now(), zone: ownZone() });
    return { sentence: `${site.name} can be restored as of ${value}.`, value };
  });
  if (moment === null) return [];
  return [
    { command: `/site restore ${name} ${site.name} ${moment}`, label: "Restore the previous state", isOptional: true },
  ];
}
