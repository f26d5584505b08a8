import { completePlan, isEmptyPlan, Plan, describePlan } from "#core/run/plan.ts";
import { playbook } from "#core/run/playbook.ts";
import { shortenPlan } from "#core/run/shorten-plan.ts";
import { pluralize } from "#core/util/format.ts";
import { plainText } from "#core/util/text.ts";
import { build } from "./cluster-build.ts";
import { planBuild } from "./steps/plan-build.ts";
import { describeImpact } from "#core/cards/impact.ts";
import { formatPlanDiff, formatPrice } from "#core/cards/plan-lines.ts";
import { summarizePlan } from "#core/cards/plan-summary.ts";
import { joinLines } from "../steps/join-text.ts";
import { splitIntoLines } from "#core/cluster/split-change.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { warnIf } from "#core/cards/result-state.ts";
import { loadBlueprint } from "../steps/load-cluster.ts";
import { hideProgramArguments } from "./steps/hide-program-arguments.ts";

/** Shows what a build would change; changes nothing. */
export const plan = playbook({
  name: "plan",
  command: "cluster plan",
  summary: "Preview a build: changes, costs and duration",
  access: "viewer",
  input: clusterInput,
  risk: "read",

  async run(run, { cluster: name }) {
    const step = { name: "plan", title: `Compare ${name} with its blueprint`, value: Plan };
    const plan = await run.step(step, async (context) => {
      const whole = completePlan(build, { cluster: name }, await planBuild(context, name, true));
      const [built, wanted] = await Promise.all([run.services.clusters.applied(name), loadBlueprint(context, name)]);
      const value = shortenPlan(hideProgramArguments(whole, built?.sites ?? [], wanted.sites));
      return { sentence: value.summary, value };
    });
    const columns = ["node", "item", "current", "planned"];
    const listed = referToRepeatedTexts(plan);
    const byLines = listed.changes.map((one) => ({ ...one, changes: one.changes.flatMap(splitIntoLines) }));
    const table = { columns, rows: toRows(listed), card: { columns, rows: toRows({ ...plan, changes: byLines }) } };
    const data = { creates: plan.creates.length, changes: plan.changes.length };
    // Scripts read the table; people get what the card of a build shows.
    const verdict = formatVerdict(plan);
    const brief = { verdict: formatVerdict({ ...plan, explanation: [] }), table: { columns, rows: [] } };
    const result = warnIf((plan.warnings ?? []).length > 0, { ok: true, verdict, brief, table, data } as const);
    if (isEmptyPlan(plan)) return result;
    const { lines, minor } = summarizePlan(plan);
    return {
      ...result,
      text: joinLines(`Impact: ${plainText(describeImpact({ losses: [], ...plan }))}`, ...lines, ...minor),
      diff: formatPlanDiff(plan),
      next: [{ command: `/cluster build ${name}`, label: "Build" }],
    };
  },
});

/** Nodes of a role mostly have the same files. A change of several lines is written out for the first of them only. */
function referToRepeatedTexts(plan: Plan): Plan {
  const firstNodes = new Map<string, string>();
  const changes = plan.changes.map((planned) => ({
    ...planned,
    changes: planned.changes.map((change) => {
      if (!change.want.includes("\n")) return change;
      const first = firstNodes.getOrInsert(JSON.stringify([planned.operation, planned.key, change]), planned.node);
      const want = `as on ${first}`;
      return first === planned.node ? change : { ...change, have: change.have === null ? null : want, want };
    }),
  }));
  return { ...plan, changes };
}

function toRows({ creates, changes }: Plan): string[][] {
  return [
    ...creates.map(({ node, region, type, monthlyUsd }) => [
      node,
      "machine",
      "none",
      `${type} in ${region}, ${monthlyUsd === null ? "price unknown" : `$${monthlyUsd.toFixed(2)} a month`}`,
    ]),
    ...changes.flatMap(({ node, operation, key, changes: fields }) =>
      fields.map(({ field, have, want }) => [node, `${operation} ${key} ${field}`, have ?? "none", want]),
    ),
  ];
}

function formatVerdict(plan: Plan): string {
  const { usualSeconds } = plan;
  const time =
    usualSeconds === null ? "" : ` A build takes about ${pluralize(Math.ceil(usualSeconds / 60), "minute")}.`;
  return `${describePlan(plan)} ${describeCost(plan)}${time}`;
}

/** The `cost` of a build begins with the cluster's total, and adds what is billed apart from it. */
function describeCost({ monthlyUsd, cost = formatPrice(monthlyUsd) }: Plan): string {
  return monthlyUsd === null ? `The monthly price is ${cost}.` : `It costs ${cost}.`;
}
