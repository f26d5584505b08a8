import { z } from "zod";
import { shortenSiteList } from "#core/cards/site-list.ts";
import { SuggestedCommand } from "#core/command/action.ts";
import { storageMonthlyUsd, type BackupAccess } from "#core/cluster/backup-access.ts";
import { Table } from "#core/cards/table.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import { formatAgo, formatDateTime, formatSize } from "#core/util/format.ts";
import type { Json } from "#core/util/json.ts";
import { dayMs } from "#core/util/time-units.ts";
import { compose, plainText, Text } from "#core/util/text.ts";
import { singleSiteName } from "#core/cluster/site-certificates.ts";
import { playbook } from "#core/run/playbook.ts";
import {
  adviseSheet,
  checkBackups,
  enableCommand,
  summarizeCheck,
  testCommand,
  unprotectedAdvice,
  type WatchedBackups,
} from "#features/backups/checks/alerts.ts";
import type { DetailedCheckResult } from "#cluster/observation/alert.ts";
import { backedUpSites } from "#features/backups/checks/backups.ts";
import { observeBackups } from "#features/backups/checks/observe-backups.ts";
import { toIso } from "./steps/format-time.ts";
import { describeStretches, reportStretches } from "./steps/describe-stretches.ts";
import { clusterInput, uniqueCommands } from "../steps/inspection/inspection.ts";
import { loadCluster } from "../steps/load-cluster.ts";
import { describeDistantBackups } from "./steps/leave-backups.ts";
import { describeTrialMachines } from "./steps/trial-machine.ts";
import { warnIf } from "#core/cards/result-state.ts";

const Report = z.object({
  ok: z.boolean(),
  isOff: z.boolean().exactOptional(),
  verdict: Text,
  table: Table.exactOptional(),
  text: z.string(),
  next: z.array(SuggestedCommand).readonly(),
  /** How the restore test of each site has ended. */
  states: z.array(z.string()).exactOptional(),
  data: z.custom<Json>(),
});
type Report = z.infer<typeof Report>;

/** Reports each site's recovery point, its last restore test, and any problems. */
export const backupStatus = playbook({
  name: "backup status",
  summary: "Show each site's latest restore point, and when a restore was last tested",
  access: "viewer",
  input: clusterInput,
  risk: "read",
  async run(run, { cluster: name }) {
    const cluster = await loadCluster(run.services, name);
    const step = { name: "look", title: `Check the backups of ${name}`, value: Report };
    const {
      isOff,
      states = [],
      ...result
    } = await run.step(step, async (context) => {
      const access = await run.services.vault.backups.read(name);
      const backups = access === null ? null : await observeBackups(context, cluster);
      const report = access === null || backups === null ? reportNone(cluster) : reportBackups(backups, access);

      const machines = await describeTrialMachines(context, name);
      const distant = await describeDistantBackups(
        run.services.cloud,
        cluster.blueprint,
        access?.region ?? null,
        context,
      );
      const value = { ...report, text: [...machines, ...distant, report.text].join("\n") };
      return { sentence: value.ok ? "No problems." : "The backups need attention.", value };
    });
    const list = { cluster: name, states, order: testStates, lines: result.text.split("\n") };
    return shortenSiteList(warnIf(isOff === true, result), list);
  },
});

function reportNone({ blueprint }: Cluster): Report {
  const { name } = blueprint;
  const sites = backedUpSites(blueprint);
  return {
    ok: sites.length === 0,
    isOff: true,
    verdict: describeUnprotected(name, sites.length),
    text: unprotectedAdvice,
    next: [enableCommand(name)],
    data: { enabled: false, sites: sites.map((site) => ({ name: site })) },
  };
}

function describeUnprotected(cluster: string, siteCount: number): string {
  if (siteCount === 0) return `${cluster} has no backups.`;
  if (siteCount === 1) return `The site of ${cluster} has no backups.`;
  return `The ${siteCount} sites of ${cluster} have no backups.`;
}

function reportBackups(backups: WatchedBackups, access: BackupAccess): Report {
  const result = checkBackups(backups);
  const { ok, text } = summarizeCheck(result, backups.state);
  // The recovery sheet always has its own line among the details.
  const alerts = result.alerts.filter(({ key }) => key !== "backup sheet").map((alert) => plainText(alert.text));
  return {
    ok,
    verdict: compose`Backups of ${backups.cluster}: ${text}.`,
    table: { columns: ["site", "saved", "tried"], rows: listRows(backups) },
    states: backups.state.sites.map(nameTestState),
    text: [...alerts, ...describeDetails(backups, access)].join("\n"),
    next: suggestCommands(backups, result),
    data: toJson(backups, result),
  };
}

