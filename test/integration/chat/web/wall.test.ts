// @module-tag full
import { expect, onTestFinished, test } from "vitest";
import { emptyCard } from "#core/cards/card.ts";
import type { NoticeSummary, PageState } from "#core/command/web-protocol.ts";
import { browserPath } from "#test/harness/chat/screenshots.ts";
import { Visitor } from "#test/harness/web/client.ts";
import { openWebHarness } from "#test/harness/web/harness.ts";
import { openBrowsing } from "#test/harness/web/walkthrough.ts";

const viewport = { width: 1920, height: 1080 };

/** The oldest notice is the only alarm. */
const createNotices = (count: number): NoticeSummary[] =>
  Array.from({ length: count }, (_, at) => ({
    id: String(at),
    card: {
      ...emptyCard,
      ...(at === 0 ? { state: "failed", sign: "alarm" } : { state: "asking" }),
      title: at === 0 ? "demo: db1 is offline" : `demo: the disk of web${at} is nearly full`,
      impact: "Visitors are served.",
      verdict: "The standby has taken over, and no second database has the new writes. ".repeat(4),
      facts: [["also", "db2 does not replicate"]],
    },
  }));

test.skipIf(browserPath === undefined)(
  "the wall fits a screen, with the worst first",
  { timeout: 600_000 },
  async () => {
    const harness = await openWebHarness();
    onTestFinished(() => harness.close());
    const browsing = await openBrowsing();
    onTestFinished(() => browsing.close());
    const alice = new Visitor(harness.url);
    await alice.signIn(await harness.linkFor("U0ALICE"));
    await alice.submit("/cluster build demo");
    const [build] = (await alice.until(({ runs }) => runs[0]?.card.question != null)).runs;
    await alice.post("/api/press", { id: build?.card.actions[0]?.id, on: build?.id, filled: {} });
    await alice.until(({ runs }) => runs.length === 0);
    await alice.submit("/cluster status demo");
    const real = await alice.until(({ clusters }) => JSON.stringify(clusters).includes("picture.svg"));

    const page = await browsing.open(await harness.linkFor("U0CAROL"), { viewport });
    await page.getByRole("button", { name: "Sign in" }).click();
    await page.getByText("live", { exact: true }).waitFor();
    await page.goto(`${harness.url}/wall`);
    await page.locator("#wall-clusters img").waitFor();
    const countShown = (list: string) => page.locator(`#wall-${list} > .card:visible`).count();

    for (const [clusters, sites, notices, fits] of [
      [1, 1, 1, true],
      [2, 4, 2, true],
      [1, 50, 2, true],
      [1, 50, 7, true],
      [12, 500, 40, false],
    ] as const) {
      const state: PageState = {
        ...real,
        clusters: Array.from({ length: clusters }, () => real.clusters).flat(),
        sites: Array.from({ length: sites }, (_, at) =>
          real.sites.map((site) => ({ ...site, site: `customer-${at}` })),
        ).flat(),
        notices: createNotices(notices),
      };
      // As text, because a test's own imports are rewritten. The setter ignores the states that the bot sends.
      await page.evaluate(`import("/assets/page/model.ts").then(({ model, requestRender }) => {
      const state = ${JSON.stringify(state)};
      Object.defineProperty(model, "state", { get: () => state, set: () => undefined });
      requestRender();
    })`);
      const size = await page.evaluate("[document.documentElement.scrollWidth, document.documentElement.scrollHeight]");
      expect(size).toEqual([viewport.width, viewport.height]);
      expect(await page.locator("#wall-events > .card").first().textContent()).toContain("db1 is offline");
      const shown = [await countShown("clusters"), await countShown("sites"), await countShown("events")];
      const counts = await page.locator(".left-out").allTextContents();
      if (fits) {
        expect([...shown, counts]).toEqual([clusters, sites > 4 ? sites : 0, notices, []]);
        await page.getByText("also: db2 does not replicate").first().waitFor();
      } else {
        expect(counts).toContain(`(no room for ${sites - (shown[1] ?? 0)} of ${sites})`);
        expect(counts).toContain(`(no room for ${notices - (shown[2] ?? 0)} of ${notices})`);
      }
    }
    expect(browsing.complaints).toEqual([]);
  },
);
