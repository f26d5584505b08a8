import { ownSite } from "#core/run/site-scope.ts";
import { sha256 } from "#core/util/hash.ts";
import { loadCluster } from "../steps/load-cluster.ts";
import { activeFlags, flagNames, flagFile } from "#features/hosting/traffic/ops/flag-files.ts";
import { type DesiredItem, desiredItem } from "#core/cluster/operation.ts";
import { OpsError } from "#core/util/errors.ts";
import { findServedSite } from "#core/settings/served-site.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { compose } from "#core/util/text.ts";
import { asDateTime } from "#core/util/spans.ts";
import { collectFromRole } from "./steps/traffic/collect-from-role.ts";
import { readTraffic } from "./steps/traffic/read-traffic.ts";
import { findHeavyClient, describeHeavyClient } from "#features/hosting/traffic/checks/traffic.ts";
import type { Traffic } from "#features/hosting/traffic/ops/facts/site-logs.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import { type HelpfulResult, type PlanContext, type Run, playbook } from "#core/run/playbook.ts";
import { FlagDuration, planFlagChanges, setFlags, chooseExpiry } from "./steps/traffic/set-flags.ts";
import { SiteName } from "#core/settings/hosted-site.ts";
import { ClusterName } from "#core/cluster/blueprint.ts";
import { z } from "zod";

const input = z.object({
  cluster: ClusterName,
  site: SiteName,
  duration: z
    .union([z.literal("off"), FlagDuration])
    .default("6h")
    .describe("how long, such as 30m or 1d; off ends all throttling")
    .meta({ examples: ["6h"] }),
  client: z
    .string()
    .regex(/^[0-9a-f]{8}$/, "a client is a code like 3fa94c1e; leave it out, and the plan finds it")
    .optional()
    .describe("code of the client; the plan fills it in")
    .meta({ examples: ["3fa94c1e"] }),
});

/** Limits the address or crawler that floods a site to ten requests a minute, on all sites of the cluster. */
export const siteThrottle = playbook({
  name: "site throttle",
  summary: "Slow down the address or crawler that makes most requests to a site",
  access: "operator",
  input,
  risk: "reversible",
  scope: ownSite({ isBrief: true, needs: "throttles" }),
  needsBuild: () => false,
  impact: "Only that client is affected.",
  async plan(context, { cluster: name, site, duration, client }) {
    const cluster = await loadCluster(context.services, name);
    const changes = planFlagChanges(cluster, site, { field: "throttle", have: null, want: duration });
    if (duration === "off") return { summary: `Ends all throttling on ${name}.`, changes };

    const heavy = findHeavyClient(await readRecentTraffic(context, cluster, site));
    if (heavy === null) throw noHeavyClientError(cluster, site);
    const code = encodeClient(heavy.client);
    if (client !== undefined && client !== code) throw clientGoneError(cluster, site);

    const summary =
      `For ${site}, ${describeHeavyClient(heavy)}. ` +
      `For ${duration}, that client is limited to ten requests a minute; its other requests get status 429.`;
    return { summary, changes, input: { cluster: name, site, duration, client: code } };
  },
  async run(run, { cluster: name, site, duration, client }) {
    const cluster = await loadCluster(run.services, name);
    if (duration === "off") return endThrottles(run, cluster);
    if (client === undefined) throw unsettledClientError();
    return throttleClient(run, cluster, { site, duration, code: client });
  },
});

/** Stands for a client in the plan, so that no full address is stored or shown. */
const encodeClient = (client: string): string => sha256(client).slice(0, 8);

interface Throttle {
  readonly site: string;
  readonly duration: string;
  /** Code of the client that was approved. */
  readonly code: string;
}

async function throttleClient(run: Run, cluster: Cluster, { site, duration, code }: Throttle): Promise<HelpfulResult> {
  const until = await chooseExpiry(run, duration);
  const warning = await setFlags(run, cluster, "Slow it down", async (context) => {
    const { clients } = await readRecentTraffic(context, cluster, site);
    const client = Object.keys(clients).find((candidate) => encodeClient(candidate) === code);
    if (client === undefined) throw clientGoneError(cluster, site);
    return [desiredItem(flagFile, { name: flagNames.throttle(client), content: "", until })];
  });

  return {
    ok: true,
    verdict: compose`The client is throttled until ${asDateTime(until * 1000)}`,
    next: [{ command: `/site throttle ${cluster.blueprint.name} ${site} off`, label: "End it", isOptional: true }],
    ...(warning !== "" && { text: warning }),
  };
}

async function endThrottles(run: Run, cluster: Cluster): Promise<HelpfulResult> {
  const warning = await setFlags(run, cluster, "End the throttles", (context) => listRemovals(context, cluster));
  const verdict = `No client is throttled on ${cluster.blueprint.name}`;
  return { ok: true, verdict, ...(warning !== "" && { text: warning }) };
}

/** Items that remove every throttle that either balancer has. */
async function listRemovals(context: PlanContext, cluster: Cluster): Promise<DesiredItem[]> {
  const { values } = await collectFromRole(context, cluster, "lb", activeFlags);
  const throttlePrefix = flagNames.throttle("");
  const names = new Set(values.flatMap(Object.keys).filter((name) => name.startsWith(throttlePrefix)));
  return [...names].map((name) => desiredItem(flagFile, { name, content: "", until: 0 }));
}

async function readRecentTraffic(context: PlanContext, cluster: Cluster, name: string): Promise<Traffic> {
  const site = findServedSite(cluster.blueprint, name);
  const now = context.services.clock.now();
  const { traffic } = await readTraffic(context, cluster, site, { from: now - 10 * minuteMs, to: now }, "sums");
  return traffic;
}

const noHeavyClientError = ({ blueprint }: Cluster, site: string): OpsError =>
  new OpsError({
    code: "no_heavy_client",
    message: `No address and no crawler has made a third of the requests to ${site} in the last ten minutes.`,
    hint: `/site logs ${blueprint.name} ${site} slow shows which pages are slow.`,
  });

const clientGoneError = ({ blueprint }: Cluster, site: string): OpsError =>
  new OpsError({
    code: "no_heavy_client",
    message: `The client named in the plan no longer makes most requests to ${site}.`,
    state: "No other client was throttled.",
    hint: `Run /site throttle ${blueprint.name} ${site} again to find the client that now makes the most requests.`,
  });

const unsettledClientError = (): OpsError =>
  new OpsError({
    code: "playbook_changed",
    message: "This run was planned by another version of Nonet, which did not record the client to throttle.",
    hint: "Run the command again.",
  });
