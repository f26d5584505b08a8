import type { Node } from "../core/cluster/cluster.ts";
import type { Span } from "../core/monitoring/availability.ts";
import { availabilityUnit } from "../features/hosting/availability/desired/availability.ts";
import { chooseCheckInterval, listMeasuredSites } from "../features/hosting/availability/measured-sites.ts";
import type { RecordedSpans } from "../features/hosting/availability/ops/facts/recorded-spans.ts";
import { flagNames } from "../features/hosting/traffic/ops/flag-files.ts";
import { listServedSites } from "../core/settings/served-site.ts";
import { activeNodeOf, isRunning, setState, statesOf, type SimulatedCluster } from "./cluster-state.ts";
import { historyOf } from "./history.ts";
import { releaseAnswer } from "./sites.ts";

type CheckResult = Pick<Span, "state" | "detail">;

/**
 * What a simulated admin node has measured. Nothing runs on it, so it checks the sites whenever it is read, and each
 * result holds until the next read.
 * @param requestStatus requests a URL from the admin node
 */
export function measureSites(
  simulated: SimulatedCluster,
  admin: Node,
  requestStatus: (url: string) => number,
): RecordedSpans {
  if (!isRunning(simulated, admin.name, availabilityUnit)) {
    return { isInstalled: false, spans: [], position: null, hasMore: false };
  }

  const now = Date.now();
  const sites = listMeasuredSites(simulated.cluster);
  const intervalMs = chooseCheckInterval(sites.length);
  const stored = statesOf(simulated, admin.name, "open spans")[0]?.["spans"] as readonly Span[] | undefined;
  const extended = (stored ?? []).map((span) => ({ ...span, to: now }));
  const firstCheck = stored === undefined ? (historyOf(simulated)?.since ?? now - intervalMs) : now;
  const check = createChecker(simulated, requestStatus, now);

  const open = sites.map(({ name: site, domain }): Span => {
    const result = check(domain);
    const last = extended.find((span) => span.site === site);
    if (last?.state === result.state && last.detail === result.detail) return last;
    return { id: crypto.randomUUID(), site, from: firstCheck, to: now, ...result, intervalMs };
  });
  setState(simulated, admin.name, "open spans", "all", { spans: open });
  return { isInstalled: true, spans: [...new Set([...extended, ...open])], position: null, hasMore: false };
}

function createChecker(simulated: SimulatedCluster, requestStatus: (url: string) => number, now: number) {
  const { blueprint, floating } = simulated.cluster;
  const clusterStatus = requestStatus(`https://${floating.lb.address}/`);
  const flags = statesOf(simulated, activeNodeOf(simulated, "lb") ?? "", "gate");
  const activeFlags = new Set(flags.filter(({ until }) => Number(until) * 1000 > now).map(({ name }) => name));
  const paused = listServedSites(blueprint).filter(({ key }) => activeFlags.has(flagNames.pause(key)));
  const hasReleases = new Set(blueprint.sites.flatMap(({ source, domains }) => (source === undefined ? [] : domains)));

  return (domain: string): CheckResult => {
    if (clusterStatus === 0) return { state: "down", detail: "no connection" };
    if (paused.some(({ domains }) => domains.includes(domain))) return { state: "paused", detail: "" };

    const request = { domain, path: "/", at: { address: floating.lb.address } };
    const { status } = hasReleases.has(domain)
      ? releaseAnswer(simulated, request, () => clusterStatus)
      : { status: clusterStatus };
    return status < 400 ? { state: "up", detail: "" } : { state: "down", detail: `status ${status}` };
  };
}
