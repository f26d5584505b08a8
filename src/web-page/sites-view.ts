import { html, nothing, type TemplateResult } from "lit-html";
import type { ListedSite } from "../core/command/site-actions.ts";
import { stateMark, tableFrame } from "./card-view.ts";
import { healthMark, sortByHealth } from "./health-view.ts";
import { now } from "./model.ts";
import { formatAgo } from "./time.ts";

/** The headings of the cells that `listFigures` returns. */
export const figureNames = ["Visitors (10 min)", "Errors (10 min)", "Release", "Certificate", "Last backup"];

/** The mark of a site's health, and what its visitors get. A site that is shut on purpose gets no tick. */
export function siteStateView({ state, health: { level } }: ListedSite): TemplateResult {
  const isShut = level === "healthy" && (state === "paused" || state === "closed");
  return html`${isShut ? stateMark("waiting") : healthMark(level)} ${state}`;
}

export function listFigures({ state, summary, backedUpAt }: ListedSite): string[] {
  // Load balancers that do not answer count no requests, which must not read as “no errors”.
  const isCounted = summary !== null && state !== "unknown" && (state !== "failing" || summary.requests > 0);
  const until = summary?.certificateUntil;
  return [
    isCounted ? String(summary.visitors) : "–",
    isCounted ? `${summary.errors} of ${summary.requests}` : "–",
    summary?.release ?? "–",
    until === undefined ? "–" : until === null ? "none" : `until ${new Date(until).toISOString().slice(0, 10)}`,
    backedUpAt === null ? "none yet" : formatAgo(now() - backedUpAt),
  ];
}

function siteRow(listed: ListedSite, isWall: boolean, isOneCluster: boolean): TemplateResult {
  const { cluster, site, isHosted, health } = listed;
  const label = isOneCluster ? site : `${site} on ${cluster}`;
  const [worst] = health.reasons;
  return html`<tr>
    <th scope="row">${isWall || !isHosted ? label : html`<a href="/sites/${cluster}/${site}">${label}</a>`}</th>
    <td>${siteStateView(listed)}${worst === undefined ? nothing : `: ${worst.text}`}</td>
    ${listFigures(listed).map((cell) => html`<td>${cell}</td>`)}
    <td>${health.observedAt === null ? "–" : formatAgo(now() - health.observedAt)}</td>
  </tr>`;
}

/** All sites, as monitoring saw them last. */
export function sitesView(sites: readonly ListedSite[], isWall: boolean): TemplateResult | typeof nothing {
  if (sites.length === 0) return nothing;
  const isOneCluster = sites.every(({ cluster }) => cluster === sites[0]?.cluster);
  const rows = sortByHealth(sites).map((site) => siteRow(site, isWall, isOneCluster));
  return html`<section>
    <h2>Sites</h2>
    <div class="card">${tableFrame(["Site", "State", ...figureNames, "Checked"], rows, "Sites")}</div>
  </section>`;
}
