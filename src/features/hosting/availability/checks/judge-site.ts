import type { SiteHealth, SiteState } from "../../../../core/monitoring/site-health.ts";
import { sumOf } from "../../traffic/aggregate.ts";
import { probeFailures, type SiteProbe } from "../ops/facts/site-probes.ts";
import type { AnswerTally, VisitorErrors } from "../ops/facts/visitor-errors.ts";

/** All that is known of a site at one moment. */
export interface SiteEvidence extends Pick<SiteHealth, "site" | "probe"> {
  readonly isPaused: boolean;
  /** Its check fails, and has never passed. */
  readonly isNew: boolean;
  /** Whether anything else answers at the public address. */
  readonly isClusterServing: boolean;
  /** What each web server in service answers to itself. */
  readonly servers: readonly (SiteProbe & { readonly node: string })[];
  /** Of the balancer that has the public address. */
  readonly visitors: VisitorErrors | undefined;
}

/** The one rule that says whether a site is up. */
export function judgeSite(evidence: SiteEvidence): SiteHealth {
  const { site, probe, isPaused, visitors } = evidence;
  if (isPaused || isEmpty(evidence))
    return { site, state: isPaused ? "paused" : "empty", probe, errors: null, servers: [] };

  const found = {
    probe,
    errors: visitors === undefined ? null : findErrors(visitors),
    servers: findFailingServers(evidence),
  };
  return { site, state: chooseState(found), ...found };
}

function chooseState({ probe, errors, servers }: Omit<SiteHealth, "site" | "state">): SiteState {
  const noticed = servers.filter(({ failure }) => !hiddenFailures.has(failure));
  if (probe?.failure != null) return noticed.some(({ failure }) => failure === probe.failure) ? "errors" : "down";
  if (errors !== null || noticed.length > 0) return "errors";
  return probe === null ? "unknown" : "up";
}

/** After these a balancer asks the next web server at once. */
const hiddenFailures = new Set([probeFailures.refused, "status 502"]);

/** An empty folder answers 403 or 404. A missing one answers 502, as does a cluster without web servers. */
function isEmpty({ probe, isNew, isClusterServing }: SiteEvidence): boolean {
  const failure = probe?.failure;
  if (!isNew || failure == null) return false;
  return failure === "status 502"
    ? isClusterServing
    : failure.startsWith("status 4") || failure === probeFailures.unknownDomain;
}

/** A server that misses the time limit is to blame only if another one is this quick; otherwise the page is slow. */
const quickSeconds = 0.5;

function findFailingServers({ servers }: SiteEvidence): SiteHealth["servers"] {
  const good = servers.filter(({ failure }) => failure === null);
  return servers.flatMap(({ node, failure }) =>
    failure !== null && good.some(({ seconds }) => failure !== probeFailures.late || seconds < quickSeconds)
      ? [{ node, failure }]
      : [],
  );
}

/** Errors in a minute, and their share of the requests, from which a site or a single page counts as failing. */
const limits = { site: { errors: 10, share: 0.05 }, page: { errors: 20, share: 0.5 } };
/** Errors have ended when this many were due at their rate and none came. By chance, that happens once in 3,000 times. */
const missedErrors = 8;

function findErrors({ all, page }: VisitorErrors): SiteHealth["errors"] {
  const isFailing = keepsFailing(all, limits.site) || keepsFailing(page, limits.page);
  return isFailing ? { share: computeShare(all), path: page.path, status: page.status } : null;
}

/** A burst, as during a failover, does not reach all slices. */
const keepsFailing = (tally: AnswerTally, limit: typeof limits.site): boolean =>
  sumOf(tally.slices, ({ errors }) => errors) >= limit.errors &&
  tally.slices.every(({ errors, requests }) => errors > 0 && errors >= requests * limit.share) &&
  tally.goodSince * computeShare(tally) < missedErrors;

const computeShare = ({ slices }: AnswerTally): number =>
  sumOf(slices, ({ errors }) => errors) / sumOf(slices, ({ requests }) => requests);

/** Whether errors have just begun that are worth a look at each web server. */
export function hasFreshErrors({ visitors }: SiteEvidence): boolean {
  const [newest] = visitors?.all.slices ?? [];
  return newest !== undefined && newest.errors >= Math.max(2, newest.requests * limits.site.share);
}
