import { z } from "zod";
import type { SuggestedCommand } from "#core/command/action.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { maskVisitorData } from "#core/util/visitor-privacy.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { plainText } from "#core/util/text.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import type { HelpfulResult, Run } from "#core/run/playbook.ts";
import { siteReleases, type SiteReleases } from "#features/hosting/sites/ops/facts/site-releases.ts";
import { siteDisk } from "#features/hosting/sites/ops/site-folders.ts";
import { deletedRelease, unpackedRelease } from "#features/hosting/sites/ops/site-release.ts";
import { holdNewEvents } from "#playbooks/backups/steps/hold-jobs.ts";
import { convergeStep } from "#playbooks/steps/converge-step.ts";
import {
  copyBeforeCommands,
  describeRestore,
  nameTime,
  noteRestorePoint,
  offerSafetyCopy,
} from "./copy-before-commands.ts";
import { withNeededServer, type NewRelease } from "./deploy-server.ts";
import { buildRelease, repeatDeploy, requireRepository, type Build, type WantedCode } from "./build-release.ts";
import { joinLines } from "#playbooks/steps/join-text.ts";
import { findNode } from "#playbooks/steps/load-cluster.ts";
import { nameReleaseCommit } from "./pin-commit.ts";
import { listMigrations, runMigrations } from "./run-migrations.ts";
import { deployAgain, findCommit, prepareRelease, readReleases, serveRelease } from "./site-releases.ts";
import { readFact } from "#cluster/observation/query-node.ts";

/** Web server that builds a release, the live release, and the name of the new one. */
const ReleaseChoice = z.object({ web: z.string(), current: z.string().nullable(), release: z.string() });

/**
 * Builds the code of a site once, gives it the web server that it needs, copies its data, migrates its database, tests the release on all
 * web servers without visitors, and switches them at the same moment. Rolls back by itself if visitors would see a fault.
 */
export async function deployRelease(
  run: Run,
  cluster: Cluster,
  site: HostedSite,
  wanted: WantedCode = {},
): Promise<HelpfulResult> {
  requireRepository(site);
  const { web, current, release } = await chooseRelease(run, cluster, site);
  const builder = findNode(cluster, web);
  const build = { run, cluster, site, release, builder };
  await buildRelease(build, wanted);
  const commit = await readCommit(build);
  const deploy = { ...build, commit, current, again: repeatDeploy(cluster, site, wanted) };

  // A failed or untested release is deleted, so that no rollback can choose it.
  const progress = { isKept: false };
  try {
    const unpacked = desiredItem(unpackedRelease, { site: site.name, release });
    await convergeStep(run, cluster, builder, { name: "unpack release", title: "Unpack the release" }, unpacked);
    // Code that is live already keeps its web server.
    if (wanted.only === "settings")
      return describeAppliedSettings(deploy, await goLive(deploy, false, () => void (progress.isKept = true)));
    return await withNeededServer(deploy, (served, keepServer) =>
      goLive({ ...deploy, site: served }, true, () => {
        progress.isKept = true;
        keepServer();
      }),
    );
  } finally {
    if (!progress.isKept) await deleteRelease(deploy);
  }
}

function describeAppliedSettings({ cluster, site, commit, again }: NewRelease, result: HelpfulResult): HelpfulResult {
  if (!result.ok) return { ...result, next: [{ ...again, label: "Apply the settings again" }] };
  const undo = { command: `/site rollback ${cluster.blueprint.name} ${site.name}`, label: "Undo", isOptional: true };
  return {
    ...result,
    verdict: `${site.name} runs ${nameReleaseCommit(commit)} with the saved settings`,
    text: `${plainText(result.verdict)}.`,
    next: [...(result.next ?? []), undo],
  };
}

/**
 * Copies, migrates, tests and switches. Code that is live already needs neither a copy nor migrations.
 * @param keep is called if web servers serve the release in the end, or may
 */
async function goLive(deploy: NewRelease, isNewCode: boolean, keep: () => void): Promise<HelpfulResult> {
  const { run, cluster, site, release, commit, current } = deploy;
  const { copy, note, failed, restoreCommands } = isNewCode ? await copyAndMigrate(deploy) : untouchedData;
  const offerRestore = (result: HelpfulResult): HelpfulResult => {
    const text = joinLines(result.text, copy !== null && describeRestore(cluster, site, copy), note);
    const next = [...(result.next ?? []), ...restoreCommands];
    return { ...result, ...(text !== "" && { text }), ...(next.length > 0 && { next }) };
  };
  if (failed !== undefined) return offerRestore(failed);

  const ready = await prepareRelease(run, cluster, { site, release }).catch((error: unknown) => {
    const failure = toFailure(error);
    if (failure.code !== "release_fails") throw error;
    if (!isNewCode)
      throw new OpsError({ ...failure, hint: "Correct the settings, and apply them again.", next: [deploy.again] });
    if (!hasMigrations(site)) throw error;
    return failure;
  });
  if ("code" in ready) {
    const verdict = `${ready.message} The release was not activated, but the database of ${site.name} has changed`;
    return offerRestore({ ok: false, verdict, next: [deployAgain(cluster, site)] });
  }

  const served = await serveRelease(run, cluster, { site, release, before: current, ready }).catch((error: unknown) => {
    // Web servers may serve it, although the switch has failed halfway.
    keep();
    throw error;
  });
  if (served.ok || current === null) keep();
  return offerRestore({ ...served, text: commit });
}

