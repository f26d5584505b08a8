/** Compares what the check page of a live site answers before and after a change of its options. */
import { listInService, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { nodeStep, type Run } from "#core/run/playbook.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { findOwnDomain } from "#core/settings/main-domain.ts";
import { OpsError } from "#core/util/errors.ts";
import { observeValue, readFact } from "#cluster/observation/query-node.ts";
import { siteAnswer, SiteAnswer } from "#features/hosting/sites/ops/facts/site-answer.ts";
import { describeAnswer, isWell, requestPage } from "#playbooks/steps/web/visit-site.ts";

const onWebServer = (site: HostedSite, web: Node) => ({
  domain: findOwnDomain(site),
  path: site.check,
  at: { address: web.privateIp ?? "", isWebServer: true },
});

const isFailure = ({ status }: SiteAnswer): boolean => status === 0 || status >= 500;

/** What the check page of the live site answers; `null` if it fails already, so that a change can break nothing. */
export function askBefore(run: Run, cluster: Cluster, site: HostedSite): Promise<SiteAnswer | null> {
  const step = { name: "answer", title: `Visit ${site.name} as it is`, value: SiteAnswer.nullable() };
  return run.step(step, async (context) => {
    for (const web of listInService(cluster, "web")) {
      const page = siteAnswer(onWebServer(site, web));
      const answer = await observeValue(context, () => readFact(context, cluster, web, page, 60_000));
      if (answer.known && !isFailure(answer.value))
        return { sentence: `${site.check} ${describeAnswer(answer.value)}.`, value: answer.value };
    }
    return { sentence: `${site.check} does not work on any web server.`, value: null };
  });
}

interface PageComparison {
  /** The site after the change. */
  readonly site: HostedSite;
  readonly before: SiteAnswer;
  /** What is new, to follow “with”: `Apache`. */
  readonly novelty: string;
  /** Of the error. */
  readonly code: string;
  /** What to do about it, as a sentence. */
  readonly remedy: string;
}

/** @throws OpsError if the live site is worse off on this web server than it was before */
export function checkLiveSite(run: Run, cluster: Cluster, web: Node, comparison: PageComparison): Promise<void> {
  const { site, before, novelty, code, remedy } = comparison;
  return run.step(nodeStep(web, "try", `Test ${site.name} with ${novelty}`), async (context) => {
    const answer = await requestPage(context, cluster, web, onWebServer(site, web));
    const sentence = `With ${novelty}, ${site.check} of the live site ${describeAnswer(answer)}.`;
    if (isWell(answer) || (!isWell(before) && !isFailure(answer))) return { sentence };
    throw new OpsError({
      code,
      node: web.name,
      message: `${sentence} Before, it ${describeAnswer(before)}.`,
      hint: `${remedy} /site logs ${cluster.blueprint.name} ${site.name} errors may show the cause.`,
    });
  });
}
