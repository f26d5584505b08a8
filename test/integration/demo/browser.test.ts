// @module-tag full
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { chromium, type Locator } from "playwright-core";
import { expect, test } from "vitest";
import { startDemo } from "#test/harness/demo/process.ts";
import { openDemoPage, type Chat, type Visitor } from "#test/harness/demo/visitor.ts";
import { browserPath } from "#test/harness/chat/screenshots.ts";

const readme = readFileSync(new URL("../../../docs/README.md", import.meta.url), "utf8");
const listCommands = (text: string) => [...text.matchAll(/`(\/[^`]+)`/g)].map(([, line = ""]) => line);
const hosting = readme.indexOf("\n## Host sites");

/** The button, and a word that both its alert and its diff must have. */
type Fault = readonly [button: string, shows: RegExp];

/** Two demos share the work. Each takes turns between the tabs. */
const shares = [
  {
    viewport: { width: 1280, height: 800 },
    faults: [["Add a stray firewall rule", /3306/]] satisfies Fault[],
    // The first is the build.
    commands: listCommands(readme.slice(0, hosting)).slice(1),
  },
  {
    viewport: { width: 390, height: 844 },
    faults: [
      ["Stop replication", /db2/],
      ["Cut the power of the active database", /db1/],
      ["Fill a disk", /web2/],
    ] satisfies Fault[],
    commands: [...listCommands(readme.slice(hosting)), "/cluster status demo"],
  },
];

/** With `NONET_WALK=all`, each width gets every fault and every command. */
const walks =
  process.env["NONET_WALK"] === "all"
    ? shares.map(({ viewport }) => ({
        viewport,
        faults: shares.flatMap(({ faults }): Fault[] => faults),
        commands: shares.flatMap(({ commands }) => commands),
      }))
    : shares;

/** `SCREENSHOTS=FOLDER` keeps a picture of each step, to look at. */
const folder = process.env["SCREENSHOTS"];

async function checkLayout({ page, chat }: Visitor, name: string): Promise<void> {
  const file = `${page.viewportSize()?.width}-${name.replaceAll(/\W+/g, "-")}.png`;
  if (folder !== undefined) await page.screenshot({ path: join(folder, file) });
  for (const root of [page.locator("html"), chat.locator("html")])
    expect([name, await root.evaluate((html) => html.scrollWidth - html.clientWidth)]).toEqual([name, 0]);
}

const expectState = async (card: Locator, symbol: string) =>
  expect(await card.innerText()).toMatch(new RegExp(`^[^✓❌]*${symbol}`));

/** The symbol of a command's result, as a pattern. The sample shop has a slow page, which is bad news. */
function findSymbol(line: string): string {
  if (/^\/site logs .* slow/.test(line)) return "⚠";
  return /capacity|sessions/.test(line) ? "[✓⚠]" : "✓";
}

async function breakAndRepair(visitor: Visitor, [button, shows]: Fault): Promise<void> {
  const { page } = visitor;
  await page.getByRole("button", { name: button }).click();
  await visitor.reach("repair");
  await page.locator(".node.broken, .node.off").waitFor();
  const alerts = visitor.findAlerts().filter({ hasText: shows });
  await alerts.first().waitFor();
  await checkLayout(visitor, `${button} alert`);
  const [inspect = "", repair = ""] = await page.locator("#commands .command").allInnerTexts();
  const diff = await visitor.follow(inspect, async () => {
    await page.getByRole("button", { name: inspect }).click();
    const box = visitor.chat.getByRole("textbox", { name: "Message" });
    await expect.poll(() => box.inputValue()).toBe(inspect);
    await box.press("Enter");
  });
  expect(await diff.innerText()).toMatch(shows);
  expect(await diff.innerText()).toContain("❌");
  await checkLayout(visitor, `${button} diff`);
  const id = await alerts
    .first()
    .evaluate((one) => (one.id === "" ? `[data-ts="${one.dataset["ts"]}"]` : `#${one.id}`));
  const alert = visitor.chat.locator(`main article${id}`);
  await expectState(await visitor.follow(repair, () => alert.locator("button.primary").first().click()), "✓");
  await alert.filter({ hasText: "✓" }).waitFor();
  await visitor.findAlerts().first().waitFor({ state: "detached" });
  await visitor.reach("explore");
  await checkLayout(visitor, `${button} clear`);
}

/** A run for later must not switch the buttons of the faults off. */
async function bookFailover({ chat }: Visitor): Promise<void> {
  const box = chat.getByRole("textbox", { name: "Message" });
  await box.fill("/failover lb prod in 20 hours");
  await box.press("Enter");
  const approve = chat.getByRole("button", { name: /^Approve/ });
  await approve.click();
  await approve.waitFor({ state: "detached" });
}

