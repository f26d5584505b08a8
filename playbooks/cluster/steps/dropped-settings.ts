import type { Blueprint } from "../../../src/core/cluster/cluster.ts";
import type { Loss } from "../../../src/core/run/loss.ts";
import type { HostedSite } from "../../../src/core/settings/hosted-site.ts";
import { completeSite } from "../../../src/core/settings/site-app.ts";
import { canonicalJson } from "../../../src/core/util/json.ts";

/** The domains, jobs, keys and settings that a build takes away. One that only gets another value or schedule stays. */
export function listDroppedSettings(applied: Blueprint, wanted: Blueprint): Loss[] {
  const kept = new Set(listLosable(wanted).map((loss) => canonicalJson(loss)));
  return listLosable(applied).filter((loss) => !kept.has(canonicalJson(loss)));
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
