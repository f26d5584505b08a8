/** Keeps the cron jobs, workers and database events of sites from running: on data that has not come back whole, or in a pause without an end. */
import {
  enabledEvents,
  eventScheduler,
  heldEvent,
  waitingEvents,
  type EventName,
} from "#cluster/database/ops/held-events.ts";
import { convergeNode, readFact } from "#cluster/observation/query-node.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { asProcedure } from "#core/cluster/converge.ts";
import { desiredItem, type DesiredItem } from "#core/cluster/operation.ts";
import { isEndless } from "#core/cluster/pauses.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import { siteDatabase } from "#core/settings/hosted-site.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { failureHolds, jobHold, type JobHold } from "#features/backups/ops/job-hold.ts";
import { findActiveNode } from "#playbooks/steps/pair/active-nodes.ts";

async function requireActive(context: PlanContext, cluster: Cluster, role: "db" | "nfs"): Promise<Node> {
  const node = await findActiveNode(context, cluster, role);
  if (node !== undefined) return node;
  throw new OpsError({
    code: "no_active_node",
    message: `Neither ${role} node is active, or their state is unknown.`,
    hint: `/cluster status ${cluster.blueprint.name} shows why. Then run the same command again.`,
  });
}

async function change(context: PlanContext, cluster: Cluster, node: Node, items: DesiredItem[]): Promise<number> {
  return (await convergeNode(context, cluster, node, asProcedure([{ name: "jobs", items }]))).changed.length;
}

const holdItem = (site: string, reason: JobHold["reason"], events: JobHold["events"]): DesiredItem =>
  desiredItem(jobHold, { site, reason, events });

const eventItems = (holds: readonly JobHold[], isHeld: boolean): DesiredItem[] =>
  holds.flatMap(({ events }) => events ?? []).map((event) => desiredItem(heldEvent, { ...event, isHeld }));

/** The live database of a site may have a number after its name, and its further databases have a word there. */
const selectOwn = (events: readonly EventName[], site: string): EventName[] =>
  events.filter(({ database }) => `${database}_`.startsWith(`${siteDatabase({ name: site })}_`));

/** The hold of a site until `/site resume`, with the events of its earlier hold and those that run now. */
function extendHold(site: string, earlier: readonly JobHold[], enabled: readonly EventName[]): JobHold {
  const events = [...(earlier.find((hold) => hold.site === site)?.events ?? []), ...selectOwn(enabled, site)];
  const distinct = new Map(events.map((event) => [JSON.stringify(event), event]));
  return { site, reason: "failure", events: [...distinct.values()] };
}

/** Before any database is loaded. `settleJobs` ends it. */
export function holdAllEvents(run: Run, cluster: Cluster): Promise<void> {
  return run.step({ name: "hold events", title: "Put database events on hold" }, async (context) => {
    const db = await requireActive(context, cluster, "db");
    const changed = await change(context, cluster, db, [desiredItem(eventScheduler, { isOn: false })]);
    return { sentence: "They wait until the restored data is checked.", changed };
  });
}

/** After the files are restored, and before any web server has its jobs. `settleJobs` ends it. */
export function holdAllJobs(run: Run, cluster: Cluster): Promise<void> {
  return run.step({ name: "hold jobs", title: "Put the sites' jobs and workers on hold" }, async (context) => {
    const items = cluster.blueprint.sites.map(({ name }) => holdItem(name, "restore", []));
    const changed = await change(context, cluster, await requireActive(context, cluster, "nfs"), items);
    return { sentence: "They wait until the restored data is checked.", changed };
  });
}

/**
 * Lets jobs, workers and events run, except those of the sites that have failed or are paused without an end.
 * @param paused sites that were paused before the restore; they keep a hold that they had
 */
