import type { CheckResult } from "#cluster/observation/alert.ts";
import { mergeResults } from "#cluster/observation/alert.ts";
import type { ClusterObservation } from "#cluster/observation/observation.ts";
import type { PeriodicCheck } from "#cluster/observation/periodic-check.ts";
import type { Observed } from "#core/cluster/fact.ts";
import type { SiteHealth } from "#core/monitoring/site-health.ts";
import type { BegunRound } from "./begin-round.ts";
import { findOutdatedCheck, listRechecks, nextDueCheck } from "./evaluate-checks.ts";
import type { CheckRoundContext } from "./monitor-state.ts";
import { nodesToSkip } from "./node-timeouts.ts";
import { queryNodes, queryOtherSources, type NodeAnswer } from "./query-nodes.ts";
import { widenSilence } from "./widen-silence.ts";

export interface ObservedRound extends BegunRound {
  readonly observation: ClusterObservation;
  readonly visitors: { readonly health: readonly SiteHealth[]; readonly result: CheckResult };
  readonly replies: readonly NodeAnswer[];
  /** The periodic check of this round, and what it has read outside of the nodes. */
  readonly due: PeriodicCheck | undefined;
  readonly external: Observed<unknown>;
  /** Names of the nodes that did not answer. */
  readonly silent: readonly string[];
  /** One of them answered in the last round. */
  readonly hasNewSilence: boolean;
}

/** Asks the nodes, the sites and Linode, and with them what the periodic check needs that is due. */
export async function observe(context: CheckRoundContext, round: BegunRound): Promise<ObservedRound> {
  const { provider, signal } = context;
  const { cluster, before, began } = round;
  const suspected = [...new Set([...before.silent, ...context.stopped])];
  const wasUnsure = before.isUnsure || suspected.length > before.silent.length;
  const skipped = nodesToSkip(cluster, { ...before, silent: suspected, isUnsure: wasUnsure }, began);
  // A periodic check queries all of its nodes or none, and does not delay the confirmation of a failure.
  const resting = cluster.nodes.filter(({ name }) => skipped.has(name));
  const possible = context.schedules.filter(({ facts, loadFacts }) =>
    resting.every((node) => !wasUnsure && loadFacts === undefined && facts(cluster, node, began).length === 0),
  );
  const due =
    listRechecks(possible, before, round.changes)[0] ??
    (await findOutdatedCheck(context.services, cluster, possible, before.schedules)) ??
    nextDueCheck(possible, before.schedules, began);
  const surveying = context.features.find((feature) => feature.createSiteSurvey !== undefined);
  const survey = await surveying?.createSiteSurvey?.(context, cluster, before.siteHealth);
  const [earlyReply, external, answers, spotted] = await Promise.all([
    provider.ask(cluster, signal, suspected.length > 0),
    queryOtherSources(context, cluster, due),
    queryNodes(context, cluster, { resting: skipped, suspected, due, before, survey: wasUnsure ? undefined : survey }),
    wasUnsure ? survey?.spotCheck(suspected) : undefined,
  ]);
  const hasNewSilence = answers.some(
    ({ observation: { node, failure } }) => failure !== null && !before.silent.includes(node.name),
  );
  const replies = hasNewSilence ? await widenSilence(context, cluster, answers) : answers;
  const observations = replies.map(({ observation }) => observation);
  const silent = observations.flatMap(({ node, failure }) => (failure === null ? [] : [node.name]));
  // The confirmation of a failure does not wait for pages that hang.
  const isHurried = hasNewSilence || wasUnsure;
  const [latest, sites = []] = await Promise.all([
    hasNewSilence ? provider.ask(cluster, signal, true) : earlyReply,
    isHurried ? (spotted ?? survey?.spotCheck(silent)) : survey?.conclude(observations),
  ]);
  const observation: ClusterObservation = { cluster, observations, provider: latest, sites };
  const visitors = {
    health: isHurried ? before.siteHealth : sites,
    result: (await survey?.findAlerts(isHurried ? null : sites)) ?? mergeResults(),
  };
  return { ...round, observation, visitors, replies, external, due, silent, hasNewSilence };
}
