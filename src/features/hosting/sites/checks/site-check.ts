import type { PlanContext } from "#core/run/playbook.ts";
import type { Services } from "#core/run/services.ts";
import { type LoadState, isConcern, checkLoad, longestGapMs } from "#features/hosting/traffic/checks/load.ts";
import { nodeLoad } from "#cluster/machine/ops/facts/load.ts";
import { checkMail } from "#features/hosting/mail/checks/alerts.ts";
import { type PublicCertificate, assignCertificates } from "#core/cluster/site-certificates.ts";
import { totalTraffic, mergeTraffic } from "#features/hosting/traffic/checks/traffic.ts";
import type { SiteSummary, LoadSummary } from "#core/monitoring/monitoring.ts";
import { type CheckReading, periodicCheck, type CheckStates } from "#cluster/observation/periodic-check.ts";
import { type Fact, type Observed, valueIfKnown } from "#core/cluster/fact.ts";
import { mailQueue } from "#features/hosting/mail/ops/mail.ts";
import { servedReleases } from "../ops/facts/site-releases.ts";
import { addSubject, parseAlertKey } from "#core/monitoring/alert-kinds.ts";
import type { SiteHealth } from "#core/monitoring/site-health.ts";
import { siteTraffic, type Traffic } from "#features/hosting/traffic/ops/facts/site-logs.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { listServedSites, type ServedSite } from "#core/settings/served-site.ts";
import { estimateDemand, type RecentUses } from "#features/hosting/capacity/demand.ts";
import {
  keepCounters,
  measureUses,
  type LoadCounters,
  type MeasuredNode,
  measureMemory,
} from "#features/hosting/capacity/measure.ts";
import { isSaturated } from "#features/hosting/capacity/resources.ts";
import { listCapacitySamples, trafficMinutes } from "#features/hosting/capacity/samples.ts";
import { isInService, nodesWith, type Blueprint, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { isManagedInFile } from "#core/cluster/configured-sites.ts";
import { noPlans, readPlanList, type PlanList } from "#features/hosting/capacity/plan-list.ts";
import { findScalingAdvice, type AdviceInput } from "#features/hosting/capacity/advice.ts";
import { focusOnPresent, readAdviceInput } from "#features/hosting/capacity/advice-input.ts";
import { defaultPeriodMs } from "#features/hosting/capacity/capacity.ts";
import { listTransferSamples } from "#features/hosting/capacity/transfer.ts";
import { findOwnDomain } from "#core/settings/main-domain.ts";

const checkName = "sites";
const trafficWindowMs = trafficMinutes * minuteMs;

/** State that this check stores between rounds; nothing else writes it. */
interface SitesCheckState {
  readonly sites: readonly SiteSummary[];
  readonly load?: LoadState;
  readonly counters?: LoadCounters;
  readonly recent?: RecentUses;
}

/** Inputs of the check that do not come from nodes. */
interface ExternalInputs {
  readonly certificates: ReadonlyMap<string, PublicCertificate>;
  /** Whether an open alert keeps Nonet from acting unattended. */
  readonly hasProblem: boolean;
  readonly turnsVisitorsAway: boolean;
  readonly sitesInFile: readonly string[];
  readonly siteHealth: readonly SiteHealth[];
  readonly plans: PlanList;
  /** Read only when the cluster may soon be overloaded. */
  readonly adviceInput: AdviceInput | null;
}

/** Cautious assumptions for when the inputs cannot be read. */
const unknownInputs: ExternalInputs = {
  certificates: new Map(),
  hasProblem: true,
  turnsVisitorsAway: false,
  sitesInFile: [],
  siteHealth: [],
  plans: noPlans,
  adviceInput: null,
};

/** When the next booked web servers of a cluster leave, which another feature knows. */
type ReadBookedEnd = (services: Services, cluster: string) => Promise<number | null>;

/** Periodic check of the sites' traffic, their outgoing mail and the load of the cluster. */
export const createSitesCheck = (readBookedEnd: ReadBookedEnd) =>
  periodicCheck({
    name: checkName,
    everyMs: minuteMs,
    longestGapMs,
    readExternal: (services, cluster, context) => readExternalInputs({ ...context, services }, cluster, readBookedEnd),
    facts: (cluster, node, now) => Object.values<Fact<unknown>>(listFacts(cluster, node, now)),
    evaluate(readings, { cluster, now, before, external }) {
      const { blueprint } = cluster;
      const { certificates, siteHealth, plans, adviceInput, ...circumstances } =
        valueIfKnown(external) ?? unknownInputs;
      const read = <K extends keyof SiteFacts>(fact: K) => collectValues(cluster, readings, fact);

      const traffic = mergeTrafficBySite(blueprint, read("traffic"));
      const [releases] = read("releases");
      const sites = listServedSites(blueprint).map((site): SiteSummary => ({
        name: site.name,
        ...summarizeTraffic(traffic?.get(site.key) ?? null),
        release: releases?.[site.key] ?? null,
        certificateUntil: findCertificate(blueprint, certificates, site)?.until ?? null,
      }));

      const last = before as SitesCheckState | null;
      const measured = { at: now, nodes: listMeasuredNodes(cluster, readings) };
      const uses = measureUses(blueprint, measured, last?.counters, plans);
      const webs = measured.nodes.filter(({ role }) => role === "web");
      const { demand, recent } = estimateDemand(uses, siteHealth, last?.recent ?? []);
      const saturated = demand.filter(isSaturated);
      const memoryMb = measureMemory(measured);
      const advice = adviceInput && findScalingAdvice(focusOnPresent(adviceInput, saturated, memoryMb));
      const load = checkLoad({ cluster, now, webs, uses, traffic, advice, ...circumstances }, last?.load ?? null);

      const queues = read("mail");
      const mailAlerts = checkMail(blueprint, queues, now);
      const sendsMail = blueprint.mail !== undefined && sites.length > 0;
      const isMailUnknown = sendsMail && queues.length !== nodesWith(cluster, "web").length;

      return {
        results: [{ alerts: [...mailAlerts, ...load.alerts], unknown: isMailUnknown ? ["mail"] : [] }],
        samples: [...listCapacitySamples(blueprint, measured, demand, traffic), ...listTransferSamples(uses)],
        keep: {
          sites,
          load: { ...load.state, saturated, memoryMb },
          counters: keepCounters(measured),
          recent,
        } satisfies SitesCheckState,
      };
    },
  });

async function readExternalInputs(
  context: PlanContext,
  cluster: Cluster,
  readBookedEnd: ReadBookedEnd,
): Promise<ExternalInputs> {
  const { services } = context;
  const { blueprint } = cluster;
  const { vault, monitor, clock, clusters } = services;
  const [certificates, round, configured] = await Promise.all([
    vault.sites.list(blueprint.name),
    monitor.round(blueprint.name),
    clusters.configured(blueprint.name),
  ]);

  const turnsVisitorsAway = (round?.open ?? []).some(({ key }) => parseAlertKey(key).kind === "site overloaded");
  const needsAdvice = turnsVisitorsAway || (round?.load?.tightMinutes ?? 0) > 0;
  const period = { from: clock.now() - defaultPeriodMs, to: clock.now() };
  const adviceInput = needsAdvice
    ? await readAdviceInput(context, cluster, period, await readBookedEnd(services, blueprint.name))
    : null;
  return {
    certificates,
    hasProblem: (round?.open ?? []).map(addSubject).some(isConcern),
    turnsVisitorsAway,
    sitesInFile: blueprint.sites.map(({ name }) => name).filter((site) => isManagedInFile(configured, site)),
    siteHealth: round?.siteHealth ?? [],
    plans: adviceInput?.plans ?? (await readPlanList(services, blueprint.name)),
    adviceInput,
  };
}

/** Facts to read from a node, which depend on its role. */
function listFacts({ blueprint }: Cluster, { role }: Node, now: number) {
  const keys = listServedSites(blueprint).map(({ key }) => key);
  const hasSites = keys.length > 0;
  const isLb = hasSites && role === "lb";
  const isWeb = hasSites && role === "web";
  return {
    ...(isLb && { traffic: siteTraffic(keys, { from: now - trafficWindowMs, to: now }, "sums") }),
    ...(isWeb && { releases: servedReleases }),
    ...(hasSites && role !== "admin" && { load: nodeLoad }),
    ...(isWeb && blueprint.mail !== undefined && { mail: mailQueue }),
  };
}

type SiteFacts = Required<ReturnType<typeof listFacts>>;
type FactValue<K extends keyof SiteFacts> = SiteFacts[K] extends Fact<infer T> ? T : never;

/** Values of one fact, from all nodes that reported it. */
function collectValues<K extends keyof SiteFacts>(
  cluster: Cluster,
  readings: readonly CheckReading[],
  fact: K,
): FactValue<K>[] {
  return readings.flatMap(({ node, observed }) => {
    // A node's observations are in the order of its facts.
    const index = Object.keys(listFacts(cluster, node, 0)).indexOf(fact);
    const observation = observed[index] as Observed<FactValue<K>> | undefined;
    return observation?.known ? [observation.value] : [];
  });
}

/** A drained node is idle, but has no room to offer. */
const listMeasuredNodes = (cluster: Cluster, readings: readonly CheckReading[]): MeasuredNode[] =>
  readings
    .filter(({ node }) => isInService(node))
    .flatMap((reading) => {
      const { name, role } = reading.node;
      return collectValues(cluster, [reading], "load").map((load) => ({ ...load, name, role }));
    });

/** Traffic of each site over all load balancers; `null` if none of them reported. */
function mergeTrafficBySite(blueprint: Blueprint, logs: readonly FactValue<"traffic">[]): Map<string, Traffic> | null {
  if (logs.length === 0) return null;
  const mergeSite = (key: string) => mergeTraffic(logs.flatMap((log) => log[key] ?? []));
  return new Map(listServedSites(blueprint).map(({ key }) => [key, mergeSite(key)]));
}

function summarizeTraffic(traffic: Traffic | null) {
  const { requests, errors } = totalTraffic(traffic?.minutes ?? []);
  return { visitors: traffic?.visitors ?? 0, requests, errors };
}

/** Certificate that serves the domain under which the site is visited. */
function findCertificate(
  blueprint: Blueprint,
  certificates: ExternalInputs["certificates"],
  site: ServedSite,
): PublicCertificate | undefined {
  for (const [name, domains] of assignCertificates(blueprint, certificates)) {
    if (domains.includes(findOwnDomain(site))) return certificates.get(name);
  }
  return undefined;
}

const readStoredState = (states: CheckStates) => states[checkName]?.keep as SitesCheckState | null | undefined;

/** Load of the cluster at the last check. */
export function findLoadSummary(states: CheckStates): LoadSummary | null {
  const load = readStoredState(states)?.load;
  if (load === undefined) return null;
  const { at, tightMinutes, needsServer, quietSince, saturated = [], memoryMb } = load;
  return { at, tightMinutes, needsServer, quietSince, saturated, ...(memoryMb && { memoryMb }) };
}

/** The figures of a cluster's sites at the last check. */
export const findSiteSummaries = (states: CheckStates): readonly SiteSummary[] => readStoredState(states)?.sites ?? [];
