import { z } from "zod";
import { shortenSiteList } from "#core/cards/site-list.ts";
import { backupTestSnapshot, BackupTest, type BackupAccess } from "#core/cluster/backup-access.ts";
import { nodeLabel, type Cluster } from "#core/cluster/cluster.ts";
import { describeCrossing } from "#core/cluster/nearest-regions.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import { OpsError, toFailure, type Failure } from "#core/util/errors.ts";
import { joinWithAnd, pluralize } from "#core/util/format.ts";
import { playbook, type HelpfulResult, type Run } from "#core/run/playbook.ts";
import type { Services } from "#core/run/services.ts";
import { trialName } from "#roles/trial-machine.ts";
import { formatLocalTime } from "./steps/format-time.ts";
import { requireBackupAccess } from "./steps/read-backups.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { loadCluster } from "../steps/load-cluster.ts";
import { restoreEverything, type TrialRestore } from "./steps/restore-trial.ts";
import { listTestedSites, visitRestoredSites, type ComparedSites } from "./steps/visit-restored-sites.ts";
import { createTrialMachine, deleteTrialMachines, describeHourlyPrice, findTrialSize } from "./steps/trial-machine.ts";
import { firstUpdatesNote } from "../steps/machines/update-new-machine.ts";

/** @throws OpsError `no_backups` */
const readAccess = (services: Services, cluster: string): Promise<BackupAccess> =>
  requireBackupAccess(services, cluster, `Switch them on: /backup enable ${cluster}.`);

interface TrialResult {
  readonly restored: TrialRestore;
  readonly compared: ComparedSites;
}

/** Restores everything on a temporary machine, compares it with the live cluster, and deletes the machine. */
async function testRestore(run: Run, name: string): Promise<HelpfulResult> {
  const cluster = await loadCluster(run.services, name);
  const access = await readAccess(run.services, name);
  const startedAt = await recordStart(run);

  const outcome = await restoreAndCompare(run, cluster, access).catch(toExpectedFailure);
  const cleanupFailure = await deleteTrialMachines(run, name, "after").catch(toExpectedFailure);
  const leftover =
    cleanupFailure === undefined
      ? ""
      : ` ${nodeLabel(name, trialName)} could not be deleted and costs money: ${cleanupFailure.message}`;

  if ("code" in outcome) {
    if (outcome.code !== "cancelled") await recordResult(run, name, startedAt, outcome);
    throw testFailedError(name, outcome, leftover);
  }

  const record = await recordResult(run, name, startedAt, outcome);
  const result = summarize(name, outcome, record, leftover);
  const states = outcome.compared.map(({ problem }) => (problem === null ? "passed" : "failed"));
  const lines = result.text?.split("\n") ?? [];
  return shortenSiteList(result, { cluster: name, states, order: ["failed", "passed"], lines });
}

/** Returns Unix time in seconds. */
function recordStart(run: Run): Promise<number> {
  return run.step({ name: "begin", title: "Record the start time", value: z.int() }, () => {
    const value = Math.floor(run.services.clock.now() / 1000);
    return Promise.resolve({ sentence: formatLocalTime(value), value });
  });
}

async function restoreAndCompare(run: Run, cluster: Cluster, access: BackupAccess): Promise<TrialResult> {
  await deleteTrialMachines(run, cluster.blueprint.name, "before");
  const machine = await createTrialMachine(run, cluster, access);
  const restored = await restoreEverything(run, cluster, machine, access);
  const compared = await visitRestoredSites(run, cluster, machine, restored);
  return { restored, compared };
}

/** Rethrows errors of the bot itself, which later resumes this run with the same machine. */
function toExpectedFailure(error: unknown): Failure {
  if (error instanceof OpsError) return toFailure(error);
  throw error;
}

/** The last line of a program's output tells more than the message that it failed. */
function explainFailure({ code, message, output = "" }: Failure): string {
  if (code !== "action_failed" && code !== "unreadable_fact") return message;
  return output.trim().split("\n").at(-1) || message;
}

function testFailedError(name: string, failure: Failure, leftover: string): OpsError {
  const machine = leftover === "" ? " The machine is deleted." : leftover;
  return new OpsError({
    ...failure,
    message: explainFailure(failure),
    state: `${name} was not touched.${machine}`,
    hint:
      "The backups are unverified until this test passes. " +
      `See /backup status ${name}, then run /backup test ${name} again.`,
  });
}

