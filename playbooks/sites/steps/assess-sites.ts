import { createFinding, degraded, findWorstLevel, type Finding } from "#cluster/observation/finding.ts";
import { identifyAlert } from "#core/monitoring/alert-kinds.ts";
import { assessHealth, listOpenAlerts, type Health } from "#core/monitoring/health.ts";
import type { ObservedProblem } from "#core/monitoring/observation.ts";
import type { Services } from "#core/run/services.ts";
import type { Visit } from "./visit-sites.ts";

export interface AssessedVisit extends Visit {
  readonly health: Health;
}

/** Adds the health of each site, from what its visit has found and from its open alerts. */
export async function assessVisits(
  { monitor, clock }: Services,
  cluster: string,
  visits: readonly Visit[],
): Promise<AssessedVisit[]> {
  const round = await monitor.round(cluster);
  const now = clock.now();
  const observation = {
    at: now,
    problems: visits.flatMap(listProblems),
    sites: visits.map(({ name }) => name),
    checked: visits.flatMap(listCheckedAlerts),
  };
  const { ofSite } = assessHealth({ round, observation, now });
  return visits.map((visit) => ({ ...visit, health: ofSite(visit.name) }));
}

const listProblems = ({ name, findings, isBusy }: Visit): ObservedProblem[] =>
  findings
    .filter(({ level }) => level !== "note")
    .map(({ level, message }) => ({
      level: level === "unknown" ? "unknown" : isBusy ? "warning" : "critical",
      text: message,
      nodes: [],
      site: name,
    }));

/** A visit that has got a page, or that says itself why it has not, knows better than monitoring whether the site is down. */
function listCheckedAlerts({ name: site, status, findings }: Visit): string[] {
  const hasPage = Number(status) >= 200 && Number(status) < 400;
  return hasPage || findWorstLevel(findings) === "degraded" ? [identifyAlert("site down", { site }).key] : [];
}

/** The open alerts of a site as findings. As in `/cluster status`, only a critical one makes the result not `ok`. */
export const listAlertFindings = ({ health }: AssessedVisit): Finding[] =>
  listOpenAlerts(health).map(({ level, title }) =>
    level === "critical" ? degraded(title) : createFinding("note", `an alert is open: ${title}`),
  );
