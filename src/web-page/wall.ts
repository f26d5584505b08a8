/** The wall display: clusters, events and sites on one screen, without controls. Each list has the worst first. */
import { html, nothing, type TemplateResult } from "lit-html";
import type { ListedSite } from "../core/command/site-actions.ts";
import type { PageState } from "../core/command/web-protocol.ts";
import { clusterView } from "./cluster-view.ts";
import { sortByHealth } from "./health-view.ts";
import { countLeftOut } from "./overflow.ts";
import { siteStateView, sitesView } from "./sites-view.ts";
import { listEventViews } from "./wall-events.ts";

/** With more clusters side by side, nobody could read their pictures. */
const maxPictures = 2;
/** More sites than this are tiles, without their figures. */
const maxTableRows = 4;

export function wallPage(state: PageState): TemplateResult {
  const clusters = sortByHealth(state.clusters).map((cluster) => clusterView(cluster, state, true));
  const pictures = clusters.length <= maxPictures ? "with-pictures" : "";
  return html`<h1 class="unseen">Wall</h1>
    <div class="wall-grid">
      ${list("wall-clusters", "Clusters", clusters, "There are no clusters that you may see.", pictures)}
      ${list("wall-events", "Notices and runs", listEventViews(state), "There are no open notices, and no runs are active.")}
      <div class="wide">
        ${state.sites.length <= maxTableRows ? sitesView(state.sites, true) : list("wall-sites", "Sites", listTiles(state.sites))}
      </div>
    </div>`;
}

function list(id: string, title: string, items: readonly TemplateResult[], emptyText = "", style = ""): TemplateResult {
  const leftOut = countLeftOut(id);
  return html`<section>
    <h2>
      ${title}
      ${leftOut === 0 ? nothing : html`<span class="left-out">(no room for ${leftOut} of ${items.length})</span>`}
    </h2>
    <div id=${id} class="wall-list ${id} ${style}">
      ${items.length === 0 ? html`<p class="none">${emptyText}</p>` : items}
    </div>
  </section>`;
}

function listTiles(sites: readonly ListedSite[]): TemplateResult[] {
  const isOneCluster = sites.every(({ cluster }) => cluster === sites[0]?.cluster);
  return sortByHealth(sites).map(
    (site) =>
      html`<div class="card">
        <b>${isOneCluster ? site.site : `${site.site} on ${site.cluster}`}</b> <span>${siteStateView(site)}</span>
      </div>`,
  );
}
