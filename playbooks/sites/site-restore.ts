import { ownSite } from "#core/run/site-scope.ts";
import { z } from "zod";
import { ClusterName, type Cluster } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import type { SitePart } from "#features/hosting/sites/ops/site-version.ts";
import {
  describePart,
  describeRest,
  describeSwitchImpact,
  isEmptyPart,
  listLosses,
  narrowPart,
  OnlyOption,
  wholeSite,
} from "./steps/site-part.ts";
import { readVersions } from "./steps/site-versions.ts";
import { SiteName, type HostedSite } from "#core/settings/hosted-site.ts";
import { describeMoment, findMoment, formatMoment, ownZone, type Moment } from "#core/util/moment.ts";
import { playbook, type HelpfulResult, type PlanContext, type Run } from "#core/run/playbook.ts";
import { copyDays, riskOfLoss } from "#core/run/risk-of-loss.ts";
import { badTime, readSaidMoment, twoReadings } from "#core/command/said-moment.ts";
import { MomentText } from "#core/command/moment-option.ts";
import { FormerAddress } from "./site-import.ts";
import { requireBackupAccess } from "../backups/steps/read-backups.ts";
import { chooseWebServer } from "../steps/web/ask-web-server.ts";
import { backUpNow } from "../steps/backups/back-up-now.ts";
import {
  checkRange,
  refuseFuture,
  findBackupRange,
  type BackupRange,
  type BackupSource,
} from "../steps/backups/backup-range.ts";
import { checkRestoreRoom } from "../backups/steps/check-restore-room.ts";
import { describeInexactFiles } from "../backups/steps/describe-inexact-files.ts";
import { joinSentences, listSentences } from "../steps/join-text.ts";
import { nameTime } from "./steps/copy-before-commands.ts";
import { describeWrites } from "./steps/describe-writes.ts";
import { findNode } from "../steps/load-cluster.ts";
import { planGateChange } from "./steps/guard-installer.ts";
import { addClosedNotice } from "./steps/private-link.ts";
import { replaceSite } from "./steps/replace-site.ts";
import { removeCopy, restoreDatabase, restoreFiles, type RestoredCopy } from "../backups/steps/restore-copy.ts";
import { copyStaysUntil } from "./steps/site-copies.ts";
import type { Services } from "#core/run/services.ts";
import { loadSite, readReleases, siteChanges } from "./steps/site-releases.ts";

const input = z.object({
  cluster: ClusterName,
  site: SiteName,
  time: MomentText,
  mode: z
    .enum(["replace"])
    .optional()
    .describe("replace makes the restored data live immediately, instead of offering a preview link"),
  table: z
    .string()
    .regex(/^(?!-)[\p{L}\p{N}_$-]{1,64}$/u, "a table has a name like wp_posts")
    .optional()
    .describe("restore only this table, into the current data")
    .meta({ examples: ["wp_posts"] }),
  folder: z
    .string()
    .regex(/^(?![/-])(?!.*(?:^|\/)\.{0,2}(?:\/|$))[^\p{C}\\]{1,300}$/u, "a folder is named like wp-content/uploads")
    .optional()
    .describe("restore only this folder, into the current files")
    .meta({ examples: ["wp-content/uploads"] }),
  address: FormerAddress.optional(),
  only: OnlyOption,
});
type Input = z.infer<typeof input>;

/** The options that were given, as they are stored with the plan. */
const toStoredInput = (wanted: Input): Readonly<Record<string, string>> =>
  Object.fromEntries(Object.entries(wanted).flatMap(([name, value]) => (value === undefined ? [] : [[name, value]])));

/** @throws OpsError `bad_input` if `only` rules out the table or the folder that is named */
function choosePart({ table, folder, only }: Input): SitePart {
  if (table === undefined && folder === undefined) return narrowPart(wholeSite, only);
  if (only === undefined) return { database: table ?? false, files: folder ?? false };
  throw new OpsError({
    code: "bad_input",
    message: `only=${only} restores all of the ${only}, so it cannot be combined with table= or folder=.`,
    state: "Nothing was changed.",
    hint: "Leave one of them out.",
  });
}

const hasFiles = (wanted: Input): boolean => choosePart(wanted).files !== false;
const hasTables = (wanted: Input): boolean => choosePart(wanted).database !== false;
const isWhole = ({ table, folder, only }: Input): boolean => (table ?? folder ?? only) === undefined;

/** The backups of the files are always needed: they also tell which database the site used. */
const sourcesOf = (wanted: Input): readonly BackupSource[] => (hasTables(wanted) ? ["databases", "files"] : ["files"]);

/** @throws OpsError `no_backups` */
async function requireBackups(services: Services, cluster: string): Promise<void> {
  const hint =
    `/backup enable ${cluster} turns backups on. ` +
    "The site's copies and versions hold its data from before a deploy or an import: " +
    `see /site status ${cluster}.`;
  await requireBackupAccess(services, cluster, hint);
}

