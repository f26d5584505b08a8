import { z } from "zod";
import { ClusterName, type Cluster } from "#core/cluster/cluster.ts";
import type { Drawing } from "#core/cards/drawing.ts";
import type { Json } from "#core/util/json.ts";
import { SuggestedCommand } from "#core/command/action.ts";
import { playbook, type Access, type HelpfulResult, type PlanContext } from "#core/run/playbook.ts";
import type { Services } from "#core/run/services.ts";
import { shortenSiteList, type SiteList } from "#core/cards/site-list.ts";
import { Table } from "#core/cards/table.ts";
import { pluralize } from "#core/util/format.ts";
import { joinText, Text } from "#core/util/text.ts";
import { isFine, summarizeFindings, remainingFindings, Finding } from "#cluster/observation/finding.ts";
import { helpfulCommands } from "#cluster/health/alerts/consistency.ts";
import { observeCluster } from "#cluster/health/observe-cluster.ts";
import type { ClusterObservation } from "#cluster/observation/observation.ts";
import { fileSystems } from "#cluster/machine/ops/facts/file-systems.ts";
import { loadCluster } from "../load-cluster.ts";
import { warnIf } from "#core/cards/result-state.ts";

const lines = z.array(z.string()).readonly();

/** Result of an inspection. */
export const InspectionReport = z.object({
  /** The most severe first. */
  findings: z.array(Finding).readonly(),
  /** The verdict if nothing is wrong, for an inspection that answers a question. */
  answer: Text.exactOptional(),
  /** Whether `answer` is bad news, so that the result is shown as a warning. */
  isBadNews: z.boolean().exactOptional(),
  /** If something is wrong: the card's headline and the lines below it, shown instead of a list of all findings. */
  explanation: z.object({ verdict: z.string(), lines }).exactOptional(),
  table: Table.exactOptional(),
  /** If each row of the table is a site. */
  siteList: z.custom<SiteList>().exactOptional(),
  /** Details, a line each. */
  lines: lines.exactOptional(),
  /** A chart or diagram. Its type must never change, because results that are stored in the journal contain it. */
  drawing: z.custom<Drawing>().exactOptional(),
  diff: lines.exactOptional(),
  next: z.array(SuggestedCommand).readonly().exactOptional(),
  data: z.custom<Json>().exactOptional(),
});
export type InspectionReport = Readonly<z.infer<typeof InspectionReport>>;

export const clusterInput = z.object({ cluster: ClusterName });

/** Declares a read-only playbook with one step. */
export function inspection<S extends z.ZodObject<{ cluster: typeof ClusterName }>>(parts: {
  readonly name: string;
  readonly summary: string;
  readonly access: Access;
  readonly hasSecrets?: boolean;
  readonly title: string;
  readonly input: S;
  /** The text of the card if nothing is wrong. Scripts still get the verdict `consistent`. */
  readonly healthy?: (input: z.infer<S>) => string;
  readonly checkInput?: (services: Services, input: z.infer<S>) => Promise<void>;
  readonly inspect: (context: PlanContext, cluster: Cluster, input: z.infer<S>) => Promise<InspectionReport>;
  /** The command to offer if there are problems, but no other command is suggested: `/inspect logs CLUSTER db1`. */
  readonly otherwise: (input: z.infer<S>) => string;
}) {
  const { title, inspect, otherwise, healthy = () => "No problems found.", ...declaration } = parts;
  return playbook({
    ...declaration,
    risk: "read",
    async run(run, values) {
      const cluster = await loadCluster(run.services, String(values["cluster"]));
      const {
        isBadNews = false,
        siteList,
        ...report
      } = await run.step({ name: "inspect", title, value: InspectionReport }, async (context) => {
        const found = await inspect(context, cluster, values);
        const isOfSite = "site" in values && values.site !== undefined;
        const value = { ...found, next: await findNext(context, cluster, found, otherwise(values), isOfSite) };
        return { sentence: countFindings(value.findings), value };
      });
      const result = warnIf(isBadNews, toResult(report));
      const worded = result.verdict === "consistent" ? { ...result, brief: { verdict: healthy(values) } } : result;
      return siteList === undefined ? worded : shortenSiteList(worded, siteList);
    },
  });
}

/** The report of an inspection that could not find out anything. */
export const reportUnknown = (message: string): InspectionReport => ({ findings: [{ level: "unknown", message }] });

/** The most commands that are offered for the problems of one inspection. */
const maxCommands = 4;

/**
 * Lists the commands to offer: the report's own and, if it found problems, those that repair any problem of the
 * cluster. Customers read the report of one site, so that offers no repairs.
 */
async function findNext(
  context: PlanContext,
  cluster: Cluster,
  { findings, next = [] }: Pick<InspectionReport, "findings" | "next">,
  otherwise: string,
  isOfSite: boolean,
): Promise<readonly SuggestedCommand[]> {
  if (isFine(findings)) return next;
  if (isOfSite) return listNext(next, otherwise);
  const observation = await observeCluster(context, cluster, { disks: fileSystems });
  return listNext([...next, ...findRepairs(observation)], otherwise);
}

/**
 * Lists the commands that repair the problems of a cluster. Inspections are left out, because they would send people in
 * circles.
 */
export const findRepairs = (observation: ClusterObservation): SuggestedCommand[] =>
  helpfulCommands(observation).filter(({ command }) => !command.startsWith("/inspect "));

export const uniqueCommands = (commands: readonly SuggestedCommand[]): SuggestedCommand[] => [
  ...new Map(commands.map((one) => [one.command, one])).values(),
];

/** Removes duplicate commands and keeps at most `maxCommands`. If there are no commands, offers `otherwise`. */
export function listNext(commands: readonly SuggestedCommand[], otherwise: string): readonly SuggestedCommand[] {
  const found = uniqueCommands(commands);
  return found.length === 0 ? [{ command: otherwise, label: "Investigate" }] : found.slice(0, maxCommands);
}

/** Counts the problems for a step's line in the checklist: `3 problems.` The verdict names them. */
export function countFindings(findings: readonly Finding[]): string {
  const problems = findings.filter(({ level }) => level !== "note").length;
  return problems === 0 ? "No problems." : `${pluralize(problems, "problem")}.`;
}

function toResult({ findings, answer, explanation, lines = [], next = [], ...rest }: InspectionReport): HelpfulResult {
  const text = [...(explanation?.lines ?? remainingFindings(findings)), ...lines].join("\n");
  const problems = answer !== undefined && isFine(findings) ? undefined : summarizeFindings(findings);
  return {
    ok: isFine(findings),
    verdict: joinText([answer, problems], "; "),
    next,
    ...(explanation && { brief: { verdict: explanation.verdict } }),
    ...rest,
    ...(text !== "" && { text }),
  };
}
