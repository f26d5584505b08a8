import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect } from "vitest";
import { nineNodes } from "#test/harness/lab/nine-nodes.ts";
import { onNode } from "#test/harness/lab/on-nodes.ts";
import { setUp } from "#test/harness/lab/set-up.ts";
import { Blueprint, defaultSystem, operatingSystems } from "#core/cluster/cluster.ts";
import { findDifferences } from "#core/cluster/converge.ts";
import { desiredState } from "#roles/desired-state.ts";
import type { StandaloneScenario } from "../scenario.ts";
import { playParts } from "../shared/parts.ts";

/** The demo builds on the default. */
const others = operatingSystems.filter((os) => os !== defaultSystem);

async function trySystem(os: (typeof others)[number]): Promise<void> {
  const nodes = await nineNodes(console.log, os);
  await using stack = new AsyncDisposableStack();
  stack.defer(() => nodes.remove());

  await playParts({
    "get their whole configuration, and a second look finds nothing to do": async () => {
      const cluster = await nodes.cluster();
      expect(new Set(cluster.nodes.map((node) => node.os))).toEqual(new Set([os]));
      const way = await nodes.open();
      await setUp(way.run, cluster);
      const left = await Promise.all(
        cluster.nodes.map(async (node) => {
          const items = desiredState(cluster, node, nodes.secrets).flatMap(({ stages }) =>
            stages.flatMap((stage) => stage.items),
          );
          const target = way.services.connect(cluster.blueprint.name, node);
          const differences = await findDifferences(target, items, { signal: AbortSignal.timeout(300_000) });
          return differences.map(({ item }) => `${node.name} ${item.operation.name} ${item.key}`);
        }),
      );
      way.close();
      expect(left.flat()).toEqual([]);
    },

    "have a sandbox around each site: code of one finds nothing of the others": async () => {
      const cluster = await nodes.cluster();
      const sites = ["blog", "news"].map((name) => ({ name, domains: [`${name}.example.org`] }));
      const blueprint = Blueprint.parse({ ...cluster.blueprint, site: { domains: ["example.org"] }, sites });
      const way = await nodes.open();
      await setUp(way.run, { ...cluster, blueprint });
      way.close();
      const intruder = await readFile(join(import.meta.dirname, "../../harness/lab/intruder.php"), "utf8");
      const folders = {
        "site-blog": "sites/blog/files/site",
        "site-news": "sites/news/files/site",
        "www-data": "site/public",
      };
      const shell = (script: string, input = "") =>
        onNode(nodes.settings.stateDir, "web1", ["sh", "-euc", script], input);
      for (const [user, folder] of Object.entries(folders)) {
        const put = `mkdir -p /srv/www; cd /srv/www; install -d -o ${user} -g www-data ${folder}; cat >${folder}/index.php; echo secret >${folder}/.env; chown ${user} ${folder}/*`;
        await shell(put, intruder);
      }
      await shell(
        "install -d -o www-data /srv/www/.sessions; for site in blog news; do install -d -o site-$site /srv/www/sites/$site/sessions; done; " +
          "systemctl restart 'site-*-pages.service'",
      );
      const visit = (page: string) => shell(`curl -s -w ' %{http_code}' --connect-to ::127.0.0.1:80 'http://${page}'`);
      const pages = { news: "news.example.org/?others=blog", blog: "blog.example.org/?others=news" };
      // The first round leaves what there is to find.
      for (const page of [...Object.values(pages), ...Object.values(pages)]) await visit(page);
      expect(await visit(pages.news)).toBe('{"user":"site-news","got":[]} 200');
      expect(await visit(pages.blog)).toBe('{"user":"site-blog","got":[]} 200');
      expect(await visit("blog.example.org/news.txt")).not.toContain("secret");
      // Its own settings are the only place that it has besides its pages.
      const own = '{"user":"www-data","got":["\\/etc\\/nonet\\/site.php"]} 200';
      expect(await visit("example.org/?others=news,blog")).toBe(own);
      const run = (words: string) =>
        shell(`cd /tmp; /usr/lib/nonet/in_site blog 60 /srv/www/sites/blog/files/site ${words}`);
      expect(await run("ls /srv/www/sites /srv/sites")).toBe("/srv/sites:\nblog\n\n/srv/www/sites:\nblog\n");
    },
  });
}

export const otherSystem: StandaloneScenario = {
  name: "other-system",
  happens: "nine containers are configured for each additional Debian version",
  holds: "a second pass finds nothing to change, and each site has its sandbox",
  minutes: 4,
  needs: "nothing",
  run: "on request",
  async play() {
    for (const os of others) await trySystem(os);
  },
};
