import { html, type TemplateResult } from "lit-html";
import type { SiteRef } from "../core/command/site-view.ts";
import type { ActionResult } from "../core/command/web-protocol.ts";
import { messageOf } from "./actions.ts";
import { fetchJson } from "./api.ts";
import { cardView } from "./card-view.ts";
import { model, now } from "./model.ts";
import { formatAgo } from "./time.ts";
import { readText } from "./text.ts";

let runId: string | null = null;
let problem: string | null = null;

/** Starts `/site status` for the page of a site. Returns the run that the page must follow; `null` if it was refused. */
export async function startSiteStatus({ cluster, site }: SiteRef): Promise<string | null> {
  try {
    const result = await fetchJson<ActionResult>("/api/submit", { text: `/nonet-site status ${cluster} ${site}` });
    if (result?.kind === "run") runId = result.runId;
    if (result?.kind === "answer") problem = readText(result.card.verdict);
  } catch (error) {
    problem = messageOf(error);
  }
  return runId;
}

/** The card of that run, without its steps. Its buttons lead to commands that mere viewers may not use. */
export function siteStatusView(hasButtons: boolean): TemplateResult {
  const failure = problem ?? model.state?.problem?.message;
  if (failure !== undefined) return html`<p class="problem" role="alert">${failure}</p>`;

  const run = model.state?.run;
  if (run?.card.endedAt == null) return html`<p class="none">Checking …</p>`;
  const actions = run.card.actions.map((action) => ({ ...action, style: "plain" as const }));
  const nextStep = run.card.state === "done" ? null : run.card.nextStep;
  return html`${cardView({ ...run.card, checklist: [], facts: [], actions, nextStep }, hasButtons ? runId : null, run.picture)}
    <p class="who"><a href="/runs/${runId}">checked ${formatAgo(now() - run.card.endedAt)}</a></p>`;
}
