import { z } from "zod";
import { queryFact, queryRole, type NodeContext } from "#cluster/observation/query-node.ts";
import { nodesWith, type Cluster } from "#core/cluster/cluster.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import { nameSites } from "#core/monitoring/site-health.ts";
import { findBuiltCluster } from "#core/run/built-cluster.ts";
import type { RunGuard } from "#core/run/run-guard.ts";
import type { Services } from "#core/run/services.ts";
import { OpsError } from "#core/util/errors.ts";
import { activeFlags, findClosedSites, findPauses } from "../traffic/ops/flag-files.ts";
import { askPublicAddress, briefSeconds, listWitnesses, type NodeProbe } from "./checks/ask-sites.ts";
import { findOverloaded } from "./checks/find-overloaded.ts";
import { checkTimeoutSeconds, listMeasuredSites, withAppliedSites, type MeasuredSite } from "./measured-sites.ts";
import { latestChecks } from "./ops/facts/recorded-spans.ts";
import { parallelProbes } from "./ops/facts/site-probes.ts";

/** The sites that a run must keep up. There is one record for each scope, which only one run has at a time. */
const ProtectedSites = z.object({ runId: z.string(), sites: z.array(z.string()) });
const nameRecord = ({ turns }: Services): string => ["protected sites", ...(turns?.sites ?? [])].join(" ");

/** A balancer avoids a web server for 5 s after it has failed, and PHP needs a moment to reach a role that has moved. */
const settlingMs = 15_000;
const retryMs = 500;

/** No run succeeds while a site that answered before it no longer does, unless it pauses or removes it, or its plan warns. */
export const servedSitesGuard: RunGuard = {
  async begin(context, name, runId, plan) {
    const { services } = context;
    if ((await readProtected(context, name))?.runId === runId) return;
    const cluster = await findBuiltCluster(services, name);
    const answering =
      cluster === undefined ? [] : await listAnswering(context, await withAppliedSites(services, cluster));
    const sites = answering.filter((site) => plan?.disruptedSites?.includes(site) !== true);
    await services.snapshots.keep(name, nameRecord(services), { runId, sites });
  },
  async verify(context, name) {
    const cluster = await findBuiltCluster(context.services, name);
    if (cluster !== undefined) await watchVisitors(context, cluster, settlingMs);
  },
};

/**
 * Requests the sites that answered when the current run began, and returns as soon as all of them do, or are only overloaded.
 * @throws OpsError `visitors_fail` when one has failed at least twice, and for `patienceMs`
 */
export async function watchVisitors(context: NodeContext, configured: Cluster, patienceMs = 3000): Promise<void> {
  const { clock, isSimulated } = context.services;
  const cluster = await withAppliedSites(context.services, configured);
  const names = (await readProtected(context, cluster.blueprint.name))?.sites ?? [];
  const deadline = clock.monotonic() + patienceMs;
  let pending = listMeasuredSites(cluster).filter(({ name }) => names.includes(name));
  let failedBefore: readonly NodeProbe[] = [];
  while (pending.length > 0) {
    const probes = await askPublicAddress(context, cluster, listWitnesses(cluster), pending, checkTimeoutSeconds);
    // No node can ask, which says nothing about visitors.
    if (probes.length === 0) return;
    const overloaded = await findOverloaded(context, cluster, listWitnesses(cluster), probes);
    const failed = await dropPaused(
      context,
      cluster,
      pending,
      probes.filter(({ site, failure }) => failure !== null && !overloaded.includes(site)),
    );
    const lasting = failed.filter(({ site }) => includesSite(failedBefore, site));
    // Nothing settles on simulated nodes.
    if (lasting.length > 0 && (isSimulated || clock.monotonic() >= deadline)) throw visitorsFailError(cluster, lasting);
    pending = pending.filter(({ name }) => includesSite(failed, name) || !includesSite(probes, name));
    failedBefore = failed;
    if (lasting.length > 0) await clock.sleep(retryMs, context.signal);
  }
}

const includesSite = (probes: readonly NodeProbe[], name: string): boolean => probes.some(({ site }) => site === name);

const readProtected = async ({ services }: NodeContext, cluster: string) =>
  ProtectedSites.safeParse((await services.snapshots.last(cluster, nameRecord(services)))?.facts).data;

/** A repair must not wait for pages that hang, so the admin node's records stand in for all but a few quick ones. */
async function listAnswering(context: NodeContext, cluster: Cluster): Promise<string[]> {
  const own = context.services.turns?.sites;
  // What happens to other sites meanwhile may be the doing of their own runs.
  const sites = listMeasuredSites(cluster).filter(({ name }) => own?.includes(name) ?? true);
  const silent = (await context.services.monitor.round(cluster.blueprint.name))?.silent ?? [];
  const witnesses = listWitnesses(cluster).filter(({ name }) => !silent.includes(name));
  const admin = nodesWith(cluster, "admin").find((node) => witnesses.includes(node));
  const [probes, checks] = await Promise.all([
    askPublicAddress(
      context,
      cluster,
      witnesses,
      admin === undefined ? sites : sites.slice(0, parallelProbes),
      briefSeconds,
    ),
    admin === undefined ? undefined : queryFact(context, cluster, admin, latestChecks),
  ]);
  const recorded = (valueIfKnown(checks) ?? [])
    .filter(({ site }) => own?.includes(site) ?? true)
    .filter(({ site, state }) => state !== "paused" && !includesSite(probes, site))
    .map(({ site, state, detail }) => ({ site, failure: state === "up" ? null : detail }));
  const results = [...probes, ...recorded];
  const overloaded = await findOverloaded(context, cluster, witnesses, results);
  return [...results.filter(({ failure }) => failure === null).map(({ site }) => site), ...overloaded];
}

/** The requests of nodes reach a paused or closed site, which may be broken without harm to visitors. */
async function dropPaused(
  context: NodeContext,
  cluster: Cluster,
  sites: readonly MeasuredSite[],
  failed: readonly NodeProbe[],
): Promise<NodeProbe[]> {
  if (failed.length === 0) return [];
  const balancers = await queryRole(context, cluster, "lb", { flags: activeFlags });
  const all = balancers.map(({ flags }) => valueIfKnown(flags) ?? {});
  const gated = new Set([...findPauses(cluster.blueprint, all).keys(), ...findClosedSites(cluster.blueprint, all)]);
  return failed.filter(({ site }) => !sites.some(({ name, key }) => name === site && gated.has(key)));
}

function visitorsFailError({ blueprint }: Cluster, failed: readonly NodeProbe[]): OpsError {
  const failures = [...new Set(failed.map(({ failure }) => failure))].join(", ");
  return new OpsError({
    code: "visitors_fail",
    message: `Before this run, ${nameSites(failed)} answered at the public address. Now requests fail: ${failures}.`,
    hint: `/cluster status ${blueprint.name} shows what is wrong and how to fix it.`,
  });
}
