/** Which web server a site has after a deploy. A plan cannot know that: only the built release has all `.htaccess` files. */
import { z } from "zod";
import { observeValue, readFact } from "#cluster/observation/query-node.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { isManagedInFile } from "#core/cluster/configured-sites.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import { Plan } from "#core/run/plan.ts";
import type { HelpfulResult, PlanContext, Run, StepOutcome } from "#core/run/playbook.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { withSiteOptions } from "#core/settings/site-options.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { joinWithAnd, pluralize } from "#core/util/format.ts";
import { searchSeconds, unfollowedInRelease } from "#features/hosting/sites/ops/facts/unfollowed-in-release.ts";
import { allFollowed, UnfollowedLines } from "#features/hosting/sites/ops/facts/unfollowed-lines.ts";
import { joinLines, joinSentences, listSentences } from "#playbooks/steps/join-text.ts";
import { addOutage } from "#playbooks/steps/rollout/assess-rollout.ts";
import { changeServer, describeApache } from "./change-server.ts";
import { checkHtaccess } from "./check-htaccess.ts";
import {
  countLines,
  describeFileEdit,
  nameUnfollowed,
  offerApache,
  quoteLines,
  readUnfollowed,
} from "./describe-unfollowed.ts";
import { isServerOpen, loadAppliedSite, planServer } from "./import-server.ts";

/** A release that is built, and that nothing has run yet. */
export interface NewRelease {
  readonly run: Run;
  readonly cluster: Cluster;
  readonly site: HostedSite;
  readonly release: string;
  /** Web server that builds, copies and migrates for all. */
  readonly builder: Node;
  /** Short id and subject. */
  readonly commit: string;
  /** The live release; `null` before the first deploy. */
  readonly current: string | null;
  /** Deploys the same code once more. */
  readonly again: SuggestedCommand;
}

/** Takes a release live, for the site with its server. Calls `keep` if visitors may get the release, whatever happens then. */
type GoLive = (site: HostedSite, keep: () => void) => Promise<HelpfulResult>;

/** What a plan says about the server. A deploy for later cannot ask, so its plan warns if the live code already needs Apache. */
export async function describeServerChoice(context: PlanContext, cluster: Cluster, site: HostedSite) {
  if (!(await isServerOpen(context.services, cluster.blueprint.name, site))) return { warnings: [] };
  const condition = "If its .htaccess files need Apache";
  if (context.startTime === undefined) return { sentence: `${condition}, Nonet asks first.`, warnings: [] };

  const live = await readUnfollowed(context, cluster, site);
  const warning =
    live.known &&
    live.value.count > 0 &&
    `The live code has ${countLines(live.value)} that nginx does not follow. If the new code has such lines, it will not be deployed. Choose the web server first, with /site change.`;
  return { sentence: `${condition}, the new code will not be deployed.`, warnings: listSentences(warning) };
}

/**
 * Looks at the `.htaccess` files of a release that the builder has unpacked, and takes it live with the server that they need.
 * A site that gets Apache for it has nginx again if it fails.
 */
export async function withNeededServer(deploy: NewRelease, goLive: GoLive): Promise<HelpfulResult> {
  const { run, cluster, site, release, builder } = deploy;
  const { choice, unfollowed } = await readRelease(deploy);
  if (choice === "open" && unfollowed.count > 0) return moveToApache(deploy, unfollowed, goLive);

  if (choice === "apache") await checkHtaccess(run, cluster, builder, site, { release });
  const result = await goLive(site, () => undefined);
  if (unfollowed.count === 0) return result;

  const { name } = cluster.blueprint;
  const offer = offerApache(name, site.name);
  const note = joinSentences(
    `${site.name} uses nginx, which does not follow ${nameUnfollowed(unfollowed)}.`,
    choice === "file" ? describeFileEdit(name, site.name) : `For Apache, run ${offer.command}.`,
  );
  const next = [...(result.next ?? []), ...(choice === "file" ? [] : [offer])];
  return { ...result, text: joinLines(result.text, note), next };
}

/** The choice is stored, because a replay may find the site with the server that this run has given it. */
const ReleaseNeeds = z.object({
  /** The server that the site is set to; `file` is nginx for a site that only `nonet.yaml` changes. */
  choice: z.enum(["apache", "nginx", "file", "open"]),
  unfollowed: UnfollowedLines,
});

/** @throws OpsError `htaccess_unread` */
function readRelease({ run, cluster, site, release, builder }: NewRelease): Promise<z.infer<typeof ReleaseNeeds>> {
  const { name } = cluster.blueprint;
  const step = { name: "choose server", title: "Read the .htaccess files", node: builder.name, value: ReleaseNeeds };
  return run.step(step, async (context): Promise<StepOutcome<z.infer<typeof ReleaseNeeds>>> => {
    if (site.server === "apache")
      return { sentence: "Apache follows them.", value: { choice: "apache", unfollowed: allFollowed } };

    const fact = unfollowedInRelease(site, release);
    const found = await observeValue(context, () => readFact(context, cluster, builder, fact, searchSeconds * 1000));
    if (!found.known) {
      throw new OpsError({
        code: "htaccess_unread",
        message: `The .htaccess files of the new release of ${site.name} could not be read: ${found.why}`,
        state: "The live site is unchanged.",
        hint: `Run /cluster build ${name}, and deploy again.`,
      });
    }
    const isInFile = isManagedInFile(await run.services.clusters.configured(name), site.name);
    const sentence =
      found.value.count === 0 ? "No line needs Apache." : `nginx does not follow ${countLines(found.value)}.`;
    return { sentence, value: { choice: isInFile ? "file" : (site.server ?? "open"), unfollowed: found.value } };
  });
}

