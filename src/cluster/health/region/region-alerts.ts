import type { SuggestedCommand } from "#core/command/action.ts";
import { docsPath } from "#core/command/command-line.ts";
import { isUnanswered } from "#core/monitoring/site-health.ts";
import { formatDuration, joinWithAnd } from "#core/util/format.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { compose, type Text } from "#core/util/text.ts";
import { asTime } from "#core/util/spans.ts";
import { createAlert, type Alert } from "#cluster/observation/alert.ts";
import type { ClusterObservation } from "#cluster/observation/observation.ts";
import { judgeRegion, listAdminProbes, type RegionVerdict } from "./judge-region.ts";
import { isInRegion, type RegionView } from "./region-view.ts";

const offerCheck = (cluster: string): SuggestedCommand => ({
  command: `/cluster status ${cluster}`,
  label: "Check again",
});
const offerFailover = (cluster: string, label: string): SuggestedCommand => ({
  command: `/failover region ${cluster}`,
  label,
});

const waitingHelps = "Linode's regions have always come back, most within hours.";
const advice: Readonly<Record<RegionVerdict | "no_backups", string>> = {
  dark: `You can wait, or leave the region. ${waitingHelps} Leaving restores the backups in another region, without any data written since those backups.`,
  no_backups: `You can only wait, because the cluster has no backups to restore elsewhere. ${waitingHelps}`,
  reached: `admin1 still reaches the region, so there is no reason to leave it. The route from Nonet has failed, or its address has changed: see “No node answers” in ${docsPath("troubleshooting/cluster-unreachable.md")}.`,
  admin_silent:
    "admin1 does not answer either, so Nonet's own network may have failed, and Nonet does not suggest leaving the region. Check the site from another network.",
  unmeasured:
    "admin1 has no current result for the sites, so they may still be served, and Nonet does not suggest leaving the region. Check the site from another network.",
  provider_silent:
    "Linode's API does not answer either, so no machine can be created elsewhere. Wait for the region or the API to come back, and see status.linode.com.",
};

/** The alert about a region in which no node answers. `now` is in milliseconds since 1970. */
export function reportSilentRegion(observation: ClusterObservation, view: RegionView, now: number): Alert {
  const { name, regions } = observation.cluster.blueprint;
  const count = observation.cluster.nodes.filter(isInRegion).length;
  const verdict = judgeRegion(observation, view);
  const canLeave = verdict === "dark" && view.backups !== null;
  const title = ["dark", "provider_silent"].includes(verdict)
    ? `the region ${regions.cluster} does not answer`
    : `Nonet cannot reach ${regions.cluster}`;
  return createAlert(
    "region",
    { detail: regions.cluster },
    {
      title,
      headline: title,
      text: advice[verdict === "dark" && !canLeave ? "no_backups" : verdict],
      facts: [
        ["Nonet", `reaches none of the ${count} nodes in ${regions.cluster}`],
        [`admin1 in ${regions.admin}`, describeAdmin(observation, view, count)],
        ["Linode", describeProvider(view)],
        ["backups", describeBackups(view, now)],
      ],
      next: canLeave ? offerFailover(name, `Leave ${regions.cluster}`) : offerCheck(name),
      more: canLeave ? [offerCheck(name)] : [],
      confirmations: 2,
    },
  );
}

function describeAdmin(observation: ClusterObservation, { isAdminSilent, pinged }: RegionView, count: number): string {
  if (isAdminSilent) return "does not answer";
  const failures = listAdminProbes(observation).map(({ failure }) => failure);
  const answer = failures.includes(null) ? "pages" : (failures.find((one) => !isUnanswered(one)) ?? "no answer");
  const sites = failures.length === 0 ? "has no result for the sites" : `gets ${answer} from the sites`;
  return `${sites}; ${pinged === null ? "Nagios has no results" : `Nagios reaches ${pinged} of ${count} nodes`}`;
}

function describeProvider({ provider }: RegionView): string {
  if (!provider.known) return `does not answer (${provider.why})`;
  const { machines, hasOutage } = provider.value;
  const states = [...Map.groupBy(machines, (state) => state)].map(([state, all]) => `${all.length} ${state}`);
  return `machines: ${joinWithAnd(states)}${hasOutage ? "; it reports an outage of the region" : ""}`;
}

function describeBackups({ backups }: RegionView, now: number): Text {
  if (backups === null) return "none";
  if (backups.databases == null && backups.files == null)
    return "of unknown age; the plan of a failover reads it from the buckets";
  const formatAge = (at: number) => formatDuration(Math.max(1, Math.ceil((now - at) / minuteMs)) * minuteMs);
  const describe = (at: number | null | undefined) =>
    at == null ? "of unknown age" : compose`up to ${asTime(at)} (${formatAge(at)} ago)`;
  return compose`databases ${describe(backups.databases)}, files ${describe(backups.files)}, when last checked`;
}

/** The alert about a region failover that is under way, or that has stopped before the sites were restored. */
export function reportMove({ cluster }: ClusterObservation, isRunning: boolean): Alert {
  const { name, regions } = cluster.blueprint;
  const title = isRunning ? "the cluster moves to another region" : `the move to ${regions.cluster} is unfinished`;
  return createAlert(
    "region",
    {},
    {
      title,
      headline: title,
      text: isRunning
        ? "The card of /failover region shows the progress. This alert ends when the new machines serve visitors."
        : "The new machines have taken over, but the restore on them has not finished. Run /failover region again to resume it.",
      next: isRunning ? offerCheck(name) : offerFailover(name, "Continue the move"),
    },
  );
}

/** The alert about a region that is no longer silent, but whose cluster does not work fully yet. */
export function reportReturn({ cluster, observations }: ClusterObservation): Alert {
  const { name, regions } = cluster.blueprint;
  const nodes = observations.filter(({ node }) => isInRegion(node));
  const answering = nodes.filter(({ failure }) => failure === null);
  const title = `the cluster is starting in ${regions.cluster}`;
  return createAlert(
    "region",
    { detail: regions.cluster },
    {
      title,
      headline: title,
      text: "Wait: the pairs start by themselves. Any problem that remains after a few minutes gets a card of its own.",
      facts: [["Nonet", `reaches ${answering.length} of the ${nodes.length} nodes in ${regions.cluster}`]],
      next: offerCheck(name),
    },
  );
}
