/** The test copies of a site: which one a command means, and what follows from code of its own. */
import { z } from "zod";
import type { Cluster } from "#core/cluster/cluster.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import type { PlanDetails } from "#core/run/plan.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { findOwnDomain } from "#core/settings/main-domain.ts";
import { OpsError } from "#core/util/errors.ts";
import { formatDateTime, joinWithAnd } from "#core/util/format.ts";
import { copyFormPath } from "#features/hosting/sites/desired/site-versions.ts";
import { previewKey } from "#features/hosting/sites/ops/copy-release.ts";
import { SiteVersion, type CopyCode, type SitePart } from "#features/hosting/sites/ops/site-version.ts";
import { askWebServer } from "#playbooks/steps/web/ask-web-server.ts";
import { repeatDeploy } from "./build-release.ts";
import { findLiveCommit, nameRef, shortenCommitId } from "./pin-commit.ts";
import { listGoLiveCommands } from "./serve-version.ts";
import { readReleases } from "./site-releases.ts";
import { readVersions } from "./site-versions.ts";

/** Days for which a copy stays after it was made, deployed to or refreshed. */
export const copyLifetimeDays = 14;

export const formatCopyAddress = (site: HostedSite): string => `https://${findOwnDomain(site)}${copyFormPath}`;

/** `commit b7e9b1b of feature`, or `the live code`. */
export const nameCopyCode = (code: CopyCode | undefined): string =>
  code === undefined ? "the live code" : nameRef(code.ref, code.commit);

/** A copy that a command names, or its only one. */
interface WantedCopy {
  readonly name: string | undefined;
  /** The same command for another copy. */
  readonly formatCommand: (version: string) => string;
}

/** @throws OpsError `unknown_version`, or `several_copies` with a button for each */
export async function findTestCopy(
  context: PlanContext,
  cluster: Cluster,
  site: HostedSite,
  { name, formatCommand }: WantedCopy,
): Promise<SiteVersion> {
  const copies = (await readVersions(context, cluster, site)).versions.filter(({ isTestCopy }) => isTestCopy === true);
  const [found, another] = copies.filter((copy) => name === undefined || copy.name === name);
  if (found !== undefined && another === undefined) return found;

  const failure = { code: found === undefined ? "unknown_version" : "several_copies", state: "Nothing was changed." };
  const newest = copies.at(-1);
  if (newest === undefined) {
    const command = `/site copy ${cluster.blueprint.name} ${site.name}`;
    const next = [{ command, label: "Make a copy" }];
    throw new OpsError({ ...failure, message: `${site.name} has no copy.`, hint: `Make one with ${command}.`, next });
  }
  const describe = (copy: SiteVersion) =>
    `${copy.name} has ${nameCopyCode(copy.code)} and the data of ${formatDateTime(copy.since ?? 0)}.`;
  throw new OpsError({
    ...failure,
    message: found === undefined ? `${site.name} has no copy ${name}.` : `${site.name} has ${copies.length} copies.`,
    hint: `${copies.map(describe).join(" ")} Name the one that you mean, as in ${formatCommand(newest.name)}.`,
    next: copies.slice(-4).map((copy) => ({ command: formatCommand(copy.name), label: `Use copy ${copy.name}` })),
  });
}

/** A copy that is open, with its password and the web server that has reported it. */
const OpenCopy = z.object({ version: SiteVersion, key: z.string(), web: z.string(), at: z.number() });

/** Reads the copy that a plan has named. */
export function openTestCopy(run: Run, cluster: Cluster, site: HostedSite, wanted: WantedCopy) {
  return run.step({ name: "find copy", title: `Find the copy of ${site.name}`, value: OpenCopy }, async (context) => {
    const version = await findTestCopy(context, cluster, site, wanted);
    const { web, value: key } = await askWebServer(context, cluster, previewKey(site.name, version.name));
    const value = { version, key, web: web.name, at: run.services.clock.now() };
    return { sentence: `Copy ${version.name} has ${nameCopyCode(version.code)}.`, value };
  });
}

const offerLiveDeploy = (cluster: Cluster, site: HostedSite, { ref, commit }: CopyCode): SuggestedCommand => ({
  command: repeatDeploy(cluster, site, { ref, commit }).command,
  label: "Deploy this commit to the live site",
  isOptional: true,
});

/** What can become of a copy. Code goes live by a deploy, which migrates the live database and keeps its orders. */
export function listCopyCommands(cluster: Cluster, site: HostedSite, version: SiteVersion): SuggestedCommand[] {
  if (version.code === undefined) return listGoLiveCommands(cluster, site, version);
  const { name } = cluster.blueprint;
  return [
    { ...repeatDeploy(cluster, site, { to: version.name }), label: "Deploy to the copy", isOptional: true },
    { command: formatRefresh(name, site.name, version.name), label: "Refresh its data", isOptional: true },
    offerLiveDeploy(cluster, site, version.code),
  ];
}

export const formatRefresh = (cluster: string, site: string, version: string): string =>
  `/site copy ${cluster} ${site} refresh copy=${version}`;

/** For the plan that makes a version live. That moves no code, so a database that other code has migrated would meet the live code. */
export async function warnOfOtherCode(
  context: PlanContext,
  cluster: Cluster,
  site: HostedSite,
  { code, part }: { readonly code?: CopyCode | undefined; readonly part: SitePart },
  plan: PlanDetails,
): Promise<PlanDetails> {
  if (code === undefined) return plan;
  const live = findLiveCommit(await readReleases(context, cluster, site))?.id;
  const isOther = (commit: string) => live === undefined || !commit.startsWith(live);
  const others = [...code.earlier, code.commit].filter(isOther).map(shortenCommitId);
  const warnings = [
    ...(isOther(code.commit)
      ? [
          `The code of the copy does not go live. To deploy it, first run ${offerLiveDeploy(cluster, site, code).command}`,
        ]
      : []),
    ...(part.database !== false && others.length > 0
      ? [
          `The database of the copy may have been migrated by code that differs from the live code (${joinWithAnd(others)}). The live code may not work with that database.`,
        ]
      : []),
  ];
  if (warnings.length === 0) return plan;
  // A deploy between the approval and the switch needs a new approval.
  return { ...plan, warnings: [...(plan.warnings ?? []), ...warnings], fingerprint: [live, ...others].join(" ") };
}
