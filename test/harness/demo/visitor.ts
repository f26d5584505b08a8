import type { Browser, FrameLocator, Locator, Page } from "playwright-core";

export type Chat = "Slack" | "Discord";

/** Milliseconds, for a computer with much else to do. */
const patienceMs = 150_000;

/** Somebody at the page of the demo. Knows cards only by their state symbols, titles and the button Approve. */
export class Visitor {
  readonly page: Page;
  readonly chat: FrameLocator;
  /** What the browser has complained about. */
  readonly errors: string[] = [];
  /** Called with each card that asks, before it is approved. */
  onPlan: (card: Locator) => Promise<void> = () => Promise.resolve();

  constructor(page: Page) {
    this.page = page;
    this.chat = page.frameLocator("#chat");
    page.setDefaultTimeout(patienceMs);
    page.on("pageerror", ({ message }) => this.errors.push(message));
  }

  async switchTo(chat: Chat): Promise<void> {
    await this.page.getByRole("tab", { name: chat }).click();
    await this.chat
      .locator(chat === "Slack" ? "#channels [data-act]" : "input.slash")
      .first()
      .waitFor({ state: "attached" });
  }

  /** Waits until the page is at this step of its advice. */
  async reach(step: string): Promise<void> {
    await this.page.locator(`body[data-step=${step}]`).waitFor();
  }

  /** Types a command, approves what it asks, and returns its card once that has ended. */
  async run(line: string): Promise<Locator> {
    const box = this.chat.getByRole("textbox", { name: "Message" });
    return this.follow(line, async () => {
      await box.fill(line);
      await box.press("Enter");
    });
  }

  /** The same for a command that something else starts. */
  async follow(line: string, start: () => Promise<void>): Promise<Locator> {
    const title = titleOf(line);
    const cards = (symbols: string) => this.findMessages(new RegExp(`[${symbols}]\\ufe0f?\\s*${title}`));
    const known = await this.#listIds();
    const isNew = this.chat.locator(`article${known.map((id) => `:not(${id})`).join("")}`);
    const asking = cards("✋").and(isNew);
    const ended = cards("✓❌⚠–").and(isNew);
    await start();
    for (;;) {
      const approve = asking.getByRole("button", { name: /^Approve/ });
      await ended.or(approve).first().waitFor();
      if ((await ended.count()) > 0) return ended.first();
      await this.onPlan(asking.first());
      await this.#approve(approve.first(), isNew);
    }
  }

  /** Messages of the channel with this text. */
  findMessages(text: RegExp): Locator {
    return this.chat.locator("main article").filter({ hasText: text });
  }

  /** The cards of alerts that are not over. */
  findAlerts(): Locator {
    return this.chat.locator("main article").filter({ has: this.chat.getByRole("button", { name: "Acknowledge" }) });
  }

  /** Clicks, and waits for what follows: the button goes, a form asks for the cluster's name, or the whole plan is shown first. */
  async #approve(button: Locator, isNew: Locator): Promise<void> {
    const next = isNew.nth(await isNew.count());
    const form = this.chat.locator("dialog[open], form.modal");
    await button.click();
    await Promise.race([button.waitFor({ state: "detached" }), form.or(next).first().waitFor()]);
    if ((await form.count()) === 0) return;
    for (const field of await form.getByRole("textbox").all()) await field.fill("prod");
    await form.locator("button.primary").click();
    await button.waitFor({ state: "detached" });
  }

  /** A selector for each message. */
  #listIds(): Promise<string[]> {
    return this.chat
      .locator("main article")
      .evaluateAll((all) => all.map((one) => (one.id === "" ? `[data-ts="${one.dataset["ts"]}"]` : `#${one.id}`)));
  }
}

/** How the card of a command begins, as a pattern. */
const titleOf = (line: string): string =>
  line === "/nonet help" ? "/?(nonet )?[Hh]elp" : line.split(" ", 2).join(" ");

export async function openDemoPage(
  browser: Browser,
  url: string,
  viewport: { width: number; height: number },
): Promise<Visitor> {
  const visitor = new Visitor(await browser.newPage({ viewport }));
  await visitor.page.goto(url);
  await visitor.reach("build");
  return visitor;
}
