import { createAlert, type Alert } from "#cluster/observation/alert.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import { listServedSites, type ServedSite } from "#core/settings/served-site.ts";
import { formatFactor } from "#features/hosting/capacity/resources.ts";
import { offerCache } from "./cache-advice.ts";
import { hasBottleneck, type LoadReading, type LoadSample } from "./load-sample.ts";
import { describeHeavyClient, findHeavyClient, totalTraffic, type HeavyClient } from "./traffic.ts";
import { suggestAdvice } from "#features/hosting/capacity/advice.ts";

/** Limit for a cluster without `nodes.web.max`. */
const maxWebServers = 20;

/** Resources that were saturated in at least half of the saturated samples. */
interface Bottlenecks {
  readonly database: boolean;
  readonly processors: boolean;
  /** A site whose workers were. */
  readonly site: ServedSite | undefined;
}

interface Advice {
  readonly text: string;
  /** The most helpful first. */
  readonly commands: readonly SuggestedCommand[];
  /** Whether another web server would help at all. */
  readonly needsServer: boolean;
}

/** Alert that names the bottleneck of an overloaded cluster and suggests what helps. */
export function describeOverload(
  reading: LoadReading,
  samples: readonly LoadSample[],
): { readonly alert: Alert; readonly needsServer: boolean } {
  const { blueprint } = reading.cluster;
  const bottlenecks = findBottlenecks(reading, samples);
  const title = describeBottlenecks(bottlenecks);

  const site = bottlenecks.site ?? findBusiestSite(reading);
  const traffic = site && reading.traffic?.get(site.key);
  const heavy = traffic === undefined ? null : findHeavyClient(traffic);

  const { text, commands, needsServer } =
    heavy === null ? adviseOnBottlenecks(reading, bottlenecks, site) : adviseOnHeavyClient(reading, heavy, site);
  // A flood of one client often asks for pages that no cache has.
  const cache = heavy === null ? offerCache(reading, site) : null;
  const [next = null, ...more] = [...commands, ...(cache?.commands ?? [])];
  const effect = reading.turnsVisitorsAway
    ? "Visitors give up, or get status 503 after a minute"
    : "Visitors have to wait, or soon will";
  const alert: Alert = createAlert(
    "load",
    {},
    {
      title,
      text: `${effect}. ${text} /cluster capacity ${blueprint.name} shows the figures.${cache === null ? "" : ` ${cache.text}`}`,
      cause: `${heavy === null ? title : "one client"}, ${blueprint.nodes.web.count} web servers`,
      next,
      more,
    },
  );
  return { alert, needsServer };
}

function findBottlenecks({ cluster }: LoadReading, samples: readonly LoadSample[]): Bottlenecks {
  const threshold = samples.filter(hasBottleneck).length / 2;
  const isFrequent = (test: (sample: LoadSample) => boolean) => samples.filter(test).length >= threshold;
  return {
    database: isFrequent(({ database }) => database),
    processors: isFrequent(({ processors }) => processors),
    site: listServedSites(cluster.blueprint).find(({ key }) => isFrequent(({ workers }) => workers.includes(key))),
  };
}

function describeBottlenecks({ database, processors, site }: Bottlenecks): string {
  if (database) return "the database is busy";
  if (processors || site === undefined) return "the web servers are overloaded";
  return `the workers of ${site.name} are busy`;
}

/** The site whose requests took the most time in total. */
function findBusiestSite({ cluster, traffic }: LoadReading): ServedSite | undefined {
  const estimateTimeMs = ({ key }: ServedSite) => {
    const { requests, medianMs } = totalTraffic(traffic?.get(key)?.minutes ?? []);
    return requests * (medianMs ?? 0);
  };
  return listServedSites(cluster.blueprint).toSorted((a, b) => estimateTimeMs(b) - estimateTimeMs(a))[0];
}

function adviseOnHeavyClient(reading: LoadReading, heavy: HeavyClient, site: ServedSite | undefined): Advice {
  return {
    text: `The cause: ${describeHeavyClient(heavy)}. Another server would not help.`,
    commands: [...suggestThrottle(reading, site), ...suggestLogs(reading, site, "slow")],
    needsServer: false,
  };
}

function adviseOnBottlenecks(reading: LoadReading, bottlenecks: Bottlenecks, site: ServedSite | undefined): Advice {
  const { name, nodes } = reading.cluster.blueprint;
  const advice = reading.advice?.direction === "larger" ? reading.advice : null;
  if (bottlenecks.database) {
    const text =
      "An extra web server would only wait for the database too. " +
      `Fix the slowest queries, or choose a larger plan with /cluster scale ${name} db.`;
    const plan = advice?.role === "db" ? [suggestAdvice(advice)] : [];
    return { text, commands: [...plan, ...suggestLogs(reading, site, "database")], needsServer: false };
  }

  const isAtMaximum = nodes.web.count >= (nodes.web.max ?? maxWebServers);
  // Without the balancers' logs, a flood cannot be ruled out.
  const needsServer = reading.traffic !== null && !isAtMaximum;
  const logs = suggestLogs(reading, site, "slow");
  if (advice !== null && (needsServer || advice.kind === "workers")) {
    const text = `With ${advice.size}, there is capacity for ${formatFactor(advice.factor)} the peak load.`;
    return { text, commands: [suggestAdvice(advice), ...logs], needsServer };
  }
  const limit = isAtMaximum ? " The cluster already has as many web servers as “nodes.web.max” allows." : "";
  return { text: `Making the pages faster would help.${limit}`, commands: logs, needsServer };
}

function suggestThrottle({ cluster }: LoadReading, site: ServedSite | undefined): SuggestedCommand[] {
  if (site === undefined) return [];
  return [{ command: `/site throttle ${cluster.blueprint.name} ${site.name}`, label: "Slow it down" }];
}

function suggestLogs(
  { cluster }: LoadReading,
  site: ServedSite | undefined,
  kind: "slow" | "database",
): SuggestedCommand[] {
  if (site === undefined) return [];

  const label = kind === "slow" ? "What is slow?" : "Show the slow queries";
  return [{ command: `/site logs ${cluster.blueprint.name} ${site.name} ${kind}`, label }];
}
