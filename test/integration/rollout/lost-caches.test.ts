// @module-tag ci
import { describe, expect, test } from "vitest";
import { locateSiteEntry } from "#cluster/balancer/desired/forwarding.ts";
import { reveal, type MaybeSecret } from "#core/util/secret.ts";
import { plainText } from "#core/util/text.ts";
import { cachedSites } from "#features/hosting/traffic/ops/facts/cached-sites.ts";
import { builtCluster } from "./edits.ts";
import { editByHand, openStories, type Played } from "./play-change.ts";

const playStory = openStories();
const build = "/cluster build demo";
const lossOfShop = { kind: "setting", site: "shop", name: "cache" };

/** Balancers that give the site the page cache unasked. */
const unaskedCache = editByHand(["lb1", "lb2"], locateSiteEntry("shop", "cache"), () => "shop 1;\n");

const withShop = (keys: object) => ({ ...builtCluster, sites: [{ ...builtCluster.sites[0], ...keys }] });

/** The cached sites of each balancer on which the command has written whether this site is among them. */
const listWritten = ({ changes }: Played, site = "shop") =>
  changes
    .filter(({ operation, key }) => operation === "file" && key === locateSiteEntry(site, "cache"))
    .map(({ after }) => cachedSites.parse(reveal((after as { readonly content: MaybeSecret }).content)));

const listCacheLosses = ({ plan }: Played) => plan?.losses?.filter((loss) => "name" in loss && loss.name === "cache");
const listCacheWarnings = ({ plan }: Played) =>
  plan?.warnings?.filter((text) => plainText(text).includes("page cache")) ?? [];

describe("a site that the balancers cache unasked", () => {
  test("is named by the first build, with how to keep the cache, and by no later one", async () => {
    const [preview, first, second] = await playStory({
      faults: [unaskedCache],
      cluster: withShop({ editable: false }),
      commands: ["/cluster plan demo", build, build],
    });
    const warning =
      "Turns off the page cache of shop, because a site is cached only if its settings turn the cache on. To keep the cache, set “cache: true” for shop in nonet.yaml.";
    expect(preview!.result.verdict).toContain(warning);
    expect([listCacheWarnings(first!), listCacheLosses(first!)]).toEqual([[warning], [lossOfShop]]);
    expect(listWritten(first!)).toEqual([[], []]);
    expect([listCacheWarnings(second!), listCacheLosses(second!) ?? []]).toEqual([[], []]);
  });

  test("keeps the cache with `cache: true`", async () => {
    const [built] = await playStory({ faults: [unaskedCache], cluster: withShop({ cache: true }), commands: [build] });
    expect([built!.result.ok, listWritten(built!), listCacheWarnings(built!)]).toEqual([true, [], []]);
    expect(listCacheLosses(built!) ?? []).toEqual([]);
  });

  test.each([
    ["/site add demo blog blog.example.org", false],
    ["/site change demo shop domains=shop.example.net,www.shop.example.net", true],
    ["/site workers demo shop 30", true],
    ["/cluster scale demo web 3", false],
    ["/node replace demo lb1", true],
    ["/cluster upgrade demo debian13", true],
    ["/cluster rekey demo", false],
    ["/node reboot demo lb1", false],
    ["/service restart demo nginx", false],
  ])("loses it by %s, and the plan says so: %s", async (command, isLost) => {
    const cluster = withShop({ editable: true });
    const [played] = await playStory({ faults: [unaskedCache], cluster, commands: [command] });
    expect([played!.result.ok, listWritten(played!).length > 0]).toEqual([true, isLost]);
    expect(listCacheLosses(played!) ?? []).toEqual(isLost ? [lossOfShop] : []);
    const advice = expect.stringContaining("run /site change demo shop cache=on");
    expect(listCacheWarnings(played!)).toEqual(isLost ? [advice] : []);
  });

  test("is named when a drained balancer returns", async () => {
    const commands = ["/node drain demo lb2 new disk", "/node rejoin demo lb2"];
    const [, rejoined] = await playStory({ faults: [unaskedCache], commands });
    expect([listWritten(rejoined!), listCacheLosses(rejoined!)]).toEqual([[[]], [lossOfShop]]);
  });
});

test("a new WordPress has no page cache; /site change turns it on with a warning, and off with a loss", async () => {
  const [added, on, off] = await playStory({
    commands: [
      "/site add demo blog blog.example.org wordpress",
      "/site change demo blog cache=on",
      "/site change demo blog cache=off",
    ],
  });
  expect([added!, on!, off!].map((played) => listWritten(played, "blog"))).toEqual([
    [[], []],
    [["blog"], ["blog"]],
    [[], []],
  ]);
  expect(listCacheWarnings(on!)).toEqual([
    expect.stringContaining("unsuitable if pages depend on the visitor's address"),
  ]);
  expect([listCacheWarnings(off!), listCacheLosses(off!)]).toEqual([[], [{ ...lossOfShop, site: "blog" }]]);
});