export function settleJobs(run: Run, cluster: Cluster, failed: readonly string[], paused: readonly string[]) {
  return run.step({ name: "settle jobs", title: "Start the jobs of the restored sites" }, async (context) => {
    const [db, nfs] = await Promise.all([
      requireActive(context, cluster, "db"),
      requireActive(context, cluster, "nfs"),
    ]);
    const earlier = await readFact(context, cluster, nfs, failureHolds);
    const enabled = await readFact(context, cluster, db, enabledEvents);
    const { sites, pauses } = cluster.blueprint;
    const isHeld = (site: string) => failed.includes(site) || isEndless(pauses?.[site]);
    const holds = sites.filter(({ name }) => isHeld(name)).map(({ name }) => extendHold(name, earlier, enabled));
    const ended = earlier.filter(({ site }) => !isHeld(site) && !paused.includes(site));

    // Events are listed before they are disabled, and enabled before their list goes, so that a repetition loses none.
    const listed = holds.map((hold) => desiredItem(jobHold, hold));
    const events = [...eventItems(holds, true), ...eventItems(ended, false)];
    // A held site keeps both files, so that no web server sees the one gone before it sees the other.
    const released = [
      ...ended.map(({ site }) => holdItem(site, "failure", null)),
      ...sites.filter(({ name }) => !isHeld(name)).map(({ name }) => holdItem(name, "restore", null)),
    ];
    let changed = await change(context, cluster, nfs, listed);
    changed += await change(context, cluster, db, events);
    changed += await change(context, cluster, db, [desiredItem(eventScheduler, { isOn: true })]);
    changed += await change(context, cluster, nfs, released);
    const waiting = holds.map(({ site }) => site);
    return { sentence: waiting.length === 0 ? "Done." : `The jobs of ${joinWithAnd(waiting)} stay on hold.`, changed };
  });
}

/** Until `releaseJobs`, no cron job or worker of a site starts, and no event that it has now. Returns the number of changes. */
export async function holdJobs(context: PlanContext, cluster: Cluster, site: string): Promise<number> {
  const [db, nfs] = await Promise.all([requireActive(context, cluster, "db"), requireActive(context, cluster, "nfs")]);
  const earlier = await readFact(context, cluster, nfs, failureHolds);
  const hold = extendHold(site, earlier, await readFact(context, cluster, db, enabledEvents));
  // Events are listed before they are disabled, so that a repetition loses none.
  const listed = await change(context, cluster, nfs, [desiredItem(jobHold, hold)]);
  return listed + (await change(context, cluster, db, eventItems([hold], true)));
}

/** After a change that may have brought events to the database of a site. Does nothing unless the site is paused without an end. */
export async function holdNewEvents(run: Run, cluster: Cluster, site: string): Promise<void> {
  if (!isEndless(cluster.blueprint.pauses?.[site])) return;
  await run.step({ name: "hold new events", title: `Hold the database events of ${site}` }, async (context) => ({
    sentence: "The events stay on hold until the site is resumed.",
    changed: await holdJobs(context, cluster, site),
  }));
}

/** Ends the hold of a site that could not be restored, or was paused without an end. Returns whether it had one. */
export async function releaseJobs(context: PlanContext, cluster: Cluster, site: string): Promise<boolean> {
  const nfs = await requireActive(context, cluster, "nfs");
  const holds = (await readFact(context, cluster, nfs, failureHolds)).filter((hold) => hold.site === site);
  if (holds.length === 0) return false;
  const names = new Set(holds.flatMap(({ events }) => events ?? []).map(({ name }) => name));
  if (names.size > 0) {
    const db = await requireActive(context, cluster, "db");
    // By name alone, because an import or a restore may have given the live database another name since.
    const waiting = selectOwn(await readFact(context, cluster, db, waitingEvents), site);
    const events = waiting.filter(({ name }) => names.has(name));
    await change(context, cluster, db, eventItems([{ site, reason: "failure", events }], false));
  }
  await change(context, cluster, nfs, [holdItem(site, "restore", null), holdItem(site, "failure", null)]);
  return true;
}