/** Restores a site as it was, as a preview beside the live one or in its place. */
export const siteRestore = playbook({
  name: "site restore",
  summary: "Restore a site, its database, its files, a table or a folder from the backups, to any second",
  access: "operator",
  input,
  risk: "reversible",
  scope: ownSite({ needs: "backups" }),
  impact: "None: this only prepares a preview. The live site stays as it is until you choose “Go live” afterwards.",

  async checkInput(services, wanted) {
    choosePart(wanted);
    await requireBackups(services, wanted.cluster);
    const time = readSaidMoment(wanted.time);
    const now = services.clock.now();
    if (time.kind !== "release") refuseFuture(findMoment(time, now), now);
  },

  async plan(context, wanted) {
    const { cluster, site } = await loadSite(context.services, wanted);
    await requireBackups(context.services, wanted.cluster);
    const part = choosePart(wanted);
    await readVersions(context, cluster, site);
    const moment = await resolveMoment(context, cluster, site, wanted.time);
    const now = context.services.clock.now();

    const ranges = await findRanges(context, cluster, sourcesOf(wanted));
    checkRange(moment, ranges, now);
    const servers = ranges.filter(({ source }) => source === "databases").map(({ node }) => node.name);
    await checkRestoreRoom(context, cluster, { site: site.name, countsFiles: false, servers });

    const laterWrites = hasTables(wanted)
      ? await describeWrites(context, cluster, site, { time: moment.at }, wanted.table)
      : "";
    const storage = hasFiles(wanted) ? findRange(ranges, "files")?.node : undefined;
    const files = { site, moment, folder: wanted.folder };
    const inexact = storage === undefined ? "" : await describeInexactFiles(context, cluster, storage, files);

    const isReplaced = wanted.mode === "replace";
    const goingLive =
      isReplaced &&
      `The restored site goes live as soon as it answers. The replaced data is kept until ${copyStaysUntil(context.services)}.`;
    const what = `Restores ${describeSubject(site, wanted)} as it was on ${describeMoment(moment, now)}${isReplaced ? "" : ", as a preview"}.`;
    const change = { field: isReplaced ? "content" : "beside it", have: "as it is", want: nameBackup(wanted, moment) };
    const plan = {
      summary: joinSentences(`${what}${describeUnchanged(site, wanted)}${laterWrites}`, goingLive),
      warnings: listSentences(inexact),
      explanation: [describeSource(ranges, moment, isReplaced)],
      ...(isReplaced && {
        risk: riskOfLoss("replaces", copyDays.beforeReplacement),
        impact: describeSwitchImpact(part),
        losses: listLosses(site.name, part, moment.at),
      }),
      input: { ...toStoredInput(wanted), time: formatMoment(moment) },
      changes: siteChanges(cluster, site.name, change),
    };
    const database = part.database === true ? { hasTables: true, isFromElsewhere: false } : null;
    return isReplaced ? planGateChange(context, cluster, site, database, plan) : plan;
  },

  async run(run, wanted) {
    const { cluster, site } = await loadSite(run.services, wanted);
    // The plan has replaced the input with an absolute time.
    const time = readSaidMoment(wanted.time);
    if (time.kind === "release") throw new TypeError("the time was not settled");
    const result = await restore(run, cluster, site, wanted, findMoment(time, 0));
    return addClosedNotice(run.services, wanted, result, { isBeside: wanted.mode !== "replace" });
  },
});

async function restore(
  run: Run,
  cluster: Cluster,
  site: HostedSite,
  wanted: Input,
  moment: Moment,
): Promise<HelpfulResult> {
  const { table, folder, mode, address } = wanted;
  const seconds = Math.floor(moment.at / 1000);
  const sources = sourcesOf(wanted);
  for (const source of sources) await backUpNow(run, cluster, source, mode === "replace" ? "now" : seconds);

  const nodes = await chooseNodes(run, cluster, sources);
  const storage = findNode(cluster, nodes.files);
  const copy = { site, name: `restored-${nameTime(moment.at)}`, moment: seconds, table, folder, storage };
  await removeCopy(run, cluster, copy, { isCleanup: false });

  try {
    const hasDatabase = await fillCopy(run, cluster, copy, wanted, nodes);
    const asked = choosePart(wanted);
    // A site that had no tables then keeps those that it has.
    const part = { ...asked, database: hasDatabase && asked.database };
    if (isEmptyPart(part))
      return {
        ok: false,
        verdict: `${site.name} had no tables at that time, so nothing was restored`,
        next: [{ command: `/backup status ${wanted.cluster}`, label: "Show the restore points" }],
      };
    return await replaceSite(run, cluster, site, {
      part,
      since: moment.at,
      archive: hasDatabase ? { source: `${copy.name}.sql.gz`, isCopy: true, choice: {} } : null,
      ...(hasFiles(wanted) && { files: copy.name }),
      name: `the ${nameBackup(wanted, moment)}`,
      done: `Restored ${describeSubject(site, wanted)} from the backup of ${formatMoment(moment)}`,
      origin: "backup",
      isPreview: mode !== "replace",
      ...(address !== undefined && { formerDomain: address }),
      command: formatCommand(wanted),
    });
  } finally {
    await removeCopy(run, cluster, copy, { isCleanup: true }).catch(() => undefined);
  }
}

