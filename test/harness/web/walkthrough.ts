import { chromium, type Browser, type Page } from "playwright-core";
import { browserPath } from "../chat/screenshots.ts";
import type { WebHarness } from "./harness.ts";

/** Checks or photographs a page under a name. */
export type PageHandler = (page: Page, name: string) => Promise<void>;

/** Browser windows. `complaints` are errors and warnings on their consoles, also violations of the content policy. */
export interface Browsing {
  readonly complaints: readonly string[];
  /** Opens a new session at a sign-in link. */
  open(link: string, options?: Parameters<Browser["newContext"]>[0]): Promise<Page>;
  close(): Promise<void>;
}

export async function openBrowsing(): Promise<Browsing> {
  if (browserPath === undefined) throw new Error("There is no Chromium on this machine.");
  const browser = await chromium.launch({ executablePath: browserPath, args: ["--no-sandbox"] });
  const complaints: string[] = [];
  return {
    complaints,
    open: async (link, options) => {
      const context = await browser.newContext({ viewport: { width: 1200, height: 860 }, ...options });
      context.on("weberror", (error) => complaints.push(error.error().message));
      context.on("console", (message) => {
        if (message.type() === "error" || message.type() === "warning") complaints.push(message.text());
      });
      const page = await context.newPage();
      await page.goto(link);
      await page.getByRole("button", { name: "Sign in" }).waitFor();
      return page;
    },
    close: () => browser.close(),
  };
}

/** Presses Tab until the element has the focus. */
export async function tabTo(page: Page, name: string): Promise<void> {
  const wanted = page
    .locator(`:focus`)
    .and(page.getByText(name, { exact: true }).or(page.getByLabel(name, { exact: true })));
  for (let tabs = 0; tabs < 40; tabs += 1) {
    await page.keyboard.press("Tab");
    if ((await wanted.count()) > 0) return;
  }
  throw new Error(`“${name}” cannot be reached by keyboard`);
}

/** Requests, approves and builds a cluster by keyboard. */
export async function buildByKeyboard(page: Page, onPage: PageHandler): Promise<void> {
  await onPage(page, "sign-in");
  await tabTo(page, "Sign in");
  await page.keyboard.press("Enter");
  await page.getByText("live", { exact: true }).waitFor();
  await tabTo(page, "Command");
  await page.keyboard.type("/cl");
  await page.getByRole("option").first().waitFor();
  // What fits “/c” alone is still on its way out.
  await page.getByRole("option", { name: "/console link" }).waitFor({ state: "hidden" });
  await page.keyboard.press("ArrowDown");
  await page.keyboard.press("ArrowDown");
  await onPage(page, "completion");
  await page.keyboard.press("ArrowUp");
  await page.keyboard.press("Tab");
  await page.getByRole("option", { name: "demo" }).waitFor();
  await page.keyboard.press("Tab");
  await page.getByRole("option", { name: "empty" }).waitFor();
  await page.keyboard.press("Escape");
  await page.getByRole("listbox").waitFor({ state: "hidden" });
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Approve" }).waitFor();
  await onPage(page, "asked");
  // The title of the run has the focus; its first button is next.
  await page.keyboard.press("Tab");
  await page.keyboard.press("Enter");
  await page.getByText("Create lb1").waitFor();
  await page.getByText("running", { exact: true }).first().waitFor();
  await onPage(page, "running");
  await page.getByText("runs on 9 nodes").waitFor({ timeout: 60_000 });
  await onPage(page, "done");
}

/** Visits the overview, an answer, a form, a phone, the wall and the audit log. */
export async function visitPages({ url }: WebHarness, page: Page, phone: Page, onPage: PageHandler): Promise<void> {
  await page.goto(url);
  await page.getByRole("button", { name: "Check demo now" }).click();
  await page.getByText("healthy", { exact: true }).first().waitFor();
  await onPage(page, "overview");
  await page.getByLabel("Command", { exact: true }).fill("/runs list");
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Close" }).waitFor();
  await onPage(page, "answer");
  await page.getByLabel("Command", { exact: true }).fill("/cluster destroy demo");
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Approve" }).click();
  await page.getByText("Type demo to approve").waitFor();
  await onPage(page, "typed");
  await phone.getByRole("button", { name: "Sign in" }).click();
  await phone.getByText("Waiting for approval").waitFor();
  await onPage(phone, "phone");
  await page.goto(`${url}/sites/demo/shop`);
  await page.getByRole("button", { name: "Check now" }).waitFor();
  await page.getByLabel("New or changed settings").fill("PAYMENT_KEY='sk_test'\nMAIL_FROM=shop@example.org");
  await page.getByRole("button", { name: "Save" }).click();
  await page.getByRole("button", { name: "Apply the settings" }).waitFor();
  await onPage(page, "site");
  await page.goto(`${url}/wall`);
  await page.getByText("Waiting for approval").waitFor();
  await onPage(page, "wall");
  await page.goto(`${url}/audit`);
  await page.getByRole("button", { name: "Verify all records" }).click();
  await page.getByText("unbroken").waitFor();
  await onPage(page, "audit");
}
