import type { Blueprint } from "#core/cluster/cluster.ts";
import { deepEqual } from "#core/cluster/operation.ts";
import type { Loss } from "#core/run/loss.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { completeSite, listApplicationJobs } from "#core/settings/site-app.ts";
import { canonicalJson } from "#core/util/json.ts";

/** The domains, jobs, keys and settings that a build takes away. One that only gets another value or schedule stays. */
export function listDroppedSettings(applied: Blueprint, wanted: Blueprint): Loss[] {
  const kept = new Set(listLosable(wanted).map((loss) => canonicalJson(loss)));
  return listLosable(applied).filter((loss) => !kept.has(canonicalJson(loss)));
}

/**
 * Warns of each new list of cron jobs that replaces the job of its site's application. Nonet does not add that job: the list may start
 * the same work in other words, which would then run twice. An empty list says clearly that no job is wanted.
 */
export function listReplacedJobs(served: readonly HostedSite[], wanted: readonly HostedSite[]): string[] {
  return wanted.flatMap((site) => {
    const { name, app, cron = [] } = site;
    const isKnown = served.some((one) => one.name === name && one.app === app && deepEqual(one.cron, cron));
    if (isKnown || cron.length === 0) return [];
    return listApplicationJobs(site)
      .filter(({ run }) => !cron.some((job) => deepEqual(job.run, run)))
      .map(
        ({ schedule, run }) =>
          `The “cron” setting of ${name} replaces the job that runs the scheduled tasks of ${app}. Unless one of your jobs runs them, add { schedule: "${schedule}", run: ${JSON.stringify(run)} } to “cron”.`,
      );
  });
}

function listLosable({ site, sites, rootKeys = [], files, mariadb = {}, mail }: Blueprint): Loss[] {
  return [
    ...site.domains.map((domain): Loss => ({ kind: "address", name: `the domain ${domain}` })),
    ...sites.flatMap(listLosableOfSite),
    ...rootKeys.map((line): Loss => ({ kind: "key", name: `…${line.split(" ")[1]?.slice(-8)} for root` })),
    ...files.map(({ name }): Loss => ({ kind: "key", name: `${name} for SFTP` })),
    ...Object.keys(mariadb).map((name): Loss => ({ kind: "setting", name: `mariadb.${name}` })),
    ...(mail === undefined ? [] : [{ kind: "setting", name: "mail" } as const]),
  ];
}

function listLosableOfSite(settings: HostedSite): Loss[] {
  const { name: site, domains, cron, workers, files } = completeSite(settings);
  return [
    ...domains.map((domain): Loss => ({ kind: "address", site, name: `the domain ${domain}` })),
    ...[...cron, ...workers].map(({ run }): Loss => ({ kind: "job", site, name: run.join(" ") })),
    ...files.map(({ name }): Loss => ({ kind: "key", site, name: `${name} for SFTP` })),
    ...Object.keys(settings.php).map((name): Loss => ({ kind: "setting", site, name })),
  ];
}