/** Restores files and database into the copy, in parallel. Returns whether the copy has a database. */
async function fillCopy(
  run: Run,
  cluster: Cluster,
  copy: RestoredCopy,
  wanted: Input,
  nodes: RestoringNodes,
): Promise<boolean> {
  let hasDatabase = false;
  const fillFiles = async () => {
    if (hasFiles(wanted)) await restoreFiles(run, cluster, copy);
  };
  const fillDatabase = async () => {
    if (nodes.databases === undefined) return;
    const web = await chooseWebServer(run, cluster, copy.site.name);
    hasDatabase = await restoreDatabase(run, cluster, copy, { server: findNode(cluster, nodes.databases), web });
  };

  await run.parallel([fillFiles, fillDatabase], (fill) => fill());
  return hasDatabase;
}

const RestoringNodes = z.object({ databases: z.string().exactOptional(), files: z.string() });
type RestoringNodes = z.infer<typeof RestoringNodes>;

function chooseNodes(run: Run, cluster: Cluster, sources: readonly BackupSource[]): Promise<RestoringNodes> {
  const step = { name: "nodes", title: "Choose the nodes for the restore", value: RestoringNodes };
  return run.step(step, async (context) => {
    const ranges = await findRanges(context, cluster, sources);
    const files = findRange(ranges, "files")?.node.name ?? "";
    const databases = findRange(ranges, "databases")?.node.name;
    const value = databases === undefined ? { files } : { files, databases };

    const choices = ranges.map(({ source, node }) => `${source} on ${node.name}`);
    return { sentence: `${choices.join(", ")}.`, value };
  });
}

const findRanges = (context: PlanContext, cluster: Cluster, sources: readonly BackupSource[]): Promise<BackupRange[]> =>
  Promise.all(sources.map((source) => findBackupRange(context, cluster, source)));

const findRange = (ranges: readonly BackupRange[], source: BackupSource): BackupRange | undefined =>
  ranges.find((range) => range.source === source);

/** `table wp_posts of 2026-12-21 18:00:00 +01:00` */
function nameBackup(wanted: Input, moment: Moment): string {
  const subject = isWhole(wanted) ? "backup" : describePart(choosePart(wanted)).replace(/^the /, "");
  return `${subject} of ${formatMoment(moment)}`;
}

/** The command that repeats this restore. */
function formatCommand({ cluster, site, time, mode, table, folder, only }: Input): string {
  const words = [`/site restore ${cluster} ${site} ${time}`];
  if (mode !== undefined) words.push(mode);
  if (table !== undefined) words.push(`table=${table}`);
  if (folder !== undefined) words.push(`folder=${JSON.stringify(folder)}`);
  if (only !== undefined) words.push(`only=${only}`);
  return words.join(" ");
}

/** `shop`, or `the table wp_posts of shop` */
function describeSubject({ name }: HostedSite, wanted: Input): string {
  return isWhole(wanted) ? name : `${describePart(choosePart(wanted))} of ${name}`;
}

function describeUnchanged({ source }: HostedSite, wanted: Input): string {
  if (!isWhole(wanted)) return ` ${describeRest(choosePart(wanted))}`;
  return source === undefined ? "" : " This covers its database and shared folders; its code is not changed.";
}

/** Says which backups the restore uses, as far as the plan can know. */
function describeSource(ranges: readonly BackupRange[], moment: Moment, isReplaced: boolean): string {
  if (isReplaced) return "The current state is backed up first.";

  const until = Math.min(...ranges.map((range) => range.until ?? 0));
  const last = formatMoment({ ...moment, at: until });
  if (moment.at > until) return `The last backup is from ${last}, so another one is made first.`;
  return `The backups cover the time up to ${last}.`;
}

/**
 * Resolves the time that a person typed, which may refer to a release.
 * @throws OpsError `bad_time`
 */
async function resolveMoment(context: PlanContext, cluster: Cluster, site: HostedSite, text: string): Promise<Moment> {
  const time = readSaidMoment(text);
  if (time.kind !== "release") return findMoment(time, context.services.clock.now());

  const { current, kept: releases } = await readReleases(context, cluster, site);
  if (current === null) throw badTime(`${site.name} has no release.`);

  const names = releases.map(({ name }) => name).toSorted();
  const active = formatMoment(startOfRelease(current));
  const newest = formatMoment(startOfRelease(names.at(-1) ?? current));
  // They differ after a rollback or a failed deploy.
  if (active !== newest) {
    throw twoReadings(text, `${active}, before the active release,`, `${newest}, before the newest one`);
  }
  return startOfRelease(current);
}

/** A release is named after the second at which it began, in UTC: `2026-12-21-083112`. */
function startOfRelease(release: string): Moment {
  const iso = release.replace(/^(.{10})-(..)(..)(..)$/, "$1T$2:$3:$4Z");
  return { at: Date.parse(iso), zone: ownZone() };
}
