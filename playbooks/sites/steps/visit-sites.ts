import { createFinding, type Finding } from "#cluster/observation/finding.ts";
import { observeValue, queryFact, queryNode } from "#cluster/observation/query-node.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import { notObserved, valueIfKnown, type Observed } from "#core/cluster/fact.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { pluralize } from "#core/util/format.ts";
import { listMeasuredSites } from "#features/hosting/availability/measured-sites.ts";
import { latestChecks, type LatestCheck } from "#features/hosting/availability/ops/facts/recorded-spans.ts";
import { siteAnswer, type SiteAnswer } from "#features/hosting/sites/ops/facts/site-answer.ts";
import { releasesOfSites, type SiteReleases } from "#features/hosting/sites/ops/facts/site-releases.ts";
import { adminOf } from "#playbooks/steps/load-cluster.ts";
import { askWebServer } from "#playbooks/steps/web/ask-web-server.ts";
import { fromOutside, retryPeriodMs, shouldRetry } from "#playbooks/steps/web/visit-site.ts";
import { findCommit } from "./site-releases.ts";

/** Pages that a status requests. With hundreds at once, it would overload the cluster that it describes. */
export const maxVisitedSites = 20;
/** Fewer on machines that have just been filled, whose caches are empty. */
const coldSitesPerTrip = 10;
/** Each has a few small files on the storage, so that one read takes a second or two. */
const releaseSitesPerTrip = 250;
/** A page has 25 s. */
const visitTimeouts = { factSeconds: 30, deadlineMs: 40_000 };

/** Site to visit. */
export interface VisitTarget {
  readonly name: string;
  /** Key of its certificates and backups. */
  readonly key: string;
  readonly domain: string;
  readonly path: string;
  /** The domains that redirect to `domain`. */
  readonly redirected?: readonly string[];
  /** Whether its files are served from the storage, so that it has no releases. */
  readonly isOnStorage: boolean;
  readonly isClosed: boolean;
}

export interface Visit extends VisitTarget {
  readonly findings: readonly Finding[];
  readonly release: string;
  readonly commit: string;
  /** HTTP status, `unknown`, or what the admin node's last check has found. */
  readonly status: string;
  readonly isBusy: boolean;
  readonly otherReleases: SiteReleases["kept"];
}

type Answer = Pick<Visit, "findings" | "status" | "isBusy">;

/** What sites answer, and their releases. A read that fails makes only its own values unknown. */
export async function visitSites(
  context: PlanContext,
  cluster: Cluster,
  targets: readonly VisitTarget[],
): Promise<Visit[]> {
  const [findAnswer, releases] = await Promise.all([
    readAnswers(context, cluster, targets),
    readAllReleases(context, cluster, targets),
  ]);
  return targets.map((target) => describeVisit(target, findAnswer(target), releases.get(target.key)));
}

/** Of many sites, those are requested whose last check has not passed. That check stands in for the others. */
async function readAnswers(context: PlanContext, cluster: Cluster, targets: readonly VisitTarget[]) {
  const checks = targets.length > maxVisitedSites ? await readLastChecks(context, cluster) : undefined;
  const rank = ({ key }: VisitTarget) => ["down", undefined, "up", "paused"].indexOf(checks?.get(key)?.state);
  const visited = targets.toSorted((a, b) => rank(a) - rank(b)).slice(0, maxVisitedSites);
  const pages = visited.map(({ domain, path }) => ({ domains: [domain], check: path }));
  const observed = await requestTogether(context, cluster, pages);
  return (target: VisitTarget): Answer => {
    const answer = observed[visited.indexOf(target)];
    if (answer === undefined) return describeCheck(target, checks?.get(target.key));
    const status = answer.known ? String(answer.value.status) : "unknown";
    return { findings: judgeAnswer(target, answer), status, isBusy: valueIfKnown(answer)?.isBusy === true };
  };
}

type CheckPage = Pick<HostedSite, "domains" | "mainDomain" | "check">;

/** Requests pages from outside, side by side and in one round trip. */
async function requestTogether(context: PlanContext, cluster: Cluster, pages: readonly CheckPage[]) {
  const facts = pages.map((page) => siteAnswer(fromOutside(cluster, page)));
  return (await queryNode(context, cluster, adminOf(cluster), facts, visitTimeouts)).observed;
}

/**
 * Requests the check page of each site, a few at a time, and returns the last answer of each that is known. Those that may only be
 * starting are retried afterwards, in one period for all, so that many failed sites do not each add their own wait.
 */
