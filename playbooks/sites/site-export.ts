import { ownSite } from "#core/run/site-scope.ts";
import { z } from "zod";
import { ClusterName } from "#core/cluster/cluster.ts";
import { listCurrentUsers } from "#core/settings/sftp-user.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { SiteName, type HostedSite } from "#core/settings/hosted-site.ts";
import { playbook } from "#core/run/playbook.ts";
import { completeSite, isWordPressCron } from "#core/settings/site-app.ts";
import type { SiteExport } from "#features/hosting/sites/ops/site-copy.ts";
import { joinLines } from "../steps/join-text.ts";
import { lacksFallback } from "./steps/change-server.ts";
import { describeFurtherDumps } from "./steps/further-databases.ts";
import { packSite } from "./steps/site-copies.ts";
import { loadSite } from "./steps/site-releases.ts";
import { describeMissingSftp, sftpCommand } from "./steps/sftp-command.ts";

/** Settings that a site needs at another host, besides its files and database. */
export function describeExport(site: HostedSite): SiteExport {
  const { documentRoot, cron, workers, php } = completeSite(site);
  // At other hosts, page views trigger the cron jobs of WordPress.
  const jobs = cron.filter(({ run }) => !isWordPressCron(run));
  return {
    pages: documentRoot,
    ...(lacksFallback(site) && { lacksFallback: true }),
    besides: [
      ...(site.server === "apache"
        ? ["Apache with the modules that its .htaccess files use: a2enmod rewrite headers expires"]
        : []),
      ...jobs.map(({ schedule, run }) => `cron, in UTC: ${schedule} ${run.join(" ")}`),
      ...workers.map(({ run, count }) => `${describeWorkerCount(count)}: ${run.join(" ")}`),
      ...Object.entries(php).map(([name, value]) => `php.ini: ${name} = ${String(value)}`),
    ],
  };
}

const describeWorkerCount = (count: number): string => (count === 1 ? "always runs" : `always runs, ${count} of them`);

/** Packs a site with its database into an archive for download. */
export const siteExport = playbook({
  name: "site export",
  summary: "Export a site with its database as an archive",
  access: "operator",
  input: z.object({ cluster: ClusterName, site: SiteName }),
  risk: "reversible",
  scope: ownSite(),
  impact: "The site stays live; the export adds load on the storage and the database.",

  async plan(context, input) {
    const { cluster, site } = await loadSite(context.services, input);

    const changes = [{ field: "export", have: null, want: "a new archive" }];
    const people = listCurrentUsers(cluster.blueprint, site, context.services.clock.now()).map((user) => user.name);
    const who = people.length === 0 ? "whoever gets an SFTP key for it" : joinWithAnd(people);
    return {
      summary: `Exports the files and database of ${site.name} to one archive on the storage. Visitors notice nothing. For 30 days, ${who} can download it by SFTP. It includes all passwords and keys in the site's settings, such as its .env.`,
      changes: [{ node: "storage", operation: "site", key: site.name, changes }],
    };
  },

  async run(run, input) {
    const { cluster, site } = await loadSite(run.services, input);
    const { file, further } = await packSite(run, cluster, site, describeExport(site));
    const download =
      listCurrentUsers(cluster.blueprint, site, run.services.clock.now()).length === 0
        ? `Nobody can download it yet. ${describeMissingSftp(cluster)}`
        : `Download it with: ${sftpCommand(cluster, site)}:export/${file}`;
    const text = joinLines(download, describeFurtherDumps(further, file));
    return { ok: true, verdict: `Exported ${site.name} with its database to export/${file}`, text, data: { file } };
  },
});
