import { describeSite } from "../consistency/incident.ts";
import type { ClusterObservation } from "../consistency/observation.ts";
import type { Alert } from "./alert.ts";
import { followsFromLoss } from "./lost-nodes.ts";

/** First words of the keys of alerts about nodes and pairs. Those about a site or a backup say by themselves what fails. */
const clusterSubjects = new Set(
  "node use pair moved address database variables storage sync fencing actions disk firewall drift settings unchecked".split(
    " ",
  ),
);

/** Puts what follows from a lost node under the alert about that node, and begins each alert with whether the site is up. */
export function groupIncidents(alerts: readonly Alert[], observation: ClusterObservation): Alert[] {
  const { cluster } = observation;
  const lost = cluster.nodes.filter(({ name }) => alerts.some(({ key }) => key === `node ${name} gone`));
  const marked = alerts.map((alert): Alert => {
    const causes = lost.filter((node) => followsFromLoss(cluster, node, alert.key));
    const [follows] = causes.map(({ name }) => `node ${name} gone`).filter((key) => key !== alert.key);
    return follows === undefined ? alert : { ...alert, follows };
  });
  const site = describeSite(observation);
  return marked.map((alert) => {
    if (alert.severity === "info" || !clusterSubjects.has(alert.key.split(" ", 1)[0] ?? "")) return alert;
    const consequences = marked.filter(({ follows }) => follows === alert.key);
    const facts = consequences.map(({ title }) => ["as a result", title] as const);
    return { ...alert, text: `${site}. ${alert.text}`, facts: [...facts, ...(alert.facts ?? [])] };
  });
}
