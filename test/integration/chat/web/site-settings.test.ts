// @module-tag full
import { AxeBuilder } from "@axe-core/playwright";
import type { Locator } from "playwright-core";
import { expect, onTestFinished, test } from "vitest";
import { webCaller } from "#core/command/caller.ts";
import { browserPath } from "#test/harness/chat/screenshots.ts";
import { Visitor } from "#test/harness/web/client.ts";
import { openWebHarness } from "#test/harness/web/harness.ts";
import { openBrowsing } from "#test/harness/web/walkthrough.ts";

/** Waits until a field is marked as refused and has the focus. Returns its description for screen readers. */
async function readRefusal(field: Locator): Promise<string> {
  await field.and(field.page().locator("[aria-invalid=true]:focus")).waitFor();
  const [id] = (await field.getAttribute("aria-describedby"))?.split(" ") ?? [];
  return (await field.page().locator(`#${id}`).textContent()) ?? "";
}

test.skipIf(browserPath === undefined)(
  "a site's page refuses an open quote, and removes one setting after a question",
  { timeout: 240_000 },
  async () => {
    const harness = await openWebHarness();
    onTestFinished(() => harness.close());
    const browsing = await openBrowsing();
    onTestFinished(() => browsing.close());
    const listSaved = async () =>
      (await harness.bot.api.getSite({ cluster: "demo", site: "shop" }, webCaller("alice"))).settings;
    const page = await browsing.open(await harness.linkFor("U0ALICE"));
    const button = (name: string) => page.getByRole("button", { name, exact: true });
    await button("Sign in").click();
    await page.getByText("live", { exact: true }).waitFor();
    await page.goto(`${harness.url}/sites/demo/shop`);

    const field = page.getByLabel("New or changed settings");
    await field.fill("A=1");
    await button("Save").click();
    await button("Apply the settings").waitFor();
    await field.fill('A=1\nNAME="Shop team\nB=2');
    await button("Save").click();
    expect(await readRefusal(field)).toContain("Line 2 has a quote that is never closed.");
    expect(await page.getByText(/Saved\./).count()).toBe(0);
    expect(await button("Apply the settings").count()).toBe(0);
    expect(await field.inputValue()).toContain("Shop team");
    expect(await listSaved()).toEqual(["A"]);
    await field.fill("A=1\nB=2\nC=3");
    await button("Save").click();

    await button("Remove A").dblclick({ delay: 100 });
    await page.getByText("Remove A? Its value cannot be brought back.").waitFor();
    expect((await new AxeBuilder({ page }).include("ul.settings").analyze()).violations).toEqual([]);
    await button("Keep it").click();
    expect(await listSaved()).toEqual(["A", "B", "C"]);

    await button("Remove A").press("Enter");
    await button("Remove for good").dblclick({ delay: 100 });
    await button("Remove A").waitFor({ state: "detached" });
    expect(await button("Remove for good").count()).toBe(0);
    expect(await listSaved()).toEqual(["B", "C"]);
  },
);

test.skipIf(browserPath === undefined)(
  "a refusal stands at its field, and a rejected plan gives back what was typed",
  { timeout: 600_000 },
  async () => {
    const harness = await openWebHarness();
    onTestFinished(() => harness.close());
    const browsing = await openBrowsing();
    onTestFinished(() => browsing.close());
    const used = await harness.linkFor("U0ALICE");
    await new Visitor(harness.url).signIn(used);
    const page = await browsing.open(used, { viewport: { width: 390, height: 800 } });
    const button = (name: string) => page.getByRole("button", { name, exact: true });
    await button("Sign in").click();
    await page.getByText("already used").waitFor();
    await page.goto(await harness.linkFor("U0ALICE"));
    await page.getByText("already used").waitFor({ state: "detached" });
    await button("Sign in").click();
    await page.getByText("live", { exact: true }).waitFor();

    const line = page.getByLabel("Command", { exact: true });
    for (const [text, refusal] of [
      ["/cluster biuld demo", "Did you mean"],
      ["/nonsense", "There is no command /nonsense"],
    ] as const) {
      await line.fill(text);
      await line.press("Enter");
      expect(await readRefusal(line)).toContain(refusal);
      expect(await line.inputValue()).toBe(text);
    }
    await line.fill("/cluster build");
    await line.press("Enter");
    await button("Reject").click();
    await page.locator("h1 .mark.dropped").waitFor();
    expect(await line.inputValue()).toBe("/cluster build");
    await line.press("Enter");
    await button("Approve").click();
    await page.locator("h1 .mark.done").waitFor({ timeout: 400_000 });
    expect(await line.inputValue()).toBe("");

    await page.goto(`${harness.url}/sites/demo/shop`);
    const [upload, php] = [page.locator("#options-uploadMb"), page.getByLabel("PHP settings")];
    const showPlan = page.locator("#options").getByRole("button", { name: "Show the plan" });
    await page.getByText("PHP and limits").click();
    await php.fill("memory_limit = 256M");
    await upload.fill("lots");
    await page.getByText("PHP and limits").click();
    await showPlan.click();
    expect(await readRefusal(upload)).toContain("whole number");
    expect(await page.locator("[aria-invalid=true]").count()).toBe(1);
    expect((await new AxeBuilder({ page }).include("#options").analyze()).violations).toEqual([]);
    await upload.fill("64");
    await showPlan.click();
    await page.waitForURL("**/runs/*");
    await button("Reject").click();
    await page.getByRole("link", { name: "Edit it and try again" }).click();
    expect([await php.inputValue(), await upload.inputValue()]).toEqual(["memory_limit = 256M", "64"]);
    await button("Discard it").click();
    expect(await php.inputValue()).toBe("");

    await page.goto(`${harness.url}/audit`);
    const events = page.locator("tbody td:nth-child(3)");
    await events.first().waitFor();
    expect(await events.allTextContents()).not.toContain("step.finished");
    await page.getByLabel("Event").selectOption("All events");
    await events.getByText("step.finished").first().waitFor();
    const lastOfPage = Number(await page.locator("tbody td:first-child").last().textContent());
    await button("Older").click();
    await page.getByText("Page 2").waitFor();
    await page.reload();
    expect(Number(await page.locator("tbody td").first().textContent())).toBe(lastOfPage - 1);
  },
);
