/** Closes, pauses and opens a site, on the balancers and in the blueprint. If only one of the two is changed, the next build closes the site. */
import { trafficFolder } from "#cluster/balancer/desired/forwarding.ts";
import { connectNode, observeValue, readFact } from "#cluster/observation/query-node.ts";
import { nodesWith, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { asProcedure, findDifferences, type Stage } from "#core/cluster/converge.ts";
import { desiredItem, type DesiredItem } from "#core/cluster/operation.ts";
import type { Pause } from "#core/cluster/pauses.ts";
import { nodeStep, type PlanContext, type Run } from "#core/run/playbook.ts";
import { OpsError } from "#core/util/errors.ts";
import { nameSome } from "#core/util/format.ts";
import { balancerUnit } from "#features/hosting/traffic/desired/certificates.ts";
import { closedSiteItem, openSiteItem } from "#features/hosting/traffic/desired/closed-sites.ts";
import { pauseItem } from "#features/hosting/traffic/desired/paused-sites.ts";
import { trafficServerItems } from "#features/hosting/traffic/desired/traffic.ts";
import { activeFlags, flagFile, flagNames } from "#features/hosting/traffic/ops/flag-files.ts";
import { convergeStep } from "#playbooks/steps/converge-step.ts";
import { loadBlueprint } from "#playbooks/steps/load-cluster.ts";
import { changeBalancers, setFlags } from "./set-flags.ts";

/** Never starts nginx, which is Pacemaker's task. */
const withReload = (...items: DesiredItem[]): Stage[] => [
  { name: "closed sites", items },
  { name: "balancer", items: [balancerUnit([trafficFolder], { staysStopped: true })] },
];

/**
 * Closes sites that the balancers know as open.
 * @throws OpsError `cannot_close`, before any change, unless both balancers can do it: either may get the next visitor
 */
export async function closeSites(run: Run, cluster: Cluster, sites: readonly string[]): Promise<void> {
  const { name } = cluster.blueprint;
  const names = nameSome(sites);
  const balancers = nodesWith(cluster, "lb");
  await run.services.turns?.hold();
  await run.step(
    { name: "close", title: `Record that ${names} ${sites.length === 1 ? "is" : "are"} closed` },
    async (context) => {
      for (const lb of balancers) await requireGates(context, cluster, lb, names);
      for (const site of sites) await run.services.clusters.setSiteClosed(name, site, true);
      return { sentence: "Saved it in the blueprint.", changed: 1 };
    },
  );
  const secrets = await run.services.vault.secrets(name);
  const stages = asProcedure(withReload(...sites.map((site) => closedSiteItem(site, secrets))));
  await run.parallel(balancers, (lb) =>
    convergeStep(run, cluster, lb, nodeStep(lb, "close", `Close ${names}`), stages),
  );
  await run.services.turns?.release();
}

/** A balancer whose configuration is not up to date may ignore the file that closes a site. */
async function requireGates(context: PlanContext, cluster: Cluster, lb: Node, site: string): Promise<void> {
  const options = { signal: context.signal, deadlineMs: 30_000 };
  const found = await observeValue(context, () =>
    findDifferences(connectNode(context, cluster, lb), trafficServerItems, options),
  );
  if (found.known && found.value.length === 0) return;
  const { name } = cluster.blueprint;
  throw new OpsError({
    code: "cannot_close",
    node: lb.name,
    message: `This load balancer cannot close ${site} to visitors, so any visitor could reach an installer. ${found.known ? "Its configuration is outdated." : found.why}`,
    state: "The live site is unchanged.",
    hint: `${found.known ? `Run /cluster build ${name}` : `Bring ${lb.name} back; /cluster status ${name} shows how`}. Then run the command again.`,
  });
}

/**
 * Pauses sites, by their keys. Returns a warning if a balancer did not answer.
 * @param others flags that are written before the pauses, and are not stored
 * @throws OpsError `no_balancer`
 */
export async function pauseSites(
  run: Run,
  cluster: Cluster,
  title: string,
  pauses: readonly (readonly [string, Pause])[],
  others: readonly DesiredItem[] = [],
): Promise<string> {
  const flags = pauses.map(([key, pause]) => pauseItem(key, pause));
  const warning = await setFlags(run, cluster, title, [...others, ...flags]);
  await run.step({ name: "save pause", title: "Save the pause" }, async () => {
    for (const [key, pause] of pauses) await run.services.clusters.setSitePause(cluster.blueprint.name, key, pause);
    return { sentence: "Saved it in the blueprint.", changed: 1 };
  });
  return warning;
}

interface Opening {
  readonly title: string;
  /** Whether a pause of the site ends too, with its links. */
  readonly endsPause: boolean;
}

/**
 * Opens the site with this key, as far as it is closed. Returns a warning if a balancer did not answer, which keeps it closed.
 * @throws OpsError `no_balancer`
 */
export async function openSite(
  run: Run,
  cluster: Cluster,
  key: string,
  { title, endsPause }: Opening,
): Promise<string> {
  const { name } = cluster.blueprint;
  const isStored = async () => (await loadBlueprint(run, name)).closedSites?.includes(key) === true;
  const warning = await changeBalancers(run, cluster, title, async (context, lb) => {
    const flags = Object.keys(await readFact(context, cluster, lb, activeFlags));
    const ofPause = [flagNames.pause(key), ...flags.filter((flag) => flag.startsWith(flagNames.pass(key, "")))];
    const removals = ofPause.map((flag) => desiredItem(flagFile, { name: flag, content: "", until: 0 }));
    // A step that was interrupted may have deleted the file, and not reloaded nginx.
    const isClosed = flags.includes(flagNames.closed(key)) || (await isStored());
    if (isClosed) await run.services.turns?.holdInStep(context);
    return [
      ...(endsPause ? [{ name: "gates", items: removals }] : []),
      ...(isClosed ? withReload(openSiteItem(key)) : []),
    ];
  });
  await run.step({ name: "open", title: "Record that the site is open" }, async () => {
    const hasPause = endsPause && (await loadBlueprint(run, name)).pauses?.[key] !== undefined;
    if (!hasPause && !(await isStored())) return { sentence: "The blueprint does not mark the site as closed." };
    if (hasPause) await run.services.clusters.setSitePause(name, key, null);
    await run.services.clusters.setSiteClosed(name, key, false);
    return { sentence: "Saved it in the blueprint.", changed: 1 };
  });
  await run.services.turns?.release();
  return warning;
}
