/** The plans of `/site deploy`: new code or only the settings, for the live site or for a test copy. */
import { z } from "zod";
import { nodesWith, type Cluster } from "#core/cluster/cluster.ts";
import type { PlanDetails } from "#core/run/plan.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { completeSite } from "#core/settings/site-app.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { dayMs } from "#core/util/time-units.ts";
import { digestRecipe } from "#features/hosting/sites/ops/site-release.ts";
import type { SiteVersion } from "#features/hosting/sites/ops/site-version.ts";
import { joinSentences, listSentences } from "#playbooks/steps/join-text.ts";
import { repeatDeploy, requireRepository, toDeployRequest, type WantedCode } from "./build-release.ts";
import { describeSafetyCopy } from "./copy-before-commands.ts";
import { describeServerChoice } from "./deploy-server.ts";
import { planHostKey, reportChangedKey } from "./git-host-key.ts";
import { planGateChange } from "./guard-installer.ts";
import {
  describeCommit,
  findLiveCommit,
  lookUpCommit,
  nameCommit,
  nameRef,
  nameReleaseCommit,
  requireCommit,
  shortenCommitId,
} from "./pin-commit.ts";
import { listMigrations } from "./run-migrations.ts";
import { findCommit, readReleases, siteChanges, type KnownReleases } from "./site-releases.ts";
import { copyLifetimeDays, findTestCopy, nameCopyCode } from "./test-copies.ts";

interface Planning {
  readonly context: PlanContext;
  readonly cluster: Cluster;
  readonly site: HostedSite;
  readonly input: WantedCode;
  readonly releases: KnownReleases;
}

export async function planDeploy(
  context: PlanContext,
  cluster: Cluster,
  site: HostedSite,
  input: WantedCode,
): Promise<PlanDetails> {
  requireRepository(site);
  const planning = { context, cluster, site, input, releases: await readReleases(context, cluster, site) };
  if (input.to === undefined) return input.only === "settings" ? planSettings(planning) : planLiveCode(planning);

  const formatCommand = (to: string) => repeatDeploy(cluster, site, { ...input, to }).command;
  const name = input.to === "copy" ? undefined : input.to;
  const copy = await findTestCopy(context, cluster, site, { name, formatCommand });
  const ofCopy = { ...planning, input: { ...input, to: copy.name } };
  return input.only === "settings" ? planSettings(ofCopy, copy) : planCopyCode(ofCopy, copy);
}

/** The question to the repository, with the host key that the command accepts. */
async function prepareQuery({ context, cluster, site, input, releases }: Planning, ref: string) {
  const request = toDeployRequest(cluster, site, input);
  const hostKey = input.hostkey === undefined ? undefined : await planHostKey(context, request, input.hostkey);
  const live = findLiveCommit(releases)?.shortId ?? "";
  const query = { site: site.name, git: requireRepository(site).git, ref, live };
  const lookUp = async () => {
    const lookup = await lookUpCommit(context, cluster, { ...query, accepted: hostKey?.accepted });
    return lookup.state === "key changed" ? reportChangedKey(context, request, lookup.host) : lookup;
  };
  return { hostKey, query, lookUp };
}

const pin = (input: WantedCode, commit: string) => z.json().parse({ ...input, commit });

