import { shortId } from "#core/cards/run-summary.ts";
import { commandLineOf } from "#core/cards/run-queue-position.ts";
import { summarizeFailure } from "#core/util/errors.ts";
import { endSentence } from "#core/util/format.ts";
import { z } from "zod";
import { type RunView, isFinished } from "#core/run/run-events.ts";
import { countRunsLeft } from "./limits.ts";
import { dayMs } from "#core/util/time-units.ts";
import { plainText } from "#core/util/text.ts";
import type { Consent } from "#features/nights/consent.ts";
import {
  type NightLog,
  type Task,
  type UnattendedRun,
  nightLog,
  permitCheck,
  unattendedActor,
  nightStop,
  allClusters,
} from "#features/nights/records.ts";
import type { ChannelRef } from "#core/command/channel-ref.ts";
import { announcementKey, isRemoval } from "#core/run/unattended-runs.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import type { NightDependencies } from "./dependencies.ts";
import {
  nightsUpgrade,
  nightsRejoin,
  nightsGrow,
  nightsScaleBack,
  nightsShrink,
} from "#playbooks/nights/nights-own-runs.ts";
import { unqualifyName } from "#core/command/built-in-names.ts";

const playbooks = {
  rejoin: nightsRejoin,
  grow: nightsGrow,
  shrink: nightsShrink,
  "scale-back": nightsScaleBack,
  upgrade: nightsUpgrade,
};

/** How long a finished run stays in the log. */
const retentionMs = 2 * dayMs;

const DroppedResult = z.object({ dropped: z.literal(true) });

/** A task that people have allowed and that is proven safe. */
export interface JustifiedTask extends Task {
  readonly proofs: readonly string[];
  readonly consent: Consent;
  /** Where its card is shown, if it has no announcement. */
  readonly channelRefs?: readonly ChannelRef[];
}

/**
 * Starts a run in Nonet's name, with its card in the channels of the announcement. The run is logged first, so it
 * counts toward the limits even after a crash.
 */
export async function startRun(
  dependencies: NightDependencies,
  cluster: Cluster,
  log: NightLog,
  justified: JustifiedTask,
): Promise<NightLog> {
  const { services, engine } = dependencies;
  const { name } = cluster.blueprint;
  const { task, node } = justified;
  const at = services.clock.now();

  const run: UnattendedRun = { task, node, at, runId: null, outcome: "open", verdict: "" };
  const counted = { ...log, intent: null, runs: [...log.runs, run] };
  await nightLog.write(services.snapshots, name, counted);

  await auditStart(dependencies, name, justified, {
    provenSince: log.intent?.since ?? at,
    runsLeft: countRunsLeft(cluster, counted, at),
  });

  const channelRefs = justified.channelRefs ?? (await engine.notices.listShowingChannels(announcementKey(name)));
  await engine.notices.resolve(announcementKey(name), "Started; the run has a card of its own.");
  const { runId } = await engine.start(playbooks[task], { cluster: name, node, at }, unattendedActor, channelRefs);
  return { ...counted, runs: [...log.runs, { ...run, runId }] };
}

/** Records in the audit log on what grounds a run begins. */
async function auditStart(
  { services, engine }: NightDependencies,
  cluster: string,
  { task, node, proofs, consent }: JustifiedTask,
  { provenSince, runsLeft }: { readonly provenSince: number; readonly runsLeft: number },
): Promise<void> {
  const approval = isRemoval(task) ? null : await permitCheck.read(services.snapshots, cluster);
  const allowed = {
    by: consent.by,
    at: new Date(consent.at).toISOString(),
    agreed: approval?.agreed ?? [],
    plan: approval?.plan ?? null,
  };
  const data = { task, node, allowed, proofs: [...proofs], provenSince: new Date(provenSince).toISOString(), runsLeft };
  await engine.audit.record({ kind: "nights.started", actor: unattendedActor, cluster, data });
}

/** Records how the unattended runs of a cluster have ended, and forgets old ones. */
export async function followRuns(dependencies: NightDependencies, cluster: string, log: NightLog): Promise<NightLog> {
  const { clock } = dependencies.services;
  const recent = log.runs.filter(({ at, outcome }) => outcome === "open" || clock.now() - at < retentionMs);
  const runs = await Promise.all(recent.map((run) => followRun(dependencies, cluster, run)));
  return { ...log, runs };
}

async function followRun(dependencies: NightDependencies, cluster: string, run: UnattendedRun): Promise<UnattendedRun> {
  if (run.outcome !== "open") return run;

  const view = await findRunView(dependencies, cluster, run);
  if (view === undefined) {
    return { ...run, outcome: "dropped", verdict: "Nonet was stopped before the run began.", runId: null };
  }

  // A run that has to wait, as behind a lock, is dropped.
  if (view.waits != null && view.steps.length === 0) await dependencies.engine.cancel(view.id, unattendedActor);

  const outcome = judgeRun(view);
  const verdict = outcome === "open" ? "" : endSentence(describeEnd(view));
  if (outcome === "failed") await reportFailure(dependencies, cluster, view, verdict);
  return { ...run, outcome, verdict, runId: view.id };
}

async function findRunView(
  { engine }: NightDependencies,
  cluster: string,
  run: UnattendedRun,
): Promise<RunView | undefined> {
  if (run.runId !== null) return engine.view(run.runId);

  // After a crash, the run may exist although its id was not stored.
  const SameInput = z.object({ at: z.literal(run.at) });
  const { runs } = await engine.latest(cluster);
  return runs.find(
    ({ playbook, input }) => unqualifyName(playbook) === playbooks[run.task].name && SameInput.safeParse(input).success,
  );
}

function judgeRun(view: RunView): UnattendedRun["outcome"] {
  if (!isFinished(view)) return "open";

  const { result, steps } = view;
  if (result === null) return steps.length === 0 ? "dropped" : "failed";
  if (DroppedResult.safeParse(result.data).success) return "dropped";
  return result.ok ? "proven" : "failed";
}

function describeEnd({ result, failure }: RunView): string {
  if (result !== null) return plainText(result.verdict);
  return failure === null ? "It was cancelled" : summarizeFailure(failure);
}

/** Stops unattended runs on all clusters, because what has failed here may fail there, and pages somebody. */
async function reportFailure(
  { services, engine }: NightDependencies,
  cluster: string,
  view: RunView,
  verdict: string,
): Promise<void> {
  const command = commandLineOf(view);
  await nightStop.write(services.snapshots, allClusters, { at: services.clock.now(), why: `${command} has failed` });

  await engine.notices.raise({
    topic: "watch",
    key: `nights failed:${cluster}`,
    // Whoever cancelled the run is awake.
    severity: view.state === "cancelled" ? "warning" : "critical",
    cluster,
    title: `${cluster}: the unattended run ${command} has failed`,
    text: `${verdict} Nonet will start no unattended runs on any cluster until they are allowed again.`,
    next: [
      ...(view.result?.next ?? []).slice(0, 2),
      { command: `/runs show ${shortId(view.id)}`, label: "Show run" },
      { command: `/nights allow ${cluster}`, label: "Allow nights again" },
    ],
  });
}
