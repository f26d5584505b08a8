import { describe, expect, test } from "vitest";
import { Blueprint } from "#core/cluster/cluster.ts";
import { HostedSite } from "#core/settings/hosted-site.ts";
import { aSite } from "#test/harness/fixtures/cluster.ts";

const shop = aSite("shop");

/** What is wrong with a cluster that has these sites: the path of each mistake and its message. */
function mistakes(sites: object[], more: object = {}) {
  const parsed = Blueprint.safeParse({ name: "prod", operators: ["198.51.100.7/32"], sites, ...more });
  return parsed.success ? [] : parsed.error.issues.map(({ path, message }) => `${path.join(".")}: ${message}`);
}

describe("sites in nonet.yaml", () => {
  test("may have domains as people write them", () => {
    expect(HostedSite.parse({ ...shop, domains: ["Müller.example", "*.müller.example"] }).domains).toEqual([
      "xn--mller-kva.example",
      "*.xn--mller-kva.example",
    ]);
  });

  test.each([
    { name: "blog" },
    { name: "s2", source: { git: "git@git.example.org:team/shop.git", ref: "release/1.2" } },
    { source: { git: "ssh://git@git.example.org:2222/~team/shop.git" } },
    { documentRoot: "web/public_html", shared: ["storage/app", "uploads"], check: "/up?full=1" },
  ])("may be %j", (more) => {
    expect(mistakes([{ ...shop, ...more }])).toEqual([]);
  });

  test.each([
    [{ name: "Shop!" }, "name"],
    [{ domains: [] }, "domains"],
    [{ domains: ["shop example"] }, "domains.0"],
    [{ documentRoot: "../other" }, "documentRoot"],
    [{ documentRoot: ".git" }, "documentRoot"],
    [{ shared: ["/srv/www/sites/other"] }, "shared.0"],
    [{ shared: ["a/../../b"] }, "shared.0"],
    [{ check: "/ HTTP/1.1\nHost: other" }, "check"],
    [{ build: [[]] }, "build.0"],
    [{ settings: "shop.env", source: undefined }, "settings"],
    [{ cron: [{ schedule: "every minute", run: ["php"] }] }, "cron.0.schedule"],
    [{ cron: [{ schedule: "* * * * *", run: ["php\n* * * * * root id"] }] }, "cron.0.run.0"],
    [{ files: [{ name: "alice", key: "ssh-rsa short", from: ["198.51.100.7/32"] }] }, "files.0.key"],
    [{ files: [{ name: "alice", key: `ssh-ed25519 ${"A".repeat(68)}`, from: [] }] }, "files.0.from"],
    [{ source: { git: "https://alice:secret@git.example.org/shop.git" } }, "source.git"],
    [{ source: { git: "ext::sh -c true" } }, "source.git"],
    [{ source: { git: "/etc" } }, "source.git"],
    [{ source: { git: "--upload-pack=x" } }, "source.git"],
    [{ source: { ...shop.source, ref: "--force" } }, "source.ref"],
    [{ source: { ...shop.source, ref: "a..b" } }, "source.ref"],
  ])("may not be %j", (more, path) => {
    const [first, ...others] = mistakes([{ ...shop, ...more }]);
    expect(first).toContain(`sites.0.${path}: `);
    expect(others).toEqual([]);
  });

  test("differ in their names and domains, also from the single site", () => {
    const blog = { ...shop, name: "blog" };
    expect(mistakes([shop, blog])).toEqual(["sites.1.domains.0: shop.example.org is already a domain of another site"]);
    expect(mistakes([shop, { ...shop, domains: ["b.example.org"] }])).toEqual([
      "sites.1.name: two sites are named shop",
    ]);
    expect(mistakes([shop], { site: { domains: ["shop.example.org"], database: { name: "site_shop" } } })).toEqual([
      "sites.0.name: site_shop is the database of `site`",
      "sites.0.domains.0: shop.example.org is already a domain of `site`",
    ]);
  });
});
