/** What cards say about a closed site. */
import { isClosed } from "#core/cluster/closed-sites.ts";
import { privateLinkKey } from "#core/cluster/secrets.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import type { HelpfulResult } from "#core/run/playbook.ts";
import type { Services } from "#core/run/services.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { passPath } from "#features/hosting/traffic/desired/traffic.ts";
import { joinLines } from "#playbooks/steps/join-text.ts";
import { loadSite } from "./site-releases.ts";
import { findOwnDomain } from "#core/settings/main-domain.ts";

/** Whoever has it can install the site. Only results that no agent gets may show it. */
export async function formatPrivateLink({ vault }: Services, cluster: string, site: HostedSite): Promise<string> {
  return `https://${findOwnDomain(site)}${passPath(privateLinkKey(await vault.secrets(cluster), site.name))}`;
}

export const offerOpening = (cluster: string, site: string): SuggestedCommand => ({
  command: `/site resume ${cluster} ${site}`,
  label: `Open ${site} to everybody`,
  isOptional: true,
});

export const offerPrivateLink = (cluster: string, site: string): SuggestedCommand => ({
  command: `/site link ${cluster} ${site}`,
  label: `Private link of ${site}`,
  isOptional: true,
});

interface ClosedNotice {
  /** Whether the card shows the private link, and not a button for it. */
  readonly showsLink?: boolean;
  /** Whether the result is about a preview or a test copy, which has its own next steps. */
  readonly isBeside?: boolean;
}

/** Adds to a successful result that its site is closed, if it is now, and how to go on. */
export async function addClosedNotice(
  services: Services,
  names: { readonly cluster: string; readonly site: string },
  result: HelpfulResult,
  { showsLink = false, isBeside = false }: ClosedNotice = {},
): Promise<HelpfulResult> {
  const { cluster, site } = await loadSite(services, names);
  if (!result.ok || !isClosed(cluster.blueprint, site)) return result;

  const privateLink = showsLink ? await formatPrivateLink(services, names.cluster, site) : undefined;
  const link = privateLink ?? "its private link";
  const advice = isBeside ? `In the same browser, first open ${link}` : `To get in, open ${link}`;
  const opening = offerOpening(names.cluster, site.name);
  const data = typeof result.data === "object" && !Array.isArray(result.data) ? result.data : null;
  return {
    ...result,
    text: joinLines(`${site.name} is closed to visitors. ${advice}`, result.text),
    next: [
      ...(result.next ?? []),
      ...(showsLink ? [] : [offerPrivateLink(names.cluster, site.name)]),
      ...(isBeside ? [] : [opening]),
    ],
    ...(!isBeside && {
      manualStep: `set ${site.name} up through its private link. When the installation is finished, open the site to visitors with ${opening.command}`,
    }),
    data: { ...data, isClosed: true, ...(privateLink !== undefined && { privateLink }) },
  };
}
