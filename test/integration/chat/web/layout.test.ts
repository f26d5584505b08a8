// @module-tag full
import { expect, onTestFinished, test } from "vitest";
import { webCaller } from "#core/command/caller.ts";
import { browserPath } from "#test/harness/chat/screenshots.ts";
import { openWebHarness } from "#test/harness/web/harness.ts";
import { openBrowsing } from "#test/harness/web/walkthrough.ts";

const viewport = { width: 390, height: 664 };

/** Runs in the page. The title and the buttons do not count. */
const listBoldClasses = `[...document.querySelectorAll("article :not(h1, button, .mark, .mark *)")]
  .filter((element) => getComputedStyle(element).fontWeight > 400)
  .map((element) => element.className)`;

test.skipIf(browserPath === undefined)(
  "a phone shows the bold verdict of a plan together with its buttons, and the status of a site on its page",
  { timeout: 240_000 },
  async () => {
    const harness = await openWebHarness();
    onTestFinished(() => harness.close());
    const browsing = await openBrowsing();
    onTestFinished(() => browsing.close());
    const page = await browsing.open(await harness.linkFor("U0ALICE"), { viewport });
    await page.getByRole("button", { name: "Sign in" }).click();
    await page.getByText("live", { exact: true }).waitFor();
    await page.getByLabel("Command", { exact: true }).fill("/cluster build demo");
    await page.keyboard.press("Enter");
    await page.waitForURL("**/runs/*");

    const approve = page.getByRole("button", { name: "Approve" });
    const box = await approve.boundingBox();
    expect(box && box.y + box.height).toBeLessThan(viewport.height);
    expect(await page.evaluate(listBoldClasses)).toEqual(["verdict"]);
    await approve.click();
    await page.locator("h1 .mark.done").waitFor({ timeout: 120_000 });
    const parts = await page.evaluate(
      '[...document.querySelectorAll("article > :is(pre, dl, ol, picture)")].map((part) => part.localName)',
    );
    expect(parts, "the result, the facts, the steps and their timeline").toEqual(["pre", "dl", "ol", "picture"]);

    const status = page.getByRole("region", { name: "Status", exact: true });
    await page.goto(`${harness.url}/sites/demo/shop`);
    await status.getByText("Last backup").waitFor();
    await page.getByLabel("New or changed settings").waitFor();
    expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(viewport.width);
    expect(browsing.complaints).toEqual([]);
    const { runs, ended } = await harness.bot.api.getOverview(webCaller("alice"));
    expect(
      [...runs, ...ended].map(({ playbook }) => playbook),
      "a visit starts no run",
    ).toEqual(["build"]);

    await page.goto(`${harness.url}/sites/demo/missing`);
    expect(await status.getByRole("alert").textContent()).toContain("missing");
  },
);
