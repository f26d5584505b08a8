import { mkdtemp, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { readConfig } from "#config/config.ts";
import { commands } from "#config/registry/registry.ts";
import { runInEmptyFolder } from "#test/harness/test-run/empty-folder.ts";

runInEmptyFolder();

const text = `clusters:
  - name: prod
    operators: [198.51.100.7/32]
    sites:
      - name: shop
        domains: [shop.example.org]
        php: { post_max_size: 60MB }
        cron:
          - { schedule: "* * * * *", run: [cd, /srv/shop, "&&", php, artisan, "schedule:run"] }
          - { schedule: "0 4 * * *", run: [TZ=Europe/Berlin, php, ~/bin/mails.php] }
        commands: { mails: ["php bin/mails.php"], count: [sh, -c, "~/bin/count | wc -l"] }
`;
const problems = [
  "cluster prod, line 7: `sites.php.post_max_size`: PHP does not understand 60MB; write 60M",
  "cluster prod, line 9: `sites.cron.run`: the command runs without a shell, in the site's folder; write [php, artisan, schedule:run]",
  'cluster prod, line 10: `sites.cron.run`: the command runs without a shell, in the site\'s folder; write [sh, -c, "TZ=Europe/Berlin php ~/bin/mails.php"]',
  "cluster prod, line 11: `sites.commands.mails`: the command runs without a shell, in the site's folder; write [php, bin/mails.php]",
];

const taken = `clusters:
  - name: prod
    operators: [198.51.100.7/32]
    sites: [{ name: shop, domains: [shop.example.org] }]
    site:
      database:
        name: mysql
        user: site_shop
  - name: staging
    operators: [198.51.100.7/32]
    site: { database: { user: replication } }
`;
const takenNames = [
  "cluster prod, line 7: `site.database.name`: mysql is a MariaDB system database, whose privileges the site would get; choose another name",
  "cluster prod, line 8: `site.database.user`: site_shop belongs to the site shop; choose another name",
  "cluster staging, line 11: `site.database.user`: replication is a MariaDB or Nonet account, whose privileges the site would get; choose another name",
];

it.each([
  ["what programs take for something else", text, problems],
  ["names in databases that belong to others", taken, takenNames],
])("refuses %s, and names it where an earlier version accepted it", async (_, file, found) => {
  const folder = await mkdtemp(join(tmpdir(), "nonet-config-"));
  const env = { NONET_CONFIG: join(folder, "nonet.yaml"), NONET_STATE_DIR: folder };
  await writeFile(env.NONET_CONFIG, file);
  const refused = await readConfig(env, commands).catch(String);
  for (const problem of found) expect(refused).toContain(problem);
  await writeFile(join(folder, "nonet.home"), "id");
  const { warnings } = await readConfig(env, commands);
  expect(warnings.map((warning) => warning.replace(/^.*nonet\.yaml, /, ""))).toEqual(found);
});
