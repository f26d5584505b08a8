// @module-tag ci
import { readdirSync } from "node:fs";
import { expect, it, onTestFinished } from "vitest";
import { freshDir } from "#test/harness/engine.ts";
import { openBotOnSimulatedNodes } from "#test/harness/bot/simulated-bot.ts";
import { onBothStores } from "#test/harness/store/stores.ts";
import { listSafeguards } from "#cli/list-safeguards.ts";
import { readConfig } from "#config/config.ts";
import { Blueprint } from "#core/cluster/cluster.ts";

const declined = ["alerts", "mentions", "watchdog", "network", "certificates"];
const clusters = [Blueprint.parse({ name: "demo", operators: ["198.51.100.7/32"], declined })];
const listNames = (text = "") => text.match(/(?<=^- )\w+(?=:)/gm);

async function askDoctor(location: object): Promise<string> {
  const config = { ...(await readConfig({ NONET_CONFIG: "/dev/null" }, [])), clusters, ...location };
  return (await listSafeguards(config, process.env, false)).join("\n");
}

it("the first build, the status and the doctor agree on what is missing", { timeout: 180_000 }, async () => {
  const stateDir = freshDir();
  const { type, close } = await openBotOnSimulatedNodes(stateDir, { declined, backup: undefined, mail: undefined });
  onTestFinished(close);
  const first = await type("/cluster build demo");
  expect([first.ok, listNames(first.text)]).toEqual([true, null]);
  expect(first.text?.split("\n").at(-1)).toBe("Missing before production: service, sheet, mail.");
  const { text = "" } = await type(first.next?.at(-1)?.command ?? "");
  expect(listNames(text)).toEqual(["service", "sheet", "mail"]);
  expect(await askDoctor({ stateDir })).toContain(text);
  expect((await type("/cluster build demo")).text ?? "").not.toContain("production");

  await type("/backup disable demo");
  expect(listNames(await askDoctor({ stateDir }))).toEqual(["service", "backups", "sheet", "mail"]);
  await type("/backup enable demo");
  expect(listNames(await askDoctor({ stateDir }))).toEqual(["service", "sheet", "mail"]);
  const word = /word of this sheet is (\w+)/.exec(JSON.stringify(await type("/backup sheet demo")))?.[1];
  await type(`/backup sheet demo word=${word}`);
  expect(listNames(await askDoctor({ stateDir }))).toEqual(["service", "mail"]);
  expect(await type("/cluster status demo")).toMatchObject({
    ok: true,
    verdict: "consistent",
    data: { missing: ["service", "mail"] },
    text: expect.stringMatching(/^Missing before production: service, mail\. Run nonet doctor/m),
  });
});

onBothStores(({ location }) => {
  it("the doctor goes by the file before the first start, and creates nothing", async () => {
    const empty = await location();
    expect(listNames(await askDoctor(empty))).toEqual(["service", "sheet", "mail"]);
    expect(readdirSync(empty.stateDir)).toEqual([]);
  });
});
