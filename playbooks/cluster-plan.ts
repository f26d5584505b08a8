import { z } from "zod";
import { ClusterName } from "../src/core/cluster.ts";
import { Plan } from "../src/core/plan.ts";
import { playbook } from "../src/core/playbook.ts";
import { pluralize } from "../src/core/format.ts";
import { build } from "./cluster-build.ts";
import { planBuild } from "./steps/build/plan-build.ts";

/** Shows what a build would change; changes nothing. */
export const plan = playbook({
  name: "plan",
  command: "cluster plan",
  summary: "Preview a build: changes, costs and duration",
  access: "viewer",
  input: z.object({ cluster: ClusterName }),
  risk: "read",

  async run(run, { cluster: name }) {
    const plan = await run.step(
      { name: "plan", title: `Compare ${name} with its blueprint`, value: Plan },
      async (context) => {
        const value = await planBuild(context, name, build);
        return { sentence: value.summary, value };
      },
    );
    const columns = ["node", "item", "current", "planned"];
    const table = { columns, rows: toRows(plan) };
    return {
      ok: true,
      verdict: formatVerdict(plan),
      table,
      data: { creates: plan.creates.length, changes: plan.changes.length },
    };
  },
});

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

function formatVerdict({ summary, monthlyUsd, usualSeconds }: Plan): string {
  const cost = monthlyUsd === null ? "The monthly price is unknown." : `It costs $${monthlyUsd.toFixed(2)} a month.`;
  const time =
    usualSeconds === null ? "" : ` A build takes about ${pluralize(Math.ceil(usualSeconds / 60), "minute")}.`;
  return `${summary} ${cost}${time}`;
}
