/** What typed options make of a site, and the plan for that. */
import { findUploadMb } from "#cluster/nginx/desired/own-directives.ts";
import { withChangedSite, withThisSite, type Cluster } from "#core/cluster/cluster.ts";
import { isManagedInFile, readOwnValue, withKeysOf } from "#core/cluster/configured-sites.ts";
import { deepEqual } from "#core/cluster/operation.ts";
import type { PlanDetails } from "#core/run/plan.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import type { Services } from "#core/run/services.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { hasKeyEnded } from "#core/settings/sftp-user.ts";
import { findEntrySyntax, toEntries } from "#core/settings/site-entries.ts";
import { siteOptions, type SiteOptionName } from "#core/settings/site-option-list.ts";
import { noEntries } from "#core/settings/site-entry-text.ts";
import { planOptionChanges } from "#core/settings/site-option-changes.ts";
import { findKeptJobs, listTypedOptions, withSiteOptions, type TypedSiteOptions } from "#core/settings/site-options.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { findPhpProblem } from "#features/hosting/sites/desired/php-value.ts";
import { findSiteRelease } from "#playbooks/steps/dns/find-release.ts";
import { planRelease } from "#playbooks/steps/dns/release-records.ts";
import { joinSentences, listSentences } from "#playbooks/steps/join-text.ts";
import { firstOf, loadAppliedBlueprint, loadAppliedCluster, loadBlueprint } from "#playbooks/steps/load-cluster.ts";
import { addOutage } from "#playbooks/steps/rollout/assess-rollout.ts";
import { assessOptions } from "./assess-options.ts";
import { describeApache, nameServer } from "./change-server.ts";
import { checkSiteChange } from "./check-site-change.ts";
import { nameUnfollowed, readUnfollowed } from "./describe-unfollowed.ts";
import { describeNewRecords } from "./inspect-domains.ts";
import { listDroppedOptions } from "./list-dropped-options.ts";
import { findSite } from "./site-releases.ts";
import { planSiteUpdate } from "./update-sites.ts";

/** A site, and options for it whose times are pinned. */
export type WantedOptions = TypedSiteOptions & { readonly cluster: string; readonly site: string };

/** The keys of the site that a command saves. Edits of other keys in `nonet.yaml` go on waiting for a build. */
export const listTypedKeys = (wanted: TypedSiteOptions) => listTypedOptions(wanted).map(({ key }) => key);

const badSiteError = (message: string, hint: string, option?: SiteOptionName): OpsError =>
  new OpsError({
    code: "bad_site",
    message,
    hint,
    state: "Nothing was changed.",
    ...(option !== undefined && { fields: [{ name: option }] }),
  });

/**
 * `former` is the site as the nodes have it, and `changed` as they are to get it. `edited` is `former` with the edits in `nonet.yaml` of
 * the typed options, to which additions and removals are applied. A site that no build has set up yet is not served.
 * @throws OpsError `bad_site` or `unknown_site`
 */
export async function resolveOptions(services: Services, wanted: WantedOptions) {
  const blueprint = await loadBlueprint({ services }, wanted.cluster);
  const newest = findSite({ blueprint }, wanted.site);
  if (isManagedInFile(await services.clusters.configured(wanted.cluster), newest.name)) {
    throw badSiteError(
      `${newest.name} has “editable: false” in nonet.yaml, so commands cannot change it.`,
      `Change it there, reload Nonet and run /cluster build ${wanted.cluster}. To allow commands, delete that line.`,
    );
  }

  const applied = await loadAppliedBlueprint(services, wanted.cluster);
  const served = applied.sites.find(({ name }) => name === newest.name);
  const former = served ?? newest;
  const saved = withSiteOptions(newest, wanted);
  const keys = listTypedKeys(wanted);
  const changed = withKeysOf(former, saved, keys);
  // Called for their validation of the whole blueprint.
  withChangedSite(blueprint, saved);
  withThisSite(applied, changed);

  const mayAffectPhp = keys.includes("php") || keys.includes("uploadMb");
  for (const [name, value] of mayAffectPhp ? Object.entries(changed.php) : []) {
    const problem = findPhpProblem(name, value, changed.uploadMb ?? findUploadMb(applied.nginx));
    if (problem !== null) throw badSiteError(`php: ${name}: ${problem}.`, "Correct it, and try again.", "php");
  }
  const isNew = (user: object) => !newest.files.some((other) => deepEqual(other, user));
  const ended = saved.files.find((user) => isNew(user) && hasKeyEnded(user, services.clock.now()));
  if (ended !== undefined) {
    throw badSiteError(
      `files: the key of ${ended.name} would expire in the past.`,
      "Set a later expiry, such as “for 7d”.",
      "files",
    );
  }
  return { former, changed, edited: withKeysOf(former, newest, keys), isServed: served !== undefined };
}

