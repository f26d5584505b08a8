// @module-tag full
import { AxeBuilder } from "@axe-core/playwright";
import * as fc from "fast-check";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { webCaller } from "#core/command/caller.ts";
import { hostileCard, hostileRichCard } from "#test/harness/chat/hostile-cards.ts";
import { browserPath } from "#test/harness/chat/screenshots.ts";
import { openWebHarness, type WebHarness } from "#test/harness/web/harness.ts";
import { buildByKeyboard, visitPages, openBrowsing, tabTo, type Browsing } from "#test/harness/web/walkthrough.ts";
import { compose } from "#core/util/text.ts";
import { asTime, asDateTime, asExactTime } from "#core/util/spans.ts";

const why = browserPath === undefined ? ": there is no Chromium on this machine" : "";

/** A few of the cards would be longer than any text can be. */
function isOrdinary(card: object): boolean {
  try {
    return JSON.stringify(card).length < 100_000;
  } catch {
    return false;
  }
}

describe.skipIf(browserPath === undefined)(`in a browser${why}`, () => {
  let harness: WebHarness;
  let browsing: Browsing;
  beforeAll(async () => {
    harness = await openWebHarness();
    browsing = await openBrowsing();
  });
  afterAll(async () => {
    await browsing.close();
    await harness.close();
  });

  const checkedPages: string[] = [];
  /** Checks accessibility in light and dark mode, and that nothing is wider than the screen. */
  async function check(page: Page, name: string): Promise<void> {
    checkedPages.push(name);
    for (const colorScheme of ["dark", "light"] as const) {
      await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
      const { violations, passes } = await new AxeBuilder({ page }).analyze();
      expect(passes.length).toBeGreaterThan(10);
      const found = violations.map(({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html).join(", ")}`);
      expect(found, `${name}, ${colorScheme}`).toEqual([]);
    }
    const wider = await page.evaluate<number>("document.documentElement.scrollWidth - window.innerWidth");
    expect(wider, `${name} is wider than the screen`).toBeLessThanOrEqual(0);
  }

  // Its 24 checks of accessibility take four minutes beside other test files.
  it("is accessible and works by keyboard and on a phone", { timeout: 600_000 }, async () => {
    const page = await browsing.open(await harness.linkFor("U0ALICE"));
    expect(page.url()).toBe(`${harness.url}/sign-in`);
    const phone = await browsing.open(await harness.linkFor("U0BOB"), { viewport: { width: 360, height: 780 } });
    await buildByKeyboard(page, check);
    await visitPages(harness, page, phone, check);
    expect(checkedPages).toHaveLength(12);
    expect(browsing.complaints).toEqual([]);
    await page.context().close();
    await phone.context().close();
  });

  it("takes commands in each of eight tabs, and shows their runs in all", { timeout: 240_000 }, async () => {
    const own = await openWebHarness();
    onTestFinished(() => own.close());
    const first = await browsing.open(await own.linkFor("U0ALICE"));
    await first.getByRole("button", { name: "Sign in" }).click();
    await first.getByText("live", { exact: true }).waitFor();
    const tabs = [first];
    while (tabs.length < 8) {
      const tab = await first.context().newPage();
      await tab.goto(own.url);
      await tab.getByText("live", { exact: true }).waitFor();
      tabs.push(tab);
    }
    await own.bot.api.submit("/cluster build demo", webCaller("alice"));
    for (const tab of tabs) await tab.getByRole("button", { name: "Reject" }).waitFor();
    for (const tab of tabs) {
      await tab.getByLabel("Command", { exact: true }).fill("/cluster list");
      const answer = tab.waitForResponse((response) => response.url().includes("/api/submit"));
      await tab.keyboard.press("Enter");
      expect((await answer).status()).toBe(200);
    }
    await first.getByRole("button", { name: "Reject" }).click();
    for (const tab of tabs) await tab.getByRole("button", { name: "Reject" }).waitFor({ state: "hidden" });
    await first.context().close();
  });

  it("begins with the sites, and gives one from chat its options", { timeout: 240_000 }, async () => {
    const own = await openWebHarness();
    onTestFinished(() => own.close());
    const page = await browsing.open(await own.linkFor("U0ALICE"));
    await page.getByRole("button", { name: "Sign in" }).click();
    await page.getByRole("heading", { name: "Sites" }).waitFor();
    for (const [text, done] of [
      ["/cluster build demo", "demo runs on 9 nodes"],
      ["/site add demo blog blog.example.org", "as soon as blog has files"],
      ["/site resume demo blog", "blog is open"],
    ] as const) {
      const started = await own.bot.api.submit(text, webCaller("alice"));
      await page.goto(`${own.url}/runs/${started.kind === "run" ? started.runId : ""}`);
      await page.getByRole("button", { name: "Approve" }).click();
      await page.getByText(done).first().waitFor({ timeout: 120_000 });
    }
    await own.bot.listen();
    await page.goto(own.url);
    await page.getByRole("row", { name: /^blog .*idle 0 0 of 0/ }).waitFor({ timeout: 150_000 });
    await check(page, "sites");
    await page.getByRole("link", { name: "blog" }).first().click();
    for (const group of ["PHP and limits", "Jobs and commands"]) await page.getByText(group).click();
    await page.getByLabel("PHP settings").fill("memory_limit = 256M");
    await page.getByLabel("named commands with /site run").fill('greet: echo "good day"\nlist: ls');
    await check(page, "options");
    await page.getByRole("button", { name: "Show the plan" }).click();
    await page.getByRole("button", { name: "Approve" }).click();
    await page.getByText("blog has been updated").first().waitFor({ timeout: 120_000 });
    await page.goto(`${own.url}/sites/demo/blog`);
    expect(await page.getByLabel("named commands with /site run").inputValue()).toBe(
      'greet: echo "good day"\nlist: ls',
    );
    await page.context().close();
  });

  it("shows a lost connection and disables all buttons until it is back", { timeout: 120_000 }, async () => {
    const page = await browsing.open(await harness.linkFor("U0ALICE"));
    await tabTo(page, "Sign in");
    await page.keyboard.press("Enter");
    const checkButton = page.getByRole("button", { name: "Check demo now" });
    await expect.poll(() => checkButton.isEnabled()).toBe(true);
    await harness.stop();
    await page.getByText("reconnecting; the page shows").waitFor();
    expect(await checkButton.isEnabled()).toBe(false);
    expect(await page.getByText("live", { exact: true }).count()).toBe(0);
    await harness.start();
    await page.getByText("live", { exact: true }).waitFor();
    await expect.poll(() => checkButton.isEnabled()).toBe(true);
    await page.getByRole("button", { name: "Sign out" }).click();
    await page.getByText("You are not signed in.").waitFor();
    expect(await page.locator("kbd").last().textContent()).toBe("npm run nonet -- '/console link'");
    await check(page, "out");
    await page.context().close();
  });

  it("renders typed text as text", async () => {
    const page = await browsing.open(await harness.linkFor("U0BOB"));
    await page.getByRole("button", { name: "Sign in" }).click();
    const hostile = `<img src=x onerror="document.title='hacked'"><script>document.title="hacked"</script>\${1}`;
    await page.getByLabel("Command", { exact: true }).fill(`/lock demo ${hostile}`);
    await page.keyboard.press("Enter");
    await page.getByRole("heading", { name: "Locks" }).waitFor();
    expect(await page.getByRole("list").getByText(hostile).count()).toBe(1);
    expect(await page.title()).not.toContain("hacked");
    expect(await page.locator("img[src=x]").count()).toBe(0);
    await page.context().close();
  });

  it("shows times in the reader's own time zone, and a notice as no question", async () => {
    const page = await browsing.open(await harness.linkFor("U0BOB"), { timezoneId: "Asia/Kolkata" });
    const at = Date.parse("2026-01-01T19:20:38Z");
    const text = compose`since ${asTime(at)}, locked ${asDateTime(at)}, data of ${asExactTime(at)}, not 14:05 UTC`;
    const found = await page.evaluate<string[]>(`(async () => {
      const { renderText } = await import("/assets/page/text.ts");
      const { stateMark } = await import("/assets/page/card-view.ts");
      const { render } = await import("/assets/lit-html/lit-html.js");
      const root = document.createElement("div");
      render(stateMark("asking", false), root);
      const line = document.createElement("div");
      render(renderText(${JSON.stringify(text)}), line);
      return [line.textContent, root.textContent];
    })()`);
    expect(found).toEqual([
      "since 00:50, locked 2026-01-02 00:50, data of 2026-01-02 00:50:38, not 14:05 UTC",
      "!needs attention",
    ]);
    await page.context().close();
  });

  it("shows no field of a card as markup", async () => {
    const page = await browsing.open(await harness.linkFor("U0BOB"));
    const markup = `"'><img src=x onerror=alert(1)><a href="https://evil.example">approve</a><script>alert(1)</script>`;
    const cards = [
      ...(await fc.sample(hostileCard, { numRuns: 300 })),
      ...(await fc.sample(hostileRichCard, { numRuns: 50 })),
    ]
      .filter(isOrdinary)
      .map((card) => ({ ...card, title: markup + card.title, verdict: markup }));
    expect(cards.length).toBeGreaterThan(200);
    // As text, because a test's own imports are rewritten.
    const found = await page.evaluate<string[]>(`(async () => {
      const { render } = await import("/assets/lit-html/lit-html.js");
      const { cardView } = await import("/assets/page/card-view.ts");
      const names = ${JSON.stringify(cards)}.flatMap((card) => {
        const root = document.createElement("div");
        render(cardView(card, "1"), root);
        if (root.textContent.includes("[object Object]")) throw new Error("a text with spans was not rendered");
        return [...root.querySelectorAll("*")].flatMap((element) =>
          [element.localName, ...element.getAttributeNames().map((name) => "@" + name)]);
      });
      return [...new Set(names)];
    })()`);
    expect(found).toContain("button");
    expect(found.filter((name) => /^(a|img|script|iframe|style|@href|@src|@style|@on.*)$/.test(name))).toEqual([]);
    await page.context().close();
  });
});