/** Stores the outcome for `/backup status`. */
function recordResult(run: Run, name: string, startedAt: number, outcome: TrialResult | Failure): Promise<BackupTest> {
  const { snapshots, clock } = run.services;
  return run.step({ name: "note", title: "Record the result", value: BackupTest }, async () => {
    const stored = await snapshots.last(name, backupTestSnapshot);
    const previous = BackupTest.safeParse(stored?.facts).data?.sites ?? [];

    const at = Math.floor(clock.now() / 1000);
    const seconds = at - startedAt;
    const value: BackupTest =
      "code" in outcome
        ? { at, seconds, problem: explainFailure(outcome), sites: previous }
        : { at, seconds, problem: null, sites: mergeSiteResults(outcome, previous, at) };

    await snapshots.keep(name, backupTestSnapshot, value);
    return { sentence: "Recorded the result for /backup status.", value };
  });
}

/** A site that fails keeps the recovery point that an earlier test has proven, and the time of its first failure. */
function mergeSiteResults(
  { restored, compared }: TrialResult,
  previous: BackupTest["sites"],
  at: number,
): BackupTest["sites"] {
  return compared.map(({ name, problem }) => {
    if (problem === null) return { name, problem, since: null, proven: restored.until };

    const before = previous.find((site) => site.name === name);
    return { name, problem, since: before?.since ?? at, proven: before?.proven ?? null };
  });
}

/** @param leftover sentence about a test machine that could not be deleted; usually empty */
function summarize(name: string, result: TrialResult, record: BackupTest, leftover: string): HelpfulResult {
  const { compared } = result;
  const { until, tables, reports } = result.restored;
  const rows = compared.map((site) => [site.name, site.answer, site.problem ?? "as in the cluster"]);
  const notes = reports.filter(({ note }) => note !== null).map((report) => `${report.name}: ${report.note}`);
  const details = {
    ...(notes.length > 0 && { text: ["A restore from these backups would report:", ...notes].join("\n") }),
    table: { columns: ["site", "answer", "restored"], rows },
    data: { until, sites: record.sites, seconds: record.seconds },
  };

  const failed = record.sites.filter(({ problem }) => problem !== null);
  if (failed.length === 0 && leftover === "") {
    const counts = `${pluralize(compared.length, "site")} and ${pluralize(tables, "table")}`;
    const verdict = `The restore test of ${name} passed, with data up to ${formatLocalTime(until)}: ${counts}.`;
    return { ok: true, verdict, ...details };
  }

  const names = failed.map((site) => `${site.name} (since ${formatLocalTime(site.since ?? record.at)})`);
  const differed = failed.length === 0 ? "" : `${joinWithAnd(names)} differed from the cluster after the restore.`;

  const next: SuggestedCommand[] = [];
  if (failed.length > 0) next.push({ command: `/backup status ${name}`, label: "Show the backups" });
  next.push({
    command: `/backup test ${name}`,
    label: leftover === "" ? "Try again" : "Delete the machine, and try again",
  });
  return { ok: false, verdict: `${differed}${leftover}`.trim(), ...details, next };
}

/** The restore test on request; its plan shows the cost. */
export const backupTest = playbook({
  name: "backup test",
  summary: "Restore all backups on a temporary machine and compare them with the cluster",
  access: "operator",
  input: clusterInput,
  risk: "reversible",
  isApart: true,

  async plan(context, { cluster: name }) {
    const cluster = await loadCluster(context.services, name);
    const size = await findTrialSize(context, cluster, await readAccess(context.services, name));
    const map = await context.services.cloud.regions(context);
    const sites = pluralize(listTestedSites(cluster).length, "site");
    return {
      summary:
        `Restores all backups of ${name} on a temporary machine, compares ${sites} with the live ones, ` +
        "and deletes the machine.",
      warnings: describeCrossing(map, cluster.blueprint.regions.cluster, size.region, "the restore test"),
      explanation: [firstUpdatesNote],
      impact: "None; visitors notice nothing.",
      cost: `${describeHourlyPrice(size)} while the test runs`,
      creates: [
        { node: trialName, label: nodeLabel(name, trialName), region: size.region, type: size.type, monthlyUsd: null },
      ],
    };
  },

  run: (run, { cluster }) => testRestore(run, cluster),
});

/** The scheduled restore test. It needs no approval: whoever switched backups on wanted them tested. */
export const weeklyBackupTest = playbook({
  name: "weekly backup test",
  input: clusterInput,
  risk: "reversible",
  isApart: true,
  run: (run, { cluster }) => testRestore(run, cluster),
});
