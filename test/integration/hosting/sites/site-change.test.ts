// @module-tag ci
import { expect, test } from "vitest";
import { formatPlan } from "#core/cards/plan-lines.ts";
import { Blueprint } from "#core/cluster/cluster.ts";
import { sftpUserExample } from "#core/settings/sftp-user.ts";
import { dayMs } from "#core/util/time-units.ts";
import { builtStage } from "#test/integration/main/cluster-harness.ts";

const { key } = sftpUserExample;
const shop = {
  name: "shop",
  domains: ["shop.example.org"],
  source: { git: "https://git.example.org/shop.git" },
  commands: { status: ["php", "status.php"], clear: { run: ["php", "clear.php"], risk: "reversible" } },
  workers: [{ run: ["php", "queue.php"] }],
  files: [{ ...sftpUserExample, name: "carol" }],
};
const withShop = (keys: object) => (blueprint: Blueprint) =>
  Blueprint.parse({ ...blueprint, sites: [{ ...shop, ...keys }] });
const harness = await builtStage(null, withShop({}));

const readShop = async (state: "blueprint" | "applied" = "blueprint") =>
  (await harness.clusters()[state]("demo"))?.sites[0];

async function readPlan(options: string) {
  const { runId } = await harness.type(`/site change demo shop ${options}`, ["no"]);
  const plan = await harness.readPlan(runId);
  if (plan === undefined || plan === null) throw new Error(`${options} has no plan`);
  const own = plan.changes.filter(({ operation }) => /^site (?:option|entry)/.test(operation));
  return { ...plan, lines: formatPlan({ ...plan, changes: own }).map((line) => line.slice(2)) };
}

async function editFile(keys: object): Promise<void> {
  await harness.close();
  await harness.reopen(withShop(keys));
}

test("the plan names each entry that comes, goes or changes, and what is lost", async () => {
  const plan = await readPlan(
    'commands="+failed: php failed.php; -status" workers="-php queue.php" files=-carol uploadMb=256 ref=next',
  );
  expect(plan.lines.toSorted()).toEqual([
    "Add to the commands of shop: failed: php failed.php",
    `Remove from the SFTP keys of shop: carol (key …${key.slice(-12)}) from 198.51.100.0/24, with no expiry`,
    "Remove from the commands of shop: status: php status.php",
    "Remove from the queue workers of shop: php queue.php",
    "Set the branch of shop to “next” (now “main”)",
    "Set the upload limit of shop to 256 MB (now the default)",
  ]);
  expect(plan.losses).toEqual([
    { kind: "key", site: "shop", name: "carol for SFTP" },
    { kind: "job", site: "shop", name: "php queue.php" },
    { kind: "setting", site: "shop", name: "commands.status" },
  ]);
  expect(plan.impact).toBe("No outage expected.");
});

test.each([
  ['commands="+tidy: php tidy.php; +flush: php clear.php" php="+memory_limit = 64M" check=/up', "reversible"],
  ["files=-carol mailHourly=10 uploadMb=8 phpWorkers=5", "reversible"],
  ['commands="+status (reversible): php status.php"', "outage"],
  [`files="+alice ${key} from 198.51.100.0/24"`, "outage"],
  [`files="+carol ${key} from 0.0.0.0/0"`, "outage"],
  ["repository=https://git.example.org/other.git", "outage"],
  ['build="+php build.php"', "outage"],
  ["storageMb=5GB", "outage"],
  ["mailFrom=other@example.org", "outage"],
  ["mailHourly=5000", "outage"],
])("%s has the risk %s, which decides whether a second person approves", async (options, risk) => {
  expect((await readPlan(options)).risk).toBe(risk);
});

test("a key for a week ends at the moment that its plan names", async () => {
  const { runId, result } = await harness.type(
    `/site change demo shop files="+alice ${key} from 192.0.2.0/24 for 7d" migrate="+php migrate.php"`,
  );
  const [carol, alice] = (await readShop("applied"))?.files ?? [];
  expect([carol?.name, Math.round((Date.parse(alice?.until ?? "") - Date.now()) / dayMs)]).toEqual(["carol", 7]);
  expect((await harness.readPlan(runId))?.input).toMatchObject({
    files: expect.stringContaining(`until ${alice?.until}`),
  });
  expect(result).toMatchObject({
    text: expect.stringContaining("sftp -P"),
    next: [{ command: "/site deploy demo shop" }],
  });
});

test.each([
  ["commands=-nothing", "commands: “nothing” cannot be removed, because it is not in the list."],
  [`files="+bob ${key} from 192.0.2.0/24 until 2020-01-01"`, "the key of bob would expire in the past"],
  ["storageMb=lots", "storageMb: give a whole number from 100 to 10,000,000, or default."],
])("%s is refused before there is a run", async (options, why) => {
  expect(await harness.refuse(`/site change demo shop ${options}`)).toContain(why);
});

test("an addition is applied to the list as it is when its run starts", async () => {
  const waiting = await harness.start('/site change demo shop php="+max_input_vars = 3000"');
  await harness.waitForQuestion(waiting);
  await harness.type('/site change demo shop php="+memory_limit = 256M"');
  await harness.finishRun(waiting);
  expect((await readShop())?.php).toEqual({ max_input_vars: "3000", memory_limit: "256M" });
});

test("a change after which the check page is not found is taken back", async () => {
  const script = harness.script();
  script.facts = {
    get "site answer"() {
      return { status: script.changes.some((change) => change.startsWith("web1")) ? 404 : 200, complaint: null };
    },
  };
  const { runId } = await harness.type("/site change demo shop documentRoot=docs");
  expect(await harness.readFailure(runId)).toMatchObject({
    code: "check_fails",
    state: expect.stringContaining("The site has its former options again."),
  });
  expect(script.changes.filter((change) => change.startsWith("web2 /etc"))).toEqual([]);
  harness.resetScript();
  expect((await harness.type("/cluster plan demo")).result.verdict).toContain("No changes");
  expect(await readShop()).not.toHaveProperty("documentRoot");
});

test("the last change of an option wins, and the plan of a build says when that is the file's", async () => {
  await harness.type("/site change demo shop uploadMb=256 mailHourly=10");
  await editFile({ uploadMb: 128 });
  expect(await readShop()).toMatchObject({ uploadMb: 128, mail: { hourly: 10 } });

  // A command leaves the edit to the build, and cannot undo it without an approval.
  await harness.type("/site workers demo shop 7");
  expect(await readShop("applied")).toMatchObject({ uploadMb: 256, phpWorkers: 7 });
  expect(await readPlan("uploadMb=256")).toMatchObject({ risk: "outage" });

  const { runId } = await harness.type("/cluster build demo");
  expect((await harness.readPlan(runId))?.warnings).toEqual([
    "An edit of nonet.yaml replaces what was set in chat as the upload limit of shop: 256 MB becomes 128 MB.",
  ]);

  const before = await readShop();
  const { data } = (await harness.ask("/cluster export demo")).result;
  await harness.close();
  await harness.reopen(() => Blueprint.parse((data as { clusters: unknown[] }).clusters[0]));
  expect([await readShop(), await readShop("applied")]).toEqual([before, before]);
});
