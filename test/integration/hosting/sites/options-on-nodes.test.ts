// @module-tag full
import { beforeEach, expect, test } from "vitest";
import { Blueprint } from "#core/cluster/cluster.ts";
import { HostedSite } from "#core/settings/hosted-site.ts";
import { sftpUserExample } from "#core/settings/sftp-user.ts";
import { builtStage } from "#test/integration/main/cluster-harness.ts";

const sites = [
  { name: "shop", domains: ["www.shop.example.org"], source: { git: "https://git.example.org/shop.git" } },
  { name: "blog", domains: ["www.blog.example.org", "blog.example.org"] },
];
const harness = await builtStage(null, (blueprint) => Blueprint.parse({ ...blueprint, sites }));
beforeEach(() => void Object.assign(harness.script(), { facts: {}, factsByNode: {} }));

const loadSite = async (name: string) =>
  (await harness.clusters().blueprint("demo"))?.sites.find((site) => site.name === name);
const key = `+alice ${sftpUserExample.key} from 198.51.100.0/24`;

/** For each key of a site: commands in their order, each with some of what it must change on the nodes. `null` if it has no option. */
const cases: Record<keyof HostedSite, readonly (readonly [command: string, ...changes: string[]])[] | null> = {
  name: null,
  editable: null,
  settings: null,
  domains: [["shop domains=+shop.example.org", "lb2 /etc/nginx/traffic/sites/shop.domains"]],
  mainDomain: [
    [
      "shop mainDomain=shop.example.org",
      "lb2 /etc/nginx/traffic/sites/shop.redirects",
      "admin1 /etc/nonet/availability/shop.json",
    ],
  ],
  files: [
    [
      `shop files="${key} for 7d"`,
      "lb1 firewall",
      "web2 firewall",
      "lb2 /etc/nginx/traffic/sftp.stream",
      "web2 nonet-sftp.service",
    ],
    [`blog files="${key}"`, "lb2 firewall", "web1 /etc/nonet/sftp/site-blog"],
    ["blog files=-alice", "lb2 firewall", "web1 /etc/nonet/sftp/site-blog"],
    [
      "shop files=none",
      "lb1 firewall",
      "web2 firewall",
      "lb2 /etc/nginx/traffic/sftp.stream",
      "web2 nonet-sftp.service",
    ],
  ],
  uploadMb: [
    [
      "shop uploadMb=256",
      "lb1 /etc/nginx/traffic/sites/shop.upload-location",
      "web2 /etc/nonet/pages/site-shop-preview.conf",
    ],
    ["shop uploadMb=default", "lb1 /etc/nginx/traffic/sites/shop.upload"],
  ],
  storageMb: [["shop storageMb=500", "nfs1 /etc/nonet/shares/shop", "nfs2 /etc/nonet/shares/shop"]],
  workers: [['shop workers="+2x php artisan queue:work"', "web2 /etc/cron.d/nonet-site-shop"]],
  app: [["shop app=drupal", "web2 /etc/cron.d/nonet-site-shop"]],
  cron: [['shop cron="+0 3 * * * php clean.php"', "web2 /etc/cron.d/nonet-site-shop"]],
  mail: [["shop mailFrom=shop@example.org mailHourly=20"]],
  documentRoot: [["shop documentRoot=html", "web2 /etc/nginx/sites/shop.deployed.conf"]],
  build: [['shop build="/usr/lib/nonet/build_assets"']],
  source: [
    ["shop ref=stable"],
    ["blog repository=https://git.example.org/blog.git", "web2 /etc/nginx/sites/blog.deployed.conf"],
    ["blog repository=none", "web2 /etc/nginx/sites/blog.direct.conf"],
  ],
  shared: [["shop shared=html/media", "web2 /etc/nginx/sites/shop.deployed.conf"]],
  migrate: [['shop migrate="php migrate.php"']],
  php: [['shop php="+memory_limit = 256M"', "web2 /etc/nonet/pages/site-shop-pages.conf"]],
  phpWorkers: [["shop phpWorkers=7", "lb1 /etc/nginx/traffic/sites/shop.pools", "web2 site-shop-pages.service"]],
  commands: [['shop commands="+clear: php clear.php"']],
  check: [["shop check=/up", "admin1 /etc/nonet/availability/shop.json"]],
  cache: [["shop cache=on", "lb2 /etc/nginx/traffic/sites/shop.cache"]],
  proxies: [["shop proxies=cloudflare", "lb2 /etc/nginx/traffic/sites/shop.proxies"]],
  server: [["blog server=apache", "web2 /etc/nginx/sites/blog.direct.conf"]],
};

