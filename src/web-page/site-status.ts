import { html, type TemplateResult } from "lit-html";
import type { ListedSite } from "../core/command/site-actions.ts";
import type { SiteRef } from "../core/command/site-view.ts";
import { commandButton } from "./command-button.ts";
import { describeAge, healthView } from "./health-view.ts";
import { figureNames, listFigures } from "./sites-view.ts";

/** A site as monitoring saw it last. Its button runs `/site status`, which asks the nodes for the details. */
export function siteStatusView(listed: ListedSite | null, { cluster, site }: SiteRef): TemplateResult {
  if (listed === null)
    return html`<p class="problem" role="alert">${cluster} has no site ${site}, or you may not see it.</p>`;

  const figures = listFigures(listed).map(
    (value, at) =>
      html`<div>
        <dt>${figureNames[at]}</dt>
        <dd>${value}</dd>
      </div>`,
  );
  return html`${healthView(listed.health)}
    <p class="who">${describeAge(listed.health)}</p>
    <dl class="facts">${figures}</dl>
    ${commandButton("Check now, with traffic and access", `/nonet-site status ${cluster} ${site}`)}`;
}
