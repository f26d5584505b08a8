import { expect, it } from "vitest";
import { openSlackForTest } from "./fixture.ts";

it("updates the home tab of people who have opened it", async () => {
  const { slack, card } = await openSlackForTest();
  const alice = slack.as("U0ALICE");
  await alice.opensHome();
  await slack.until(() => alice.home !== null);
  const before = JSON.stringify(alice.home?.view);
  await alice.in("C0OPS").types("/cluster restart prod");
  await card("Approver");
  await alice.in("C0OPS").types("/runs list");
  await slack.until(() => JSON.stringify(alice.home?.view) !== before);
  expect(slack.as("U0BOB").home).toBeNull();
});

it("runs the usual commands from the home tab, and shows their results in a modal", async () => {
  const { slack } = await openSlackForTest();
  const alice = slack.as("U0ALICE");
  await alice.opensHome();
  await slack.until(() => alice.home !== null);
  const press = async (label: string) => {
    if (alice.home === null) throw new Error("there is no home tab");
    await alice.clicks(alice.home, label);
  };
  await press("Runs");
  await slack.until(() => JSON.stringify(alice.modal).includes("No unfinished runs"));
  expect(slack.problems).toEqual([]);
});

it("starts a change from the home tab, and links to its card there and for those who approve it", async () => {
  const { slack, card } = await openSlackForTest();
  const alice = slack.as("U0ALICE");
  const bob = slack.as("U0BOB");
  const homeOf = async (person: typeof alice) => {
    await person.opensHome();
    await slack.until(() => person.home !== null);
    if (person.home === null) throw new Error("there is no home tab");
    return person.home;
  };
  await alice.clicks(await homeOf(alice), "home:/cluster build prod");
  const asking = await card("Approver");
  const url = `https://acme.slack.com/archives/C0OPS/p${asking.ts.replace(".", "")}`;
  await slack.until(() => JSON.stringify(alice.modal).includes(url));
  expect(linksIn(alice.modal?.view)).toEqual([[expect.stringMatching(/^The card of run \w{8}$/), url]]);
  await expect.poll(async () => linksIn((await homeOf(bob)).view)).toEqual([["✋ /cluster build prod", url]]);
  await bob.in("C0OPS").clicks(asking, "Approve");
  expect((await card("built")).ts).toBe(asking.ts);
});

it("offers in the home tab only what the person may do", async () => {
  const { slack, world } = await openSlackForTest({
    prepare: ({ workspace }) => {
      for (const channel of ["C0OPS", "C0PRIVATE"]) workspace.channels.get(channel)?.members.delete("U0BOB");
    },
  });
  const commandsFor = async (id: string) => {
    const person = slack.as(id);
    await person.opensHome();
    await slack.until(() => person.home !== null);
    return [...JSON.stringify(person.home?.view).matchAll(/home:([^"]+)/g)].map(([, line]) => line);
  };
  const reads = ["/cluster status long", "/cluster status prod", "/runs list", "/help"];
  expect(await commandsFor("U0CAROL")).toEqual(reads);
  const all = ["/cluster status long", "/cluster build long", "/cluster status prod", "/cluster build prod"];
  expect(await commandsFor("U0ALICE")).toEqual([...all, "/runs list", "/help"]);
  // Bob has the role, but is only in a channel that is shared with another organisation.
  expect(await commandsFor("U0BOB")).toEqual(reads);
  // A button that is out of date.
  const { home } = slack.as("U0ALICE");
  if (home === null) throw new Error("there is no home tab");
  const { delivery } = await slack.as("U0ALICE").clicks(home, "Help");
  const action = { action_id: "home:/cluster build prod", action_ts: "1" };
  const trigger_id = slack.links.trigger("U0BOB");
  await slack.deliver("interactive", { ...delivery?.payload, user: { id: "U0BOB" }, actions: [action], trigger_id });
  await slack.until(() => slack.as("U0BOB").modal !== null);
  expect(JSON.stringify(slack.as("U0BOB").modal?.view)).toContain("is only allowed in the team's channels");
  expect((await world.engine.latest(null)).runs).toEqual([]);
});

it("moves the site that is chosen in the menu to the top of the home tab", async () => {
  const health = { level: "healthy", reasons: [], observedAt: 0, isStale: false } as const;
  const listed = {
    cluster: "prod",
    isHosted: true,
    hasRepository: true,
    state: "serving",
    health,
    summary: null,
    backedUpAt: null,
  } as const;
  const sites = new Map([["prod", Array.from({ length: 500 }, (_, at) => ({ ...listed, site: `site${at}` }))]]);
  const { slack } = await openSlackForTest({
    wrapApi: (api) => ({
      ...api,
      getOverview: async (caller) => ({ ...(await api.getOverview(caller)), sites }),
      listSiteActions: () => [{ label: "Deploy", command: "site deploy", fields: [] }],
    }),
  });
  const alice = slack.as("U0ALICE");
  const findFirstSite = () => /"site:prod\/(\w+)/.exec(JSON.stringify(alice.home?.view))?.[1];
  await alice.opensHome();
  await slack.until(() => alice.home !== null);
  if (alice.home === null) throw new Error("there is no home tab");
  expect(findFirstSite()).toBe("site0");
  await alice.clicks(alice.home, "site-menu", { entry: "site499" });
  await slack.until(() => findFirstSite() !== "site0");
  expect(findFirstSite()).toBe("site499");
});

/** Texts and addresses of the links in a view. */
function linksIn(part: unknown): unknown[] {
  if (typeof part !== "object" || part === null) return [];
  if ("type" in part && part.type === "link" && "text" in part && "url" in part) return [[part.text, part.url]];
  return Object.values(part).flatMap(linksIn);
}
