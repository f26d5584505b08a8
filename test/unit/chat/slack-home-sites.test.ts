import { expect, test } from "vitest";
import { parseSiteButton, selectShownSites } from "#chat/slack/home-sites.ts";
import { homeView } from "#chat/slack/home-view.ts";
import { siteActions, type ListedSite } from "#core/command/site-actions.ts";
import { wrongInView } from "#packages/fake-slack/src/blocks/check.ts";

/** Names of clusters and sites are as long as they can be. */
const nameCluster = (at: number) => `cluster${at % 25}`.padEnd(20, "x");
const createSites = (count: number): ListedSite[] =>
  Array.from({ length: count }, (_, at) => ({
    cluster: nameCluster(at),
    site: `site${at}`.padEnd(16, "x"),
    isHosted: true,
    hasRepository: true,
    state: at === count - 1 ? "failing" : "serving",
    health: { level: at === count - 1 ? "critical" : "healthy", reasons: [], observedAt: 0, isStale: false },
    summary: null,
    backedUpAt: null,
  }));

function render(all: readonly ListedSite[], chosen: string | null = null) {
  const shown = selectShownSites(all, chosen).map((site) => ({
    site,
    actions: siteActions.filter(({ appliesTo }) => appliesTo(site)).map((action) => ({ ...action, fields: [] })),
  }));
  const clusters = Array.from({ length: 25 }, (_, at) => ({ name: nameCluster(at), status: undefined }));
  const commands = clusters.map(({ name }) => ({ label: "Check", line: `/cluster status ${name}`, cluster: name }));
  const content = { person: "alice", clusters, commands, cardLinks: new Map(), runs: [], locks: [] };
  const view = homeView({ ...content, sites: { all, shown } }, 0);
  const json = JSON.stringify(view);
  const buttons = json.matchAll(/"action_id":"([^"]+)"/g).flatMap(([, id = ""]) => [parseSiteButton(id) ?? []].flat());
  const entries = json.matchAll(/"value":"([^"]+)"/g).map(([, value = ""]) => value);
  return { view, json, buttons: buttons.toArray(), entries: entries.toArray() };
}

test.for([3, 50, 500, 5000])(
  "with %i sites the home tab is within Slack's limits, and a failing site comes first",
  (count) => {
    const sites = createSites(count);
    const { view, json, buttons } = render(sites);
    expect(wrongInView({ ...view }, "home", "Nonet")).toEqual([]);
    expect(Buffer.byteLength(json)).toBeLessThan(220_000);
    expect(buttons[0]?.site).toBe(sites.at(-1)?.site);
  },
);

test.for([50, 500])("the menu reaches each of %i sites", (count) => {
  const sites = createSites(count);
  const { entries } = render(sites);
  const reached = entries.map((entry) => selectShownSites(sites, entry)[0]);
  expect(new Set(reached).size).toBe(count);
  const { cluster, site } = sites[40] ?? {};
  expect(render(sites, `${cluster}/${site}`).buttons[0]).toEqual({ cluster, site, command: "site deploy" });
});

test("a few sites need no menu", () => {
  expect(render(createSites(10)).entries).toEqual([]);
});
