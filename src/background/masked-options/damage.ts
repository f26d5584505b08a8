import { domainToUnicode } from "node:url";
import type { NoticeInput } from "#core/monitoring/notice.ts";
import { hasMask } from "#core/run/masking.ts";
import { HostedSite } from "#core/settings/hosted-site.ts";
import { siteOptions } from "#core/settings/site-option-list.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { secretMask } from "#core/util/secret.ts";

/** An option of a site that has the mask in place of its value. */
interface Damage {
  readonly site: string;
  readonly option: keyof HostedSite;
  /** Whether only the nodes have it, so that a build repairs it. */
  readonly isOnlyApplied: boolean;
}

/** Domains are stored as Punycode, in which the mask is `xn--nvgaaa`. */
const isMasked = (site: HostedSite | undefined, option: keyof HostedSite): boolean =>
  hasMask(option === "domains" ? site?.domains.map((domain) => domainToUnicode(domain)) : site?.[option]);

/** Searches the sites as they are wanted, and as the nodes have them. */
export function findDamage(newest: readonly HostedSite[], applied: readonly HostedSite[]): Damage[] {
  return [...new Set([...newest, ...applied].map(({ name }) => name))].flatMap((site) => {
    const [wanted, live] = [newest, applied].map((sites) => sites.find(({ name }) => name === site));
    return HostedSite.keyof()
      .options.filter((option) => isMasked(wanted, option) || isMasked(live, option))
      .map((option) => ({ site, option, isOnlyApplied: !isMasked(wanted, option) }));
  });
}

export const nameDamageNotice = (cluster: string): string => `masked options:${cluster}`;

function describeRepair(cluster: string, { site, option, isOnlyApplied }: Damage): string {
  if (isOnlyApplied) return `Run /cluster build ${cluster} to repair ${option} of ${site}.`;
  const typed = siteOptions.filter(({ key }) => key === option).map(({ name }) => `${name}="…"`);
  if (typed.length > 0) return `Type ${option} of ${site} again: /site change ${cluster} ${site} ${typed.join(" ")}.`;
  return `Set “${option}” of ${site} in nonet.yaml, reload Nonet and run /cluster build ${cluster}.`;
}

export function toDamageNotice(cluster: string, damage: readonly Damage[]): NoticeInput {
  const sites = [...new Set(damage.map(({ site }) => site))];
  const cause = `An earlier version of Nonet mistook a value for a secret, and stored ${secretMask} in its place, or xn--nvgaaa in a domain.`;
  return {
    topic: "watch",
    key: nameDamageNotice(cluster),
    severity: "warning",
    cluster,
    title: `${cluster}: options of ${joinWithAnd(sites)} are damaged`,
    text: [cause, ...damage.map((one) => describeRepair(cluster, one))].join(" "),
    next: [
      ...(damage.some(({ isOnlyApplied }) => isOnlyApplied)
        ? [{ command: `/cluster build ${cluster}`, label: "Build" }]
        : []),
      ...sites.slice(0, 3).map((site) => ({ command: `/site status ${cluster} ${site}`, label: `Show ${site}` })),
    ],
  };
}
