import { z } from "zod";
import { observeValue } from "#cluster/observation/query-node.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { singleSiteName } from "#core/cluster/site-certificates.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import { siteDatabase, type HostedSite } from "#core/settings/hosted-site.ts";
import { pluralize } from "#core/util/format.ts";
import type { SiteAnswer } from "#features/hosting/sites/ops/facts/site-answer.ts";
import { trialCluster } from "#roles/trial-machine.ts";
import { describeAnswer, fromOutside, isWell, requestPage } from "#playbooks/steps/web/visit-site.ts";
import { joinSentences } from "#playbooks/steps/join-text.ts";
import { adminOf } from "#playbooks/steps/load-cluster.ts";
import type { TrialRestore } from "./restore-trial.ts";

/** A site whose page is requested both from the live cluster and from the test machine. */
interface TestedSite extends Pick<HostedSite, "name" | "domains" | "check"> {
  readonly database: string;
}

export function listTestedSites({ blueprint: { site, sites } }: Pick<Cluster, "blueprint">): TestedSite[] {
  const hosted = sites.map((one) => ({ ...one, database: siteDatabase(one) }));
  if (site.domains.length === 0) return hosted;
  return [{ name: singleSiteName, domains: site.domains, check: "/", database: site.database.name }, ...hosted];
}

const ComparedSites = z.array(z.object({ name: z.string(), answer: z.string(), problem: z.string().nullable() }));
export type ComparedSites = z.infer<typeof ComparedSites>;

/** Compares each site's page on the test machine with the live one, and adds the problems of its restored data. */
export function visitRestoredSites(
  run: Run,
  live: Cluster,
  machine: Node,
  { differences, reports }: TrialRestore,
): Promise<ComparedSites> {
  const trial = trialCluster(live.blueprint, machine);
  return run.step({ name: "visit", title: "Visit all sites", value: ComparedSites }, async (context) => {
    // Each site removes its own problems from these two.
    const rowProblems = new Map(Object.entries(differences));
    const dataProblems = new Map(reports.flatMap(({ name, problem }) => (problem === null ? [] : [[name, problem]])));

    const value: ComparedSites = [];
    for (const site of listTestedSites(live)) {
      context.report(`requesting ${site.name}`);
      const { status, difference } = await comparePages(context, { live, trial, machine }, site);
      const problem = joinSentences(dataProblems.get(site.name), difference, ...claimRowProblems(rowProblems, site));
      dataProblems.delete(site.name);
      value.push({ name: site.name, answer: String(status), problem: problem === "" ? null : problem });
    }

    // Databases of no site, such as that of the status page, are in use as well.
    for (const name of new Set([...dataProblems.keys(), ...rowProblems.keys()])) {
      value.push({ name, answer: "no page", problem: joinSentences(dataProblems.get(name), rowProblems.get(name)) });
    }
    return { sentence: describeComparison(value), value };
  });
}

async function comparePages(
  context: PlanContext,
  { live, trial, machine }: { readonly live: Cluster; readonly trial: Cluster; readonly machine: Node },
  site: TestedSite,
) {
  const onMachine = {
    ...fromOutside(trial, site),
    at: { address: trial.floating.lb.address, isWebServer: true },
  } as const;
  const [original, restored] = await Promise.all([
    observeValue(context, () => requestPage(context, live, adminOf(live), fromOutside(live, site))),
    requestPage(context, trial, machine, onMachine),
  ]);
  return { status: restored.status, difference: describeDifference(restored, original.known ? original.value : null) };
}

/** Removes the problems of a site's databases from `problems`, and returns them. */
function claimRowProblems(problems: Map<string, string>, { database }: TestedSite): string[] {
  const claimed = [...problems].filter(([name]) => name === database || name.startsWith(`${database}_`));
  for (const [name] of claimed) problems.delete(name);
  return claimed.map(([, problem]) => problem);
}

/** How the restored page differs from the live one, as a sentence; `null` if the backup is not at fault. */
function describeDifference(restored: SiteAnswer, live: SiteAnswer | null): string | null {
  if (live === null) return isWell(restored) ? null : `Its page ${describeAnswer(restored)}.`;
  if (!isWell(live)) return null;
  if (restored.status === live.status && redirectOf(restored) === redirectOf(live)) return null;

  const redirect = restored.location === undefined ? "" : ` and redirects to ${redirectOf(restored)}`;
  return `Its page ${describeAnswer(restored)}${redirect}; in the cluster it ${describeAnswer(live)}.`;
}

/** Target of a redirect, without query and fragment. */
const redirectOf = ({ location }: SiteAnswer) => location?.replace(/[?#].*$/, "");

function describeComparison(sites: ComparedSites): string {
  const failed = sites.filter(({ problem }) => problem !== null);
  if (failed.length === 0) return `${pluralize(sites.length, "site")} answered the same as in the live cluster.`;
  return failed.map(({ name, problem }) => `${name}: ${problem}`).join(" ");
}