function chooseRelease(run: Run, cluster: Cluster, site: HostedSite): Promise<z.infer<typeof ReleaseChoice>> {
  const step = { name: "look", title: `List the releases of ${site.name}`, value: ReleaseChoice };
  return run.step(step, async (context) => {
    const releases = await readReleases(context, cluster, site);
    const { web, current } = releases;
    return {
      sentence: current === null ? "No release is active yet." : `Release ${current} is active.`,
      value: { web, current, release: nameRelease(run.services.clock.now(), releases) },
    };
  });
}

async function deleteRelease({ run, cluster, site, release, builder }: Build): Promise<void> {
  const item = desiredItem(deletedRelease, { site: site.name, release, deleted: true });
  await convergeStep(run, cluster, builder, { name: "forget release", title: "Delete the release that failed" }, item);
}

interface MigrationOutcome {
  /** Name of the safety copy, if one was made. */
  readonly copy: string | null;
  /** Sentences about the dumps of further databases beside it. */
  readonly note?: string | undefined;
  /** Result of the deployment, if it ends here. */
  readonly failed?: HelpfulResult | undefined;
  /** Commands that undo the migrations. */
  readonly restoreCommands: readonly SuggestedCommand[];
}

const untouchedData: MigrationOutcome = { copy: null, restoreCommands: [] };

const hasMigrations = (site: HostedSite): boolean => listMigrations(site).length > 0;

/** Copies the data of a site, then runs its migrations. */
async function copyAndMigrate(deploy: NewRelease): Promise<MigrationOutcome> {
  const { run, cluster, site, release, builder, commit } = deploy;
  if (site.app === "static") return untouchedData;

  // The copy is needed even without migrations: the first test request runs new code with full access to the data.
  const commands = { site, time: release, what: `release ${release}, ${commit}` };
  const { copy, isAllowed, note } = await copyBeforeCommands(run, cluster, builder, commands);
  if (!isAllowed) {
    const failed = {
      ok: false,
      verdict: `Could not copy the data of ${site.name}, so its new code did not run; the live site is unchanged`,
      next: [deployAgain(cluster, site)],
      data: { site: site.name, release: null },
    };
    return { copy, restoreCommands: [], failed };
  }
  if (!hasMigrations(site)) return { copy, note, restoreCommands: [] };

  const restoreCommands =
    copy === null
      ? await noteRestorePoint(run, cluster, site)
      : [offerSafetyCopy(cluster, site, copy, "Restore the data")];
  const failed = await migrate(deploy, copy);
  await holdNewEvents(run, cluster, site.name);
  return { copy, note, restoreCommands, failed };
}

function readCommit({ run, cluster, site, release, builder }: Build): Promise<string> {
  const step = { name: "commit", title: "Read the commit", node: builder.name, value: z.string() };
  return run.step(step, async (context) => {
    const releases = await readFact(context, cluster, builder, siteReleases(site.name));
    const value = findCommit(releases, release) ?? release;
    return { sentence: `${value}.`, value };
  });
}

/**
 * Runs the migrations of a release. Returns the result of the deployment if one fails.
 * @param copy safety copy; `null` if running without one was approved
 */
async function migrate(deploy: Build, copy: string | null): Promise<HelpfulResult | undefined> {
  const { run, cluster, site, release, builder: web } = deploy;
  const failed = await runMigrations(run, cluster, web, site, `${siteDisk(site)}/releases/${release}`);
  if (failed === undefined) return undefined;

  const progress = failed.succeeded.length === 0 ? "" : ` Before that, ${joinWithAnd(failed.succeeded)} succeeded.`;
  const copyNote = copy === null ? "there is no earlier copy" : `the copy made beforehand is ${copy}`;
  return {
    ok: false,
    verdict: `${failed.command} failed, so the release was not activated.${progress} The database of ${site.name} may have changed; ${copyNote}`,
    text: maskVisitorData(failed.output),
    next: [deployAgain(cluster, site)],
    data: { site: site.name, release: null, copy },
  };
}

/** Names a release after the current time in UTC, or later if needed to sort after all existing releases. */
function nameRelease(now: number, { kept }: SiteReleases): string {
  for (let time = now; ; time += 1000) {
    const name = nameTime(time);
    if (kept.every((other) => other.name < name)) return name;
  }
}