async function moveToApache(deploy: NewRelease, unfollowed: UnfollowedLines, goLive: GoLive): Promise<HelpfulResult> {
  const { run, cluster, site, release, builder, current, again } = deploy;
  const { name } = cluster.blueprint;
  const applied = await loadAppliedSite(run.services, name, site);
  const former = withSiteOptions(applied, { server: "default" });
  const changed = withSiteOptions(applied, { server: "apache" });
  const keepNginx = `/site change ${name} ${site.name} server=nginx`;

  // Nobody is there to answer in a scheduled run, and its question would hold up the cluster.
  if (run.isScheduled === true || !(await approveApache(deploy, former, changed, unfollowed))) {
    return {
      ok: false,
      verdict: `The new code of ${site.name} needs Apache, which nobody has approved; the live site is unchanged`,
      text: `nginx does not follow ${nameUnfollowed(unfollowed)}. To deploy it with nginx anyway, first run ${keepNginx}.`,
      next: [again, { command: keepNginx, label: "Keep nginx", isOptional: true }],
      data: { site: site.name, release: null },
    };
  }

  await checkHtaccess(run, cluster, builder, former, { release });
  const change = { former, changed, keys: ["server"], isChecked: current !== null } as const;
  const deployed = withSiteOptions(site, { server: "apache" });
  const result = await changeServer(run, name, change, (keep) => goLive(deployed, keep)).catch((error: unknown) => {
    const failure = toFailure(error);
    if (!["htaccess_refused", "server_fails"].includes(failure.code)) throw error;
    const hint = `The live release does not work with Apache, so replace it first: run ${keepNginx}, deploy, and then run ${offerApache(name, site.name).command}.`;
    throw new OpsError({ ...failure, hint });
  });
  if (!result.ok) return result;
  const note = `${site.name} now uses Apache, because nginx does not follow ${nameUnfollowed(unfollowed)}.`;
  return { ...result, text: joinLines(result.text, note) };
}

const ApachePlan = Plan.pick({ changes: true }).extend({
  risk: z.enum(["reversible", "outage"]),
  impact: z.string(),
  note: z.string(),
});

/** Plans the change to Apache, and asks for it. With a yes, the run may make the changes of that plan. */
async function approveApache(
  deploy: NewRelease,
  former: HostedSite,
  changed: HostedSite,
  unfollowed: UnfollowedLines,
): Promise<boolean> {
  const { run, site, commit, current } = deploy;
  const { changes, risk, impact, note } = await planApache(deploy, former, changed);
  // The answer may take hours, in which other sites change the files that they share with this one.
  await run.services.turns?.release();
  const outcome = await run.ask({
    name: "apache",
    title: "Approve Apache",
    risk,
    evidence: {
      facts: [
        ["commit", commit],
        ["needs Apache for", countLines(unfollowed)],
        ["changes", joinSentences(`Apache is set up between nginx and the PHP of ${site.name}.`, note)],
        [
          "effect",
          joinSentences(describeApache(changed), current !== null && "The live release switches to Apache first."),
        ],
        ["impact", impact],
        ["if the deploy fails", `${site.name} returns to nginx.`],
      ],
      text: quoteLines(unfollowed, 10).join("\n"),
    },
    question: `nginx does not follow these lines. Switch ${site.name} to Apache and deploy?`,
    otherwise: "nothing is deployed",
  });
  if (outcome === "approved") run.coverage?.extend(changes.map(({ digest: _digest, ...change }) => change));
  return outcome === "approved";
}

/** @throws OpsError `pending_changes` if the change would bring others with it, which a question does not show */
function planApache({ run, cluster, current }: NewRelease, former: HostedSite, changed: HostedSite) {
  const { name } = cluster.blueprint;
  // As in `/site change`. No person has started a run without a plan, so others must be asked for that, too.
  const needsOthers = current !== null || run.coverage?.plan === null;
  return run.step({ name: "plan apache", title: "Plan the change to Apache", value: ApachePlan }, async (context) => {
    const rollout = await planServer(context, cluster, former, changed);
    const { changes, note, entangled } = rollout;
    if (entangled.length > 0) {
      throw new OpsError({
        code: "pending_changes",
        message: `The new code of ${former.name} needs Apache, and other changes are pending in ${joinWithAnd(entangled)}.`,
        state: "The live site is unchanged.",
        hint: `Apply them with /cluster build ${name}, and deploy again.`,
        next: [{ command: `/cluster build ${name}`, label: "Build the cluster" }],
      });
    }
    const { risk, impact } = needsOthers ? addOutage(rollout, `May disrupt ${former.name}.`) : rollout;
    const nodes = joinWithAnd([...new Set(changes.map(({ node }) => node))]);
    return { sentence: `${pluralize(changes.length, "change")} on ${nodes}.`, value: { changes, risk, impact, note } };
  });
}
