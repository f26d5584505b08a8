// @module-tag ci
import { expect, test } from "vitest";
import { Blueprint } from "#core/cluster/cluster.ts";
import { builtStage } from "#test/integration/main/cluster-harness.ts";

const blog = {
  name: "blog",
  domains: ["blog.example.org", "www.blog.example.org"],
  editable: true,
  app: "wordpress",
  php: { memory_limit: "256M" },
  commands: { clear: { run: ["php", "clear.php"], risk: "reversible" } },
  cron: [
    { schedule: "* * * * *", run: ["php", "wp-cron.php"] },
    { schedule: "0 3 * * *", run: ["php", "a.php"] },
  ],
};
const harness = await builtStage(null, (blueprint) => Blueprint.parse({ ...blueprint, sites: [blog] }));

test.each([
  ['cron="0 4 * * * php a.php"', []],
  ['cron="0 3 * * * php b.php"', ["job php a.php"]],
  ['cron="none; 0 3 * * * php a.php"', ["job php wp-cron.php"]],
  ['commands="clear: php clear.php; tidy: php tidy.php"', []],
  ['commands="clear: php drop.php"', ["setting commands.clear.risk"]],
  ['commands="tidy: php tidy.php" php="display_errors = off"', ["setting commands.clear", "setting memory_limit"]],
  [
    "shared=media domains=blog.example.org",
    ["setting shared=wp-content/uploads", "setting domains=www.blog.example.org"],
  ],
])("the plan of %s declares what it drops", async (options, dropped) => {
  const { runId } = await harness.type(`/site change demo blog ${options}`, ["no"]);
  const losses = (await harness.readPlan(runId))?.losses;
  expect(losses?.map((loss) => `${loss.kind} ${"name" in loss ? loss.name : ""}`)).toEqual(dropped);
});

test("the plan says that the application's job stays, and how to remove it", async () => {
  const { asked } = await harness.type('/site change demo blog cron="0 5 * * * php c.php"');
  expect(asked[0]?.question?.notes).toContain(
    "own job “php wp-cron.php” stays; to remove it, begin the list with “none;”",
  );
  const [site] = (await harness.clusters().blueprint("demo"))?.sites ?? [];
  expect(site?.cron?.map(({ run }) => run[1])).toEqual(["wp-cron.php", "c.php"]);
});

test("a build warns once of a list in nonet.yaml that replaces the application's job", async () => {
  const own = { schedule: "0 3 * * *", run: ["php", "a.php"] };
  const lists = { lacks: [own], repeats: blog.cron, declines: [], plain: undefined };
  const added = Object.entries(lists).map(([name, cron]) => ({
    name,
    domains: [`${name}.example.org`],
    app: "wordpress",
    ...(cron && { cron }),
  }));
  await harness.close();
  await harness.reopen((blueprint) => Blueprint.parse({ ...blueprint, sites: [blog, ...added] }));
  const build = async () => (await harness.readPlan((await harness.type("/cluster build demo")).runId))?.warnings ?? [];
  expect(await build()).toEqual([expect.stringMatching(/^The “cron” setting of lacks replaces .*"wp-cron\.php"/)]);
  expect(await build()).toEqual([]);
});