const testStates = ["failed the restore test", "not tested yet", "tested"] as const;

function nameTestState({ problem, proven }: WatchedBackups["state"]["sites"][number]): (typeof testStates)[number] {
  if (problem !== null) return "failed the restore test";
  return proven === null ? "not tested yet" : "tested";
}

/** Recovery point of the bot's own store, as Unix time in milliseconds. */
const botRecoveryPoint = ({ care }: WatchedBackups): number | null => (care?.until ? care.until * 1000 : null);

function listRows(backups: WatchedBackups): string[][] {
  const { state, now } = backups;
  const formatAge = (at: number | null) => (at === null ? "–" : formatAgo(now - at));
  const siteRows = state.sites.map(({ name, recoveryPoint, proven, problem }) => {
    const tested = problem === null ? formatAge(proven) : "failed";
    return [name, formatAge(recoveryPoint), tested];
  });
  return [...siteRows, ["Nonet itself", formatAge(botRecoveryPoint(backups)), ""]];
}

function toJson(backups: WatchedBackups, { alerts }: DetailedCheckResult): Json {
  const { state, care, sheet } = backups;
  return {
    enabled: true,
    recoveryPoint: toIso(state.recoveryPoint),
    proven: toIso(state.proven),
    databases: toIso(state.databases.until),
    files: toIso(state.files.until),
    stretches: reportStretches(state),
    bot: toIso(botRecoveryPoint(backups)),
    sites: state.sites.map(({ name, recoveryPoint, proven, problem }) => ({
      name,
      recoveryPoint: toIso(recoveryPoint),
      proven: toIso(proven),
      problem,
    })),
    recoverySheet: sheet === null ? null : { kept: toIso(sheet.at * 1000), by: sheet.by },
    bytes: care?.bytes ?? {},
    problems: alerts.map(({ key, severity, title }) => ({ key, severity, title })),
  };
}

/** Commands that solve the problems, followed by the restore test. */
function suggestCommands(backups: WatchedBackups, { alerts }: DetailedCheckResult): SuggestedCommand[] {
  const isStuck = alerts.some(({ key }) => ["backup databases", "backup files", "backup copies"].includes(key));
  const repairs = isStuck ? [suggestRepair(backups)] : [];
  const fromAlerts = alerts
    .flatMap(({ next }) => next ?? [])
    .filter(({ command }) => !command.startsWith("/backup status"));
  return uniqueCommands([...repairs, ...fromAlerts, testCommand(backups.cluster)]);
}

function suggestRepair({ cluster, state }: WatchedBackups): SuggestedCommand {
  const jobs = [state.databases, state.files, state.copies];
  const isKeyRefused = jobs.some(({ last }) => last?.code === "key_refused");
  if (isKeyRefused) return { command: `/cluster rekey ${cluster}`, label: "Rotate keys" };
  return { command: `/backup enable ${cluster}`, label: "Set up again" };
}

/** Details that do not fit into the table on a phone, a line each; those that need action come first. */
function describeDetails(
  { cluster, state, now, care, sheet, retentionDays }: WatchedBackups,
  access: BackupAccess,
): string[] {
  const lines = [
    sheet === null
      ? `Nobody has confirmed saving the recovery sheet. ${adviseSheet(cluster)}`
      : `${sheet.by} has kept the recovery sheet since ${formatDateTime(sheet.at * 1000)}.`,
    ...describeStretches(state, now - retentionDays * dayMs),
    describeStorage(access, Object.values(care?.bytes ?? {})),
    access.lock === null
      ? "The buckets have no locks: anyone with access to a node can delete the backups."
      : "Locks prevent anyone with access to a node from deleting the backups.",
  ];

  // The single site of a cluster has no name that a command takes.
  const site = state.sites.find(({ name }) => name !== singleSiteName);
  if (site !== undefined) lines.push(`To see a site as it was: /site restore ${cluster} ${site.name} 10:32`);
  return lines;
}

function describeStorage({ region, endpoint }: BackupAccess, bucketSizes: readonly number[]): string {
  const bytes = bucketSizes.reduce((sum, size) => sum + size, 0);
  const size = bucketSizes.length === 0 ? "Stored" : formatSize(bytes);
  if (region === null) return `${size} in ${endpoint}.`;
  return `${size} in ${region}, for about $${storageMonthlyUsd(bytes).toFixed(0)} a month.`;
}