/** Slack refuses `/help` before the bot hears of it, so the page leads on. */
async function askForHelp(visitor: Visitor): Promise<void> {
  const { page, chat } = visitor;
  await visitor.switchTo("Slack");
  const box = chat.getByRole("textbox", { name: "Message" });
  await box.fill("/help failover");
  await box.press("Enter");
  await visitor.findMessages(/\/help is not a valid command/).waitFor();
  const proposal = page.getByRole("button", { name: "/nonet help failover" });
  await proposal.waitFor();
  await checkLayout(visitor, "help");
  await proposal.click();
  await expect.poll(() => box.inputValue()).toBe("/nonet help failover");
  await box.press("Enter");
  await visitor.findMessages(/\/failover region/).waitFor();
}

/** A second fault strikes while the first lasts, and a third one cannot. */
async function overlapFaults(visitor: Visitor): Promise<void> {
  const { page } = visitor;
  await page.getByRole("button", { name: "Fill a disk" }).click();
  await visitor.reach("repair");
  await page.getByRole("button", { name: "Add a stray firewall rule" }).click();
  await page.getByText("2 faults at once").waitFor();
  await page.getByRole("button", { name: "Fill a disk", disabled: true }).click({ force: true });
  await page.locator("#refusal").getByText("The disk of web2 is already full.").waitFor();
  await checkLayout(visitor, "two faults");
  for (const line of await page.locator("#commands .command").allInnerTexts()) await visitor.run(line);
  await visitor.reach("explore");
}

async function sendRush(visitor: Visitor): Promise<void> {
  await visitor.page.getByRole("button", { name: "Send a rush of visitors" }).click();
  await visitor.reach("repair");
  await visitor.findAlerts().first().waitFor();
  await checkLayout(visitor, "rush alert");
  const card = await visitor.run(await visitor.page.locator("#commands .command").innerText());
  await card.locator("img").first().waitFor();
  await checkLayout(visitor, "rush capacity");
  const advice = card.getByRole("button", { name: /\$\d+/ });
  await expectState(await visitor.follow("/cluster scale", () => advice.click()), "✓");
  await visitor.findAlerts().first().waitFor({ state: "detached" });
  await visitor.reach("explore");
}

test.skipIf(browserPath === undefined).concurrent.for(walks)(
  "at $viewport.width pixels, each fault leads to the all-clear, and the commands of the README end well",
  { timeout: 900_000 },
  async ({ viewport, faults, commands }) => {
    expect(commands.length).toBeGreaterThan(6);
    await using demo = await startDemo();
    await using browser = await chromium.launch({ executablePath: browserPath ?? "", args: ["--no-sandbox"] });
    const visitor = await openDemoPage(browser, demo.url, viewport);
    const { page } = visitor;
    let turn = viewport.width > 400 ? 0 : 1;
    const takeTurns = () => visitor.switchTo((["Slack", "Discord"] satisfies Chat[])[turn++ % 2] ?? "Slack");
    try {
      expect(await page.locator(".node.planned").count()).toBe(9);
      await page.getByText("are simulated").waitFor();
      await checkLayout(visitor, "welcome");
      await askForHelp(visitor);
      await takeTurns();
      await expectState(await visitor.run("/cluster build"), "✓");
      await visitor.reach("explore");
      expect(await page.locator(".node.active").count()).toBe(3);
      for (const fault of faults) {
        await takeTurns();
        await breakAndRepair(visitor, fault);
      }
      await overlapFaults(visitor);
      await bookFailover(visitor);
      await sendRush(visitor);
      for (const [at, line] of commands.entries()) {
        // Each turn loads the whole channel.
        if (at % 3 === 0) await takeTurns();
        // One for later ends only then, so it runs now.
        await expectState(await visitor.run(line.replace(/ tonight$/, "")), findSymbol(line));
        await checkLayout(visitor, line);
      }
      await visitor.reach("explore");
    } catch (error) {
      const last = (await visitor.chat.locator("main article").allInnerTexts()).at(-1);
      throw new Error(`The last message is: ${last}`, { cause: error });
    }
    const [webConsole] = await Promise.all([page.waitForEvent("popup"), page.getByText("Web console").click()]);
    await webConsole
      .getByText("visitor")
      .or(webConsole.getByRole("button", { name: "Sign in" }))
      .first()
      .waitFor();
    expect(visitor.errors).toEqual([]);
  },
);