/** Steps of any change: the copies of the old files, and the test of the new ones before they are in place. */
const isGuard = (change: string): boolean => /^\S+ (?:\/etc\/\S+, |\w{8}-)/.test(change);

test("each key of the schema is listed", () => {
  expect(Object.keys(cases).toSorted()).toEqual(HostedSite.keyof().options.toSorted());
});

test.each(
  Object.entries(cases).flatMap(([name, list]) =>
    (list ?? []).map(([command, ...changes]) => ({ name: name as keyof HostedSite, command, changes })),
  ),
)("$command does what its plan says, and leaves nothing for a build", async ({ name, command, changes }) => {
  const [site = ""] = command.split(" ");
  const before = await loadSite(site);
  const from = harness.script().changes.length;
  const { runId, result } = await harness.type(`/site change demo ${command}`);
  expect(result).toMatchObject({ ok: true });
  expect((await loadSite(site))?.[name]).not.toEqual(before?.[name]);

  const done = harness.script().changes.slice(from);
  // Simulated nodes name a change of the firewall by its operation.
  const planned = ((await harness.readPlan(runId))?.changes ?? []).map(
    (change) => `${change.node} ${change.operation === "firewall" ? change.operation : change.key}`,
  );
  expect(done).toEqual(expect.arrayContaining(changes));
  expect(done.filter((change) => !planned.includes(change) && !isGuard(change))).toEqual([]);
  expect((await harness.type("/cluster plan demo")).result.verdict).toContain("No changes");
});

/** Types a command that must fail, and leave the site as it was. Returns the failure, and what it changed meanwhile. */
async function typeFailing(site: string, options: string) {
  const before = await loadSite(site);
  const from = harness.script().changes.length;
  const { runId } = await harness.type(`/site change demo ${site} ${options}`);
  const changes = harness.script().changes.slice(from);
  expect(await loadSite(site)).toEqual(before);
  Object.assign(harness.script(), { facts: {}, factsByNode: {} });
  expect((await harness.type("/cluster plan demo")).result.verdict).toContain("No changes");
  return { failure: await harness.readFailure(runId), changes };
}

const content = { hasRelease: false, hasFiles: false, hasImport: false, databases: [] };
const toWww = { status: 301, complaint: null, location: "https://www.blog.example.org/" };

test.each([
  [
    "blog",
    "repository=https://git.example.org/blog.git",
    { "stored content": { ...content, hasFiles: true } },
    "site_has_content",
  ],
  ["shop", "repository=none", { "stored content": { ...content, hasRelease: true } }, "site_has_content"],
  ["shop", "documentRoot=missing", { "missing document root": true }, "no_document_root"],
  ["blog", "app=laravel", { "missing document root": true }, "no_document_root"],
  ["blog", "mainDomain=blog.example.org", { "site answer": toWww }, "redirect_loop"],
])("%s %s is refused before anything is touched", async (site, options, facts, code) => {
  harness.script().facts = facts;
  expect(await typeFailing(site, options)).toMatchObject({ failure: { code }, changes: [] });
});

test("a redirect loop that shows only after the change is taken back", async () => {
  const script = harness.script();
  const from = script.changes.length;
  const redirects = "lb1 /etc/nginx/traffic/sites/blog.redirects";
  script.factsByNode = {
    web1: {
      get "site answer"() {
        return script.changes.slice(from).includes(redirects) ? toWww : { status: 200, complaint: null };
      },
    },
  };
  const { failure, changes } = await typeFailing("blog", "mainDomain=blog.example.org");
  expect(failure).toMatchObject({ code: "redirect_loop", state: expect.stringContaining("former options again") });
  expect(changes.filter((change) => change === redirects)).toHaveLength(2);
});

test("the status names the end of a key, and a redirect loop", async () => {
  await harness.type(`/site change demo blog files="${key} until 2036-01-17 18:00" mainDomain=blog.example.org`);
  harness.script().facts = { "site answer": toWww };
  const shown = JSON.stringify((await harness.type("/site status demo blog")).result);
  expect(shown).toContain("The SFTP key of alice for blog expires at 2036-01-17 18:00 UTC.");
  expect(shown).toContain("blog.example.org is in a redirect loop");
});