async function planLiveCode(planning: Planning): Promise<PlanDetails> {
  const { context, cluster, site, input, releases } = planning;
  // A stored plan of 0.4.0 pins no commit. It is made again as it was approved: for whatever its branch has at the start.
  const isUnpinned = context.isAgain === true && input.commit === undefined;
  const ref = input.commit ?? input.ref ?? requireRepository(site).ref;
  const { hostKey, query, lookUp } = await prepareQuery(planning, ref);
  const commit = isUnpinned ? null : requireCommit(cluster, query, await lookUp());
  const code = commit && describeCommit(commit, query.live);
  const server = await describeServerChoice(context, cluster, site);
  const warnings = listSentences(hostKey?.warning, ...(code?.warnings ?? []), ...server.warnings);

  const live = findCommit(releases, releases.current);
  const change =
    commit === null
      ? { have: live ?? releases.current, want: `${ref} of ${query.git}` }
      : { have: live === undefined ? releases.current : nameReleaseCommit(live), want: nameRef(input.ref, commit.id) };
  const migrations = listMigrations(site);
  const webs = joinWithAnd(nodesWith(cluster, "web").map(({ name }) => name));
  return planGateChange(context, cluster, site, null, {
    summary: joinSentences(
      `Deploys ${commit === null ? change.want : nameCommit(query, commit)} to ${webs} as ${site.name}.`,
      hostKey?.sentence,
      code?.summary,
      migrations.length > 0 && `Runs ${joinWithAnd(migrations)} as part of the deploy.`,
    ),
    impact: "No outage expected. Visitors get the new release from all web servers at once.",
    // Migrations may drop tables and columns.
    losses: migrations.length === 0 ? [] : [{ kind: "rows", site: site.name, isPossible: true }],
    ...(warnings.length > 0 && { warnings }),
    explanation: listSentences(
      ...(code?.explanation ?? []),
      site.app !== "static" && describeSafetyCopy(context, site),
      server.sentence,
    ),
    ...(commit !== null && { input: pin(input, commit.id) }),
    changes: [...(hostKey?.changes ?? []), ...siteChanges(cluster, site.name, { field: "release", ...change })],
  });
}

/** The commit that a ref stands for, and what a plan says about running it in a copy. */
export async function planCodeOfCopy(
  context: PlanContext,
  cluster: Cluster,
  site: HostedSite,
  input: WantedCode & { readonly ref: string },
) {
  const planning = { context, cluster, site, input, releases: await readReleases(context, cluster, site) };
  const { hostKey, query, lookUp } = await prepareQuery(planning, input.commit ?? input.ref);
  const commit = requireCommit(cluster, query, await lookUp());
  const { summary, explanation, warnings } = describeCommit(commit, query.live);
  const migrations = listMigrations(site);
  return {
    id: commit.id,
    name: nameRef(input.ref, commit.id),
    sentences: joinSentences(
      hostKey?.sentence,
      summary,
      migrations.length > 0 && `Runs ${joinWithAnd(migrations)} in the copy only.`,
    ),
    explanation,
    warnings: listSentences(hostKey?.warning, ...warnings),
    changes: hostKey?.changes ?? [],
  };
}

const impactOnCopy = "Visitors notice nothing: the live site stays as it is.";

function describeEffectOnCopy({ services, startTime }: PlanContext, { code }: SiteVersion): string {
  const end = new Date((startTime?.at ?? services.clock.now()) + copyLifetimeDays * dayMs).toISOString().slice(0, 10);
  return joinSentences(
    code === undefined && "From then on, deploys of the live site no longer change the code of the copy.",
    `The copy keeps its data and its password, and stays until ${end}.`,
  );
}

/** A commit is built again with today's options, which may not be those of the live release. */
function describeRecipe({ site, releases }: Planning) {
  const { build, shared } = completeSite(site);
  const commands = build.length === 0 ? "no commands" : joinWithAnd(build.map((words) => words.join(" ")));
  const folders = shared.length === 0 ? "no folders" : joinWithAnd(shared);
  const live = releases.kept.find(({ name }) => name === releases.current)?.recipe;
  const digest = digestRecipe(build, shared);
  return {
    sentence: `The build runs ${commands}, and the release shares ${folders}.`,
    warning:
      live !== undefined &&
      live !== digest &&
      "The live release was built with different commands or shared folders; this build uses the current ones. If a folder is no longer shared, the site no longer sees the uploads in it.",
    digest,
  };
}

