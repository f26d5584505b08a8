/** Brings the backups of a cluster up to its very last write before it leaves its region or is deleted, as far as its nodes answer. */
import type { Generation } from "#core/cluster/generation.ts";
import { z } from "zod";
import { firewallStage } from "#cluster/machine/desired/base.ts";
import { convergeNode, observeValue, queryRole } from "#cluster/observation/query-node.ts";
import { nodesWith, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { asProcedure, type Stage } from "#core/cluster/converge.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import { notObserved, valueIfKnown } from "#core/cluster/fact.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import { listServedSites } from "#core/settings/served-site.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { compose } from "#core/util/text.ts";
import { asExactTime } from "#core/util/spans.ts";
import { resumedMailStages } from "#features/hosting/mail/desired/mail.ts";
import { handedOverMail } from "#features/hosting/mail/ops/mail.ts";
import { pauseItem } from "#features/hosting/traffic/desired/paused-sites.ts";
import { activeFlags, findPauses } from "#features/hosting/traffic/ops/flag-files.ts";
import { closingStages } from "#roles/retirement.ts";
import { backupNodes } from "#playbooks/backups/steps/switch-on-backups.ts";
import { untilResumed } from "#playbooks/backups/steps/pause-failed-sites.ts";
import { findBackupRange } from "#playbooks/steps/backups/backup-range.ts";
import { makeLastBackup } from "#playbooks/steps/backups/last-backup.ts";
import { joinSentences } from "#playbooks/steps/join-text.ts";
import { listMailSenders, mayLoseMail } from "#playbooks/steps/web/hand-over-mail.ts";
import { listReachable } from "./retire.ts";

/** Says why a cluster cannot move without loss; `null` if it can. */
export async function findLossReason(context: PlanContext, cluster: Cluster): Promise<string | null> {
  const nodes = backupNodes(cluster);
  const reachable = await listReachable(context, cluster, nodes);
  const silent = nodes.filter((node) => !reachable.includes(node)).map(({ name }) => name);
  if (silent.length > 0) return `${joinWithAnd(silent)} ${silent.length === 1 ? "does" : "do"} not answer`;
  for (const source of ["databases", "files"] as const) {
    const range = await observeValue(context, () => findBackupRange(context, cluster, source));
    if (!range.known || range.value.problem !== null) return `the ${source} cannot be backed up now`;
  }
  return null;
}

export type HandOver = Pick<Generation, "closedAt" | "pauses">;

/** For nodes that were silent when the plan was made. If they have returned, monitoring has connected to them again. */
const returnedAnswerMs = 1000;

const Look = z.object({ reachable: z.array(z.string()), pauses: z.record(z.string(), z.int()), until: z.int() });

/** Converges nodes, none of which can fail the step. Returns why some are not as wanted; empty if all are. */
async function tryOnNodes(
  context: PlanContext,
  cluster: Cluster,
  nodes: readonly Node[],
  stagesOf: (node: Node) => Stage[],
) {
  const attempts = nodes.map(async (node) => {
    const done = await observeValue(context, () => convergeNode(context, cluster, node, asProcedure(stagesOf(node))));
    return !done.known && `${node.name}: ${done.why}`;
  });
  return joinSentences(...(await Promise.all(attempts)));
}

/**
 * Makes a last backup, and has `leave` make other machines the cluster. If the run ends before that, the sites are served again.
 * @param isLossless whether people were promised that no write is lost
 * @throws OpsError `backup_failed` if that promise cannot be kept
 */
export function handOver(
  run: Run,
  cluster: Cluster,
  isLossless: boolean,
  leave: (done: HandOver) => Promise<void>,
): Promise<void> {
  const { name } = cluster.blueprint;
  return withLastBackup(run, cluster, isLossless, async ({ pauses, missing }) => {
    if (isLossless && missing !== "") {
      throw new OpsError({
        code: "backup_failed",
        message: `${name} cannot move without losing data. ${missing}`,
        hint: `See /backup status ${name}, then run the same command again.`,
      });
    }
    await leave({ pauses, ...(missing === "" && { closedAt: await readLastBackup(run, cluster) }) });
  });
}

interface LastBackup {
  /** Those that people had set. */
  readonly pauses: Record<string, number>;
  /** Sentences about what the backups may lack; empty if they are complete. */
  readonly missing: string;
}

/**
 * Pauses the sites, moves their undelivered mail to the storage, closes databases and storage to the web servers, and makes a last
 * backup. If that or `proceed` fails, the sites are served again.
 * @param isPatient whether to wait for nodes that are slow to answer
 */
export async function withLastBackup(
  run: Run,
  cluster: Cluster,
  isPatient: boolean,
  proceed: (backup: LastBackup) => Promise<void>,
): Promise<void> {
  const { name } = cluster.blueprint;
  const { reachable, pauses, until } = await lookAtOldNodes(run, cluster, isPatient ? undefined : returnedAnswerMs);
  const findReachable = (nodes: readonly Node[]) => nodes.filter((node) => reachable.includes(node.name));
  const holders = findReachable(backupNodes(cluster));
  if (holders.length === 0 && !isPatient) return proceed({ pauses, missing: "No node answers." });

  const sites = listServedSites(cluster.blueprint).filter(({ key }) => pauses[key] === undefined);
  const setPauses = (context: PlanContext, end: number) =>
    tryOnNodes(context, cluster, findReachable(nodesWith(cluster, "lb")), () => [
      { name: "gates", items: sites.map(({ key }) => pauseItem(key, { until: end })) },
    ]);
  try {
    const closing = { name: "close", title: "Pause the sites, and stop all writes", value: z.string() };
    const unclosed = await run.step(closing, async (context) => {
      const unpaused = await setPauses(context, until);
      const hasStorage = holders.some(({ role }) => role === "nfs");
      const unsaved = hasStorage && (await saveMail(context, run, cluster));
      const silent = backupNodes(cluster).filter((node) => !holders.includes(node));
      const failures = await tryOnNodes(context, cluster, holders, (node) => closingStages(cluster, node));
      // Backups are dated by the second, so one of this very second could pass for the last one.
      await run.services.clock.sleep(1000, context.signal);
      const value = joinSentences(...silent.map((node) => `${node.name} does not answer.`), failures, unsaved);
      return { sentence: joinSentences(value, unpaused) || "Writes are no longer acknowledged.", value, changed: 1 };
    });
    await proceed({ pauses, missing: joinSentences(unclosed, await makeLastBackup(run, name)) });
  } catch (error) {
    if (!(error instanceof OpsError)) throw error;
    const reopening = { name: "reopen", title: "Serve the sites again", isCleanup: true, value: z.string() };
    const state = await run.step(reopening, async (context) => {
      if ((await run.services.clusters.blueprint(name))?.generation !== cluster.blueprint.generation)
        return { sentence: "The new machines have taken over.", value: "The old machines are retired." };
      const closed = await tryOnNodes(context, cluster, holders, (node) => [firewallStage(cluster, node)]);
      const secrets = await run.services.vault.secrets(name);
      const senders = await listReachable(context, cluster, listMailSenders(cluster, cluster.nodes));
      const stopped = await tryOnNodes(context, cluster, senders, () => resumedMailStages(secrets));
      const failures = joinSentences(closed, await setPauses(context, 0));
      const serving =
        failures === ""
          ? `${name} is serving visitors in ${cluster.blueprint.regions.cluster} as before.`
          : `${name} might not be serving visitors: run /repair firewall ${name} and /site resume. ${failures}`;
      const value = joinSentences(
        serving,
        stopped && `Mail might not be sent until you run /cluster build ${name}. ${stopped}`,
      );
      return { sentence: value, value, changed: 1 };
    });
    throw new OpsError({ ...toFailure(error), state });
  }
}

/** Sites are paused meanwhile, and a storage that hangs must not keep them so. */
const mailMs = 5 * minuteMs;

/**
 * Moves the mail queues to the storage, and so into the last backup. The web servers that restore it take the mail from there.
 * Returns sentences about the queues that are left behind although the plan has not said so.
 */
async function saveMail(context: PlanContext, run: Run, cluster: Cluster): Promise<string> {
  const senders = listMailSenders(cluster, cluster.nodes);
  const reachable = await listReachable(context, cluster, senders);
  const item = desiredItem(handedOverMail, { isLeft: true });
  const attempts = senders.map(async (node) => {
    const done = reachable.includes(node)
      ? await observeValue(context, () => convergeNode(context, cluster, node, item, mailMs))
      : notObserved("It does not answer.");
    return !done.known && !mayLoseMail(run, node) && `The undelivered mail of ${node.name} is not saved. ${done.why}`;
  });
  return joinSentences(...(await Promise.all(attempts)));
}

/** Returns the second up to which the databases are backed up, by their own clock. */
function readLastBackup(run: Run, cluster: Cluster): Promise<number> {
  return run.step({ name: "last backup", title: "Record the last backup", value: z.int() }, async (context) => {
    const { until } = await findBackupRange(context, cluster, "databases");
    const value = Math.floor((until ?? run.services.clock.now()) / 1000);
    return { sentence: compose`The backup has data up to ${asExactTime(value * 1000)}.`, value };
  });
}

function lookAtOldNodes(run: Run, cluster: Cluster, deadlineMs?: number): Promise<z.infer<typeof Look>> {
  return run.step({ name: "old nodes", title: "Look for the old nodes", value: Look }, async (context) => {
    const nodes = await listReachable(
      context,
      cluster,
      [...nodesWith(cluster, "lb"), ...backupNodes(cluster)],
      deadlineMs,
    );
    const replies = await queryRole(context, { ...cluster, nodes }, "lb", { flags: activeFlags });
    const found = findPauses(
      cluster.blueprint,
      replies.map(({ flags }) => valueIfKnown(flags) ?? {}),
    );
    const pauses = Object.fromEntries([...found].map(([key, end]) => [key, Math.ceil(end / 1000)]));
    const reachable = nodes.map((node) => node.name);
    const sentence = reachable.length === 0 ? "None of them answers." : `${joinWithAnd(reachable)} answer.`;
    return { sentence, value: { reachable, pauses, until: untilResumed(run.services.clock.now()) } };
  });
}