/** Names the jobs that a site keeps although the typed list lacks them. */
function describeKeptJobs(site: HostedSite, wanted: WantedOptions): string {
  const names = findKeptJobs(site, wanted).map(({ run }) => `“${run.join(" ")}”`);
  if (names.length === 0) return "";
  return `The application's own job ${joinWithAnd(names)} stays; to remove it, begin the list with “${noEntries};”.`;
}

/** What visitors notice when a site gets the other web server. */
async function describeServerChange(
  context: PlanContext,
  cluster: Cluster,
  site: HostedSite,
  changed: HostedSite,
): Promise<string> {
  const found = await readUnfollowed(context, cluster, site);
  const lines = found.known && found.value.count > 0 ? nameUnfollowed(found.value) : null;
  if (changed.server === "apache") {
    return joinSentences(
      describeApache(changed),
      lines !== null && `These lines take effect for the first time: ${lines}.`,
      `If Apache rejects a line, or ${changed.check} stops working, the site keeps nginx.`,
    );
  }
  return joinSentences(
    "nginx follows only the deny rules and plain redirects in .htaccess. Anything that is restricted by password or IP address is blocked for everybody.",
    lines !== null && `It does not follow ${lines}.`,
    !found.known && "The lines that it does not follow could not be listed in time.",
    `If ${changed.check} stops working, the site keeps Apache.`,
  );
}

function describeNextDeploy(nouns: readonly string[], { name, source }: HostedSite): string {
  if (nouns.length === 0) return "";
  const when = source === undefined ? `only once ${name} has a repository` : "from the next deploy on";
  return `The change to ${joinWithAnd(nouns)} takes effect ${when}.`;
}

/** What becomes of the edits in `nonet.yaml` of the typed options, which no build has applied yet. */
function describeUnbuiltEdits(former: HostedSite, edited: HostedSite, changed: HostedSite): string[] {
  return siteOptions.flatMap((option) => {
    const [served, inFile, next] = [former, edited, changed].map((site) => readOwnValue(site, option));
    if (deepEqual(served, inFile)) return [];
    const list = (value: unknown) => (findEntrySyntax(option) === undefined ? [value] : toEntries(value));
    const has = (value: unknown, entry: unknown) => list(value).some((other) => deepEqual(other, entry));
    const touched = [...list(served), ...list(inFile)].filter((entry) => has(served, entry) !== has(inFile, entry));
    const isApplied = touched.every((entry) => has(next, entry) === has(inFile, entry));
    return `${isApplied ? "Also applies" : "Overrides"} the edit of the ${option.noun} in nonet.yaml, which no build has applied yet.`;
  });
}

/** The plan of a change of options. @throws OpsError where it is refused */
export async function planOptions(context: PlanContext, wanted: WantedOptions): Promise<PlanDetails> {
  const cluster = await loadAppliedCluster(context.services, wanted.cluster);
  const { former, edited, changed } = await resolveOptions(context.services, wanted);
  const { name } = former;
  const checked = await checkSiteChange(context, cluster, former, changed);
  const rollout = await planSiteUpdate(context, wanted, (applied) => withThisSite(applied, changed));
  const { note, risk, impact } = rollout;
  const keptJobs = describeKeptJobs({ ...edited, app: changed.app }, wanted);
  const newRecords = wanted.domains !== undefined && (await describeNewRecords(context, cluster, changed.domains));
  const formers = deepEqual(former, edited) ? [former] : [former, edited];
  const effects = assessOptions(cluster.blueprint, formers, changed);
  if (effects.nouns.length === 0) {
    const rest = rollout.changes.length === 0 ? "" : ", but some nodes still have the old configuration";
    const summary = joinSentences(`${name} has these options already${rest}.`, keptJobs, newRecords, note);
    return { summary, risk, impact, changes: rollout.changes };
  }

  const isOtherServer = nameServer(former) !== nameServer(changed);
  const isGuarded = effects.guarded.length > 0;
  return planRelease(context, await findSiteRelease(context, wanted.cluster, former, changed.domains), {
    summary: joinSentences(
      `Changes ${joinWithAnd(effects.nouns)} of ${name}.`,
      ...describeUnbuiltEdits(former, edited, changed),
      ...effects.sentences,
      checked.summary,
      newRecords,
      describeNextDeploy(effects.awaitingDeploy, changed),
      keptJobs,
      isOtherServer && (await describeServerChange(context, cluster, former, changed)),
      note,
    ),
    warnings: [...effects.warnings, ...checked.warnings],
    explanation: listSentences(
      isGuarded &&
        `A change of ${joinWithAnd(effects.guarded)} needs the approval of a second person, if there is one.`,
      effects.isChecked && !isOtherServer && `If ${changed.check} stops working, the change is rolled back.`,
    ),
    losses: listDroppedOptions(former, changed),
    ...(effects.mayDisrupt || checked.isOverQuota
      ? { ...addOutage(rollout, `May disrupt ${name}.`), disruptedSites: [name] }
      : { risk: isGuarded ? "outage" : risk, impact }),
    changes: [...planOptionChanges(firstOf(cluster, "web").name, formers, changed), ...rollout.changes],
  });
}
