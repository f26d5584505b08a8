import { listInService, type Cluster, type Node } from "#core/cluster/cluster.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { nodeStep, type Run, type PlanContext } from "#core/run/playbook.ts";
import { observeValue, readFact } from "#cluster/observation/query-node.ts";
import { siteAnswer, SiteAnswer } from "#features/hosting/sites/ops/facts/site-answer.ts";
import { findOverloaded } from "#features/hosting/availability/checks/find-overloaded.ts";
import { listMeasuredSites } from "#features/hosting/availability/measured-sites.ts";
import { probeFailures } from "#features/hosting/availability/ops/facts/site-probes.ts";
import { adminOf } from "../load-cluster.ts";
import { maskLogText } from "#core/util/visitor-privacy.ts";
import { findOwnDomain } from "#core/settings/main-domain.ts";

export const isWell = ({ status }: SiteAnswer): boolean => status >= 200 && status < 400;

/**
 * Whether a site turns a visitor away because it is only for some: it asks for a password, or it refuses the address.
 * @param isGuarded whether its rules are known to admit only some visitors. Otherwise status 403 is a fault.
 */
export const isRestricted = ({ status }: SiteAnswer, isGuarded = false): boolean =>
  status === 401 || (isGuarded && status === 403);

/** Describes a site's answer, to follow its domain in a sentence: `answered with status 500: PHP Fatal error …` */
export function describeAnswer({ status, complaint, isBusy }: SiteAnswer): string {
  if (isBusy === true) return "found no free PHP worker (status 503)";
  const outcome = status === 0 ? "did not answer in time" : `answered with status ${status}`;
  return complaint === null ? outcome : `${outcome}: ${maskLogText(complaint)}`;
}

/**
 * Milliseconds for which a page is retried. New code is not in PHP's opcode cache yet, so its first pages may take
 * longer than a visitor would wait.
 */
export const retryPeriodMs = 90_000;

export const shouldRetry = ({ status }: SiteAnswer): boolean => status === 0 || status > 500;

type PageRequest = Parameters<typeof siteAnswer>[0];

/** Request for the check page of a site through the load balancer, as a visitor would send it. */
export const fromOutside = (
  { floating }: Cluster,
  site: Pick<HostedSite, "domains" | "mainDomain" | "check">,
): PageRequest => ({
  domain: findOwnDomain(site),
  path: site.check,
  at: { address: floating.lb.address },
});

/**
 * Requests a page from a node, and retries for a while after a timeout or a status above 500. Returns the last answer.
 */
export async function requestPage(
  context: PlanContext,
  cluster: Cluster,
  from: Node,
  request: PageRequest,
): Promise<SiteAnswer> {
  const { clock } = context.services;
  const deadline = clock.monotonic() + retryPeriodMs;
  for (;;) {
    const answer = await readFact(context, cluster, from, siteAnswer(request), 60_000);
    if (!shouldRetry(answer) || clock.monotonic() > deadline) return answer;

    context.report(`It ${describeAnswer(answer)}. Retrying.`);
    await clock.sleep(2000, context.signal);
  }
}

/**
 * Requests a site's check page from outside, as a visitor would. Returns `null` if the request could not be made, or if
 * the site kept refusing it because of overload.
 */
export function visitSite(
  run: Run,
  cluster: Cluster,
  site: Pick<HostedSite, "domains" | "mainDomain" | "check">,
): Promise<SiteAnswer | null> {
  const admin = adminOf(cluster);
  const request = fromOutside(cluster, site);
  const step = { ...nodeStep(admin, "visit", `Visit ${request.domain}`), value: SiteAnswer.nullable() };
  return run.step(step, async (context) => {
    const answer = await observeValue(context, () => requestPage(context, cluster, admin, request));
    if (!answer.known) return { sentence: `Unknown: ${answer.why}`, value: null };
    const isInconclusive = answer.value.isBusy === true && (await isOverloaded(context, cluster, request.domain));
    return {
      sentence: `${request.domain} ${describeAnswer(answer.value)}.`,
      value: isInconclusive ? null : answer.value,
    };
  });
}

/**
 * Whether a site refuses requests only because of its traffic. Code that hangs makes a site refuse requests too, but is
 * no overload, and must still be rolled back.
 */
async function isOverloaded(context: PlanContext, cluster: Cluster, domain: string): Promise<boolean> {
  const probes = listMeasuredSites(cluster)
    .filter((site) => site.domain === domain)
    .map(({ name }) => ({ site: name, failure: probeFailures.busy }));
  return (await findOverloaded(context, cluster, listInService(cluster, "lb"), probes)).length > 0;
}
