import { nodesWith } from "#core/cluster/cluster.ts";
import { findSecretGeneration } from "#core/cluster/secrets.ts";
import type { Loss } from "#core/run/loss.ts";
import type { Plan } from "#core/run/plan.ts";
import type { HelpfulResult, PlanContext, Playbook, Run } from "#core/run/playbook.ts";
import { VersionName } from "#features/hosting/sites/ops/site-version.ts";
import { keepDifferent } from "#roles/exchange.ts";
import { listSiteStages } from "#roles/site.ts";
import { joinLines, joinSentences } from "#playbooks/steps/join-text.ts";
import { loadAppliedCluster } from "#playbooks/steps/load-cluster.ts";
import { recordMisses } from "#playbooks/steps/rollout/missed-changes.ts";
import { planRollout, type StagesOf } from "#playbooks/steps/rollout/plan-rollout.ts";
import { rollOutSite } from "#playbooks/steps/rollout/roll-out-site.ts";
import { deployAgain, findSite, loadSite, siteChanges } from "./site-releases.ts";
import { findVersion } from "./site-versions.ts";

interface Import {
  readonly cluster: string;
  readonly site: string;
  readonly from: string;
  readonly mode?: "preview" | undefined;
}

interface ImportPlaybook extends Omit<Playbook<Import>, "input" | "run"> {
  run(run: Run, input: Import): Promise<HelpfulResult>;
}

const field = "source of keys and settings";

/** All on a web server that depends on the `SITE_SECRET` of one site; with `generation`, as it will be then. */
const listSecretStages =
  (site: string, generation?: number): StagesOf =>
  (cluster, node, secrets) => {
    const withGeneration = (own: number) => ({
      ...secrets,
      inheritedSecrets: { ...secrets.inheritedSecrets, [site]: own },
    });
    const wanted = generation ?? findSecretGeneration(secrets, site);
    const listStages = (own: number) => listSiteStages(cluster, node, withGeneration(own), site);
    return listStages(wanted).flatMap(keepDifferent(listStages(wanted + 1)));
  };

/** The copy that an import makes live, also by way of its preview. */
async function findCopy(context: PlanContext, wanted: Import): Promise<string | undefined> {
  if (!VersionName.safeParse(wanted.from).success) return wanted.from;
  const { cluster, site } = await loadSite(context.services, wanted);
  return (await findVersion(context, cluster, site, wanted.from)).copy;
}

async function addKeys(context: PlanContext, wanted: Import, plan: Plan): Promise<Plan> {
  const { cluster: name, site, mode } = wanted;
  const { vault } = context.services;
  const copy = await findCopy(context, wanted);
  const kept = copy === undefined ? null : await vault.removedSites.find(name, site, copy);
  if (copy === undefined || kept === null || plan.changes.length === 0) return plan;
  if (mode === "preview") {
    const note = `Until it goes live, the preview uses the current keys and settings of ${site}, not those saved with the copy.`;
    return { ...plan, summary: joinSentences(plan.summary, note) };
  }

  const cluster = await loadAppliedCluster(context.services, name);
  const stagesOf = listSecretStages(site, kept.generation);
  const rollout = await planRollout(context, {
    cluster,
    nodes: nodesWith(cluster, "web"),
    stagesOf,
    sparesNodesOut: true,
  });
  const isOther = findSecretGeneration(await vault.secrets(name), site) !== kept.generation;
  const replaced = isOther ? ["SITE_SECRET", ...(kept.hasApplicationKey ? ["APP_KEY"] : [])] : [];
  return {
    ...plan,
    summary: joinSentences(
      plan.summary,
      `This also restores the keys and settings that ${site} had when it was removed. Settings that it has now are kept.`,
    ),
    losses: [...(plan.losses ?? []), ...replaced.map((key): Loss => ({ kind: "key", site, name: key }))],
    changes: [
      ...plan.changes,
      ...siteChanges(cluster, site, { field, have: "the site", want: copy }),
      ...rollout.changes,
    ],
  };
}

async function restoreKeys(
  run: Run,
  { cluster: name, site }: Import,
  copy: string,
  result: HelpfulResult,
): Promise<HelpfulResult> {
  await run.services.turns?.hold();
  await run.step({ name: "restore keys", title: `Restore the keys and settings of ${site}` }, async () => {
    await run.services.vault.removedSites.restore(name, site, copy);
    return { sentence: "Stored the keys and settings that the site had when it was removed.", changed: 1 };
  });
  const cluster = await loadAppliedCluster(run.services, name);
  await recordMisses(run, cluster);
  await rollOutSite(run, cluster, { name: "keys", title: "Set SITE_SECRET", site, stagesOf: listSecretStages(site) });

  const hosted = findSite(cluster, site);
  if (hosted.source === undefined) return result;
  const text = joinLines(result.text, `The next release of ${site} gets the keys and settings of the copy.`);
  return { ...result, text, next: [deployAgain(cluster, hosted), ...(result.next ?? [])] };
}

/** Has the import of a removed site's copy give back its keys and settings, without which it could not read what it has encrypted. */
export const withKeysOfRemovedSite = <P extends ImportPlaybook>(importing: P): P => ({
  ...importing,
  async plan(context: PlanContext, wanted: Import) {
    if (importing.plan === undefined) throw new TypeError(`${importing.name} has no plan`);
    return addKeys(context, wanted, await importing.plan(context, wanted));
  },
  async run(run: Run, wanted: Import) {
    const result = await importing.run(run, wanted);
    const planned = run.coverage?.plan?.changes.flatMap(({ changes }) => changes).find((one) => one.field === field);
    return result.ok && typeof planned?.want === "string" ? restoreKeys(run, wanted, planned.want, result) : result;
  },
});