async function planCopyCode({ context, cluster, site, input }: Planning, copy: SiteVersion): Promise<PlanDetails> {
  const ref = input.ref ?? copy.code?.ref ?? requireRepository(site).ref;
  const code = await planCodeOfCopy(context, cluster, site, { ...input, ref });
  const migrated = { kind: "copy", site: site.name, name: `rows in the copy ${copy.name}`, isPossible: true } as const;
  const change = { field: "code of copy", have: copy.name, want: code.name };
  return {
    summary: joinSentences(
      `Deploys ${code.name} to the copy ${copy.name} of ${site.name}, in place of ${nameCopyCode(copy.code)}.`,
      code.sentences,
      describeEffectOnCopy(context, copy),
    ),
    impact: impactOnCopy,
    losses: listMigrations(site).length === 0 ? [] : [migrated],
    ...(code.warnings.length > 0 && { warnings: code.warnings }),
    explanation: code.explanation,
    input: pin({ ...input, ref }, code.id),
    changes: [...code.changes, ...siteChanges(cluster, site.name, change)],
  };
}

/** Builds the commit again that the live site or a copy runs. */
async function planSettings(planning: Planning, copy?: SiteVersion): Promise<PlanDetails> {
  const { context, cluster, site, input } = planning;
  const target = copy === undefined ? site.name : `the copy ${copy.name} of ${site.name}`;
  const running = requireRunningCommit(planning, target, copy);
  const { hostKey, query, lookUp } = await prepareQuery(planning, input.commit ?? running);
  const lookup = await lookUp();
  if (lookup.state === "missing") {
    const deploy = repeatDeploy(cluster, site, { to: input.to });
    throw new OpsError({
      code: "no_such_ref",
      message: `The settings cannot be applied: ${target} runs commit ${shortenCommitId(running)}, which ${query.git} no longer has.`,
      state: "Nothing was changed. The settings stay saved.",
      hint: `From a clone that has the commit, run git push origin ${running}:refs/tags/live-${shortenCommitId(running)}, and try again. Or deploy newer code together with the settings: ${deploy.command}.`,
      next: [
        { ...repeatDeploy(cluster, site, input), label: "Try again" },
        { ...deploy, label: "Deploy the newest code", isOptional: true },
      ],
    });
  }
  const { id } = requireCommit(cluster, query, lookup);
  const commit = nameRef(undefined, id);
  const change = { field: "settings", have: copy?.name ?? null, want: commit };
  const recipe = describeRecipe(planning);
  const warnings = listSentences(hostKey?.warning, recipe.warning);
  return {
    summary: joinSentences(
      `Rebuilds ${commit}, which ${target} currently runs, with the saved settings. No new code is deployed, and no migration runs.`,
      recipe.sentence,
      copy !== undefined && describeEffectOnCopy(context, copy),
      hostKey?.sentence,
    ),
    impact: copy === undefined ? "No outage expected. All web servers get the settings at once." : impactOnCopy,
    losses: [],
    ...(warnings.length > 0 && { warnings }),
    fingerprint: recipe.digest,
    explanation: listSentences(
      copy === undefined && `/site rollback ${cluster.blueprint.name} ${site.name} brings the earlier settings back.`,
    ),
    input: pin(input, id),
    changes: [...(hostKey?.changes ?? []), ...siteChanges(cluster, site.name, change)],
  };
}

/** @throws OpsError if there is none, or if it is no longer the one that was planned */
function requireRunningCommit(
  { cluster, site, input, releases }: Planning,
  target: string,
  copy?: SiteVersion,
): string {
  const running = copy?.code?.commit ?? findLiveCommit(releases)?.id;
  if (running !== undefined && input.commit?.startsWith(running) !== false) return running;
  const next = repeatDeploy(cluster, site, running === undefined ? { to: input.to } : input);
  throw new OpsError({
    state: "Nothing was changed.",
    next: [{ ...next, label: running === undefined ? "Deploy" : "Apply the settings" }],
    ...(running === undefined
      ? {
          code: "no_such_release",
          message: `${site.name} has no code yet.`,
          hint: `Its first deploy will apply the settings: ${next.command}.`,
        }
      : {
          code: "other_commit",
          message: `The settings were to be applied to commit ${shortenCommitId(input.commit ?? "")}, but ${target} now runs commit ${shortenCommitId(running)}.`,
          hint: `To apply them to the running commit, run ${next.command}.`,
        }),
  });
}
