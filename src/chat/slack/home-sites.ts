import type { ActionsBlock, KnownBlock } from "@slack/types";
import type { CardAction } from "#core/command/action.ts";
import type { ListedSite, SiteAction } from "#core/command/site-actions.ts";
import type { SiteRef } from "#core/command/site-view.ts";
import { pluralize } from "#core/util/format.ts";
import { compose, joinText } from "#core/util/text.ts";
import type { TextLine } from "#render/message/checklist.ts";
import { sanitizeLine } from "#render/message/text.ts";
import { actionsBlocks, contextBlocks, headerBlock, plain, proseBlocks } from "./blocks.ts";
import { describeHealth, healthMarks } from "./home-health.ts";

/** Sites with buttons of their own. Each takes two of the 100 blocks that Slack allows in a view. */
const maxShownSites = 10;
/** Slack's limit of entries in one group of a menu. */
const groupSize = 100;
/** An entry has up to 170 bytes, and Slack allows 250 kB in a view. */
const maxMenuSites = 1200;

/** The id of the menu that moves a site to the top. */
export const siteMenuId = "site-menu";

/** A site with the buttons that the person may use. */
interface ShownSite {
  readonly site: ListedSite;
  readonly actions: readonly SiteAction[];
}

/** The sites in the home tab of a person. */
export interface HomeSites {
  readonly all: readonly ListedSite[];
  readonly shown: readonly ShownSite[];
}

/** The value of a site's entry in the menu. */
const keyOf = ({ cluster, site }: SiteRef): string => `${cluster}/${site}`;

/** The sites that get buttons: the one chosen in the menu, then those with a problem, then paused ones, then the others. */
export function selectShownSites(sites: readonly ListedSite[], chosen: string | null): ListedSite[] {
  const rank = (site: ListedSite) =>
    [
      keyOf(site) === chosen,
      site.health.level === "critical",
      site.health.level === "warning",
      site.state === "paused",
      true,
    ].indexOf(true);
  return sites.toSorted((a, b) => rank(a) - rank(b)).slice(0, maxShownSites);
}

/** What the id of a site's button holds. */
export interface SiteButton extends SiteRef {
  /** Without the slash. */
  readonly command: string;
}

const formatSiteButton = (button: SiteButton): string => `site:${keyOf(button)}/${button.command}`;

/** `undefined` for other buttons. */
export function parseSiteButton(id: string): SiteButton | undefined {
  const [, cluster = "", site = "", command] = /^site:([^/]+)\/([^/]+)\/(.+)$/.exec(id) ?? [];
  return command === undefined ? undefined : { cluster, site, command };
}

/** The section about sites; none without sites. Those that do not fit are reached through a menu. */
export function siteBlocks({ all, shown }: HomeSites): KnownBlock[] {
  if (all.length === 0) return [];
  const isOneCluster = all.every(({ cluster }) => cluster === all[0]?.cluster);
  const nameSite = ({ cluster, site }: SiteRef) => sanitizeLine(isOneCluster ? site : `${site} on ${cluster}`, 75);
  return [
    headerBlock("Sites"),
    ...(all.length > shown.length ? menuBlocks(all, shown.length, nameSite) : []),
    ...shown.flatMap(({ site, actions }) => [
      ...proseBlocks([siteLine(site, nameSite(site))]),
      ...actionsBlocks(actions.map((action) => toButton(site, action))),
    ]),
  ];
}

const toButton = (site: SiteRef, { label, command }: SiteAction): CardAction => ({
  id: formatSiteButton({ ...site, command }),
  label,
  style: "plain",
  fields: [],
});

/** `✓ shop · serving · healthy, checked at 14:05 UTC · 2 of 310 requests failed in the last ten minutes · release 2026-01-01-100000`. */
function siteLine({ state, health, summary }: ListedSite, name: string): TextLine {
  const isShut = health.level === "healthy" && (state === "paused" || state === "closed");
  const parts = [...(state === "unknown" ? [] : [state]), describeHealth(health)];
  if (state !== "unknown" && summary !== null && summary.errors > 0)
    parts.push(`${summary.errors} of ${pluralize(summary.requests, "request")} failed in the last ten minutes`);
  if (summary?.release) parts.push(`release ${sanitizeLine(summary.release, 80)}`);
  return {
    strong: `${isShut ? "–" : healthMarks[health.level]} ${name}`,
    plain: compose` · ${joinText(parts, " · ")}`,
  };
}

function menuBlocks(all: readonly ListedSite[], shown: number, nameSite: (site: SiteRef) => string): KnownBlock[] {
  const entries = all
    .slice(0, maxMenuSites)
    .map((site) => ({ text: plain(nameSite(site)), value: keyOf(site) }))
    .toSorted((a, b) => a.text.text.localeCompare(b.text.text, "en"));
  const groups = Map.groupBy(entries, (_, at) => Math.floor(at / groupSize));
  const option_groups = [...groups.values()].map((options) => ({
    label: plain(sanitizeLine(`${options[0]?.text.text} to ${options.at(-1)?.text.text}`, 75)),
    options,
  }));
  const menu: ActionsBlock = {
    type: "actions",
    elements: [{ type: "static_select", action_id: siteMenuId, placeholder: plain("Find a site"), option_groups }],
  };
  const rest = all.length - entries.length;
  const notes = [
    `${shown} of ${all.length} sites are shown. Choose a site to move it to the top.`,
    rest === 0
      ? ""
      : `The menu has no room for ${pluralize(rest, "site")}; type a command instead, such as /site status.`,
  ];
  return [...contextBlocks(notes), menu];
}
