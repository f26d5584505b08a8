import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { siteDatabase } from "#core/settings/hosted-site.ts";
import { listManyTables } from "#test/harness/database/many-tables.ts";
import { askPage } from "#test/harness/serving/load.ts";
import { release } from "#test/harness/update/old-version.ts";
import type { Input, StandaloneScenario } from "../scenario.ts";
import { openTwoSites, toDomain, withVisitors, type TwoSites } from "./many-sites/customers.ts";
import { timeFloor } from "./many-sites/floor.ts";
import { replacePhp } from "./many-sites/replace-php.ts";
import { measureSeconds, timeCommands } from "./many-sites/time-commands.ts";

const options = { rounds: { type: "string", default: "3" }, sites: { type: "string", default: "50" } } as const;
const parts = ["release", "two", "replace", "floor", "many"];
const tablesPerSite = 100;

const print = (part: string, figures: object) => console.log(JSON.stringify({ trial: "many-sites", part, ...figures }));

const timeBuild = (lab: TwoSites) =>
  withVisitors(["shop", "blog"], async () => ({
    seconds: await measureSeconds(() => lab.harness.type("/cluster build demo")),
  }));

/** What an operator needs in an emergency works on the nodes of the last release. */
async function helpBeforeBuild({ harness }: TwoSites): Promise<void> {
  const askStatus = async () => (await askPage(`https://${toDomain("shop")}/`)).status;
  await harness.type("/site pause demo shop 5m Maintenance");
  assert.equal(await askStatus(), 503);
  await harness.type("/site resume demo shop");
  assert.equal(await askStatus(), 200);
  await withVisitors(["shop", "blog"], () => harness.type("/site rollback demo blog"));
}

/** Adds sites by one build until there are so many, and gives each its tables. Returns the names of all. */
async function addSites(lab: TwoSites, count: number): Promise<string[]> {
  const added = Array.from({ length: count - lab.sites.length }, (_, at) => `client${at + 1}`);
  await lab.edit({ sites: [...lab.sites, ...added.map((name) => ({ name, domains: [toDomain(name)] }))] });
  print(`build of ${added.length} further sites`, await timeBuild(lab));
  await lab.upload(added);
  await lab.openSites();

  const names = [...lab.sites.map(({ name }) => name), ...added];
  const tables = listManyTables({ tables: tablesPerSite, partitions: 0 }).join("\n");
  const statements = tables.replaceAll("CREATE TABLE", "$& IF NOT EXISTS");
  for (const name of names) await lab.harness.sql(`USE ${siteDatabase({ name })};\n${statements}`);
  return names;
}

async function play({ values, positionals }: Input<typeof options>): Promise<void> {
  const unknown = positionals.find((part) => !parts.includes(part));
  if (unknown !== undefined) throw new RangeError(`${unknown} is no part; the parts are ${parts.join(", ")}.`);
  const isPlayed = (part: string) => positionals.length === 0 || positionals.includes(part);
  const rounds = Number(values.rounds);

  if (isPlayed("release")) {
    const program = fileURLToPath(new URL("many-sites/time-commands.ts", import.meta.url));
    const output = execFileSync(process.execPath, [program, release, values.rounds], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    print(`two sites with ${release}`, JSON.parse(output.toString().trim().split("\n").at(-1) ?? "") as object);
  }
  await using lab = await openTwoSites({});
  if (isPlayed("release")) await helpBeforeBuild(lab);
  print("update", await timeBuild(lab));
  if (isPlayed("two")) print("two sites", await timeCommands(lab, ["shop", "blog"], rounds));
  if (isPlayed("replace")) await replacePhp(lab);
  if (isPlayed("floor")) print("floor", await timeFloor(lab, rounds));
  if (isPlayed("many")) {
    const names = await addSites(lab, Number(values.sites));
    print(`${names.length} sites`, await timeCommands(lab, names, rounds));
  }
}

/**
 * `npm run trial -- many-sites [PART…] [--rounds 3] [--sites 50]` prints how long the commands for one site take. The part `release`
 * needs an empty lab, and the others need the cluster that it leaves.
 */
export const manySites: StandaloneScenario<typeof options> = {
  name: "many-sites",
  happens: "`/site add`, `/site change` and `/site pause` are timed with the last release, with two sites, and with 50",
  holds:
    "no request fails, a slow request survives a change of its site's PHP, and a setting that breaks a site is rolled back",
  minutes: 25,
  needs: "lab",
  run: "by name",
  options,
  play,
};