export async function requestAllPages<Site extends CheckPage>(
  context: PlanContext,
  cluster: Cluster,
  sites: readonly Site[],
): Promise<ReadonlyMap<Site, SiteAnswer>> {
  const { clock } = context.services;
  const answers = new Map<Site, SiteAnswer>();
  const request = async (due: readonly Site[], deadline: number) => {
    for (let from = 0; from < due.length && clock.monotonic() <= deadline; from += coldSitesPerTrip) {
      const group = due.slice(from, from + coldSitesPerTrip);
      const observed = await requestTogether(context, cluster, group);
      for (const [at, site] of group.entries()) {
        const answer = observed[at];
        if (answer?.known === true) answers.set(site, answer.value);
        else context.report(`Unknown: ${answer?.why}`);
      }
    }
  };

  await request(sites, Infinity);
  const deadline = clock.monotonic() + retryPeriodMs;
  for (;;) {
    const due = [...answers].filter(([, answer]) => shouldRetry(answer)).map(([site]) => site);
    if (due.length === 0 || clock.monotonic() > deadline) return answers;
    context.report(`Retrying ${pluralize(due.length, "site")}.`);
    await clock.sleep(2000, context.signal);
    await request(due, deadline);
  }
}

/** By the key of the site. */
async function readLastChecks(context: PlanContext, cluster: Cluster): Promise<Map<string, LatestCheck | undefined>> {
  const checks = valueIfKnown(await queryFact(context, cluster, adminOf(cluster), latestChecks)) ?? [];
  const byName = new Map(checks.map((check) => [check.site, check]));
  return new Map(listMeasuredSites(cluster).map(({ key, name }) => [key, byName.get(name)]));
}

async function readAllReleases(context: PlanContext, cluster: Cluster, targets: readonly VisitTarget[]) {
  const keys = targets.filter(({ isOnStorage }) => !isOnStorage).map(({ key }) => key);
  const groups = Map.groupBy(keys, (_, at) => Math.floor(at / releaseSitesPerTrip));
  const releases = new Map<string, Observed<SiteReleases>>();
  await Promise.all(
    groups.values().map(async (sites) => {
      const reply = await observeValue(context, () => askWebServer(context, cluster, releasesOfSites(sites)));
      for (const [at, site] of sites.entries()) {
        const value = valueIfKnown(reply)?.value[at];
        releases.set(
          site,
          value === undefined ? notObserved(reply.known ? "no answer" : reply.why) : { known: true, value },
        );
      }
    }),
  );
  return releases;
}

function judgeAnswer(
  { name, domain, path, redirected = [], isOnStorage }: VisitTarget,
  answer: Observed<SiteAnswer>,
): Finding[] {
  if (!answer.known) return [createFinding("unknown", `${domain}: ${answer.why}`)];

  const { status, isBusy, location = "" } = answer.value;
  const next = URL.parse(location);
  if (next !== null && redirected.includes(next.hostname) && next.pathname + next.search === path)
    return [createFinding("degraded", `${domain} is in a redirect loop: the site sends visitors to ${next.hostname}`)];
  if (isBusy === true) return [createFinding("degraded", `${domain} turns visitors away: no PHP worker is free`)];
  if (status === 0) return [createFinding("degraded", `${domain} does not answer`)];
  if (isOnStorage && status === 403) return [createFinding("note", `${name} has no page yet`)];
  if (status >= 500) return [createFinding("degraded", `${domain} answers with status ${status}`)];
  return [];
}

function describeCheck(target: VisitTarget, check: LatestCheck | undefined): Answer {
  const { domain } = target;
  if (check === undefined)
    return { findings: [createFinding("unknown", `${domain} has no recent check`)], status: "unknown", isBusy: false };
  if (check.state !== "down") return { findings: [], status: check.state, isBusy: false };

  const [, status] = /^status (\d+)$/.exec(check.detail) ?? [];
  const findings =
    status === undefined
      ? [createFinding("degraded", `${domain} failed its last check: ${check.detail}`)]
      : judgeAnswer(target, { known: true, value: { status: Number(status), complaint: null } });
  return { findings, status: status ?? "down", isBusy: false };
}

function describeVisit(target: VisitTarget, answer: Answer, observed: Observed<SiteReleases> | undefined): Visit {
  const { name, isOnStorage, isClosed } = target;
  const releases = valueIfKnown(observed);
  // No visitor suffers from what a closed site answers.
  const ofAnswer = answer.findings.map((one) => (isClosed ? createFinding("note", one.message) : one));
  const findings = releases?.current === null ? [createFinding("note", `${name} was never deployed`)] : ofAnswer;
  if (observed?.known === false) findings.push(createFinding("unknown", `releases of ${name}: ${observed.why}`));

  return {
    ...target,
    ...answer,
    findings,
    release: isOnStorage ? "files on the storage" : (releases?.current ?? "none"),
    commit: (releases && findCommit(releases, releases.current)) ?? "",
    otherReleases: releases?.kept.filter((release) => release.name !== releases.current) ?? [],
  };
}
