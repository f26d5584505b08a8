import { html, nothing, type TemplateResult } from "lit-html";
import { repeat } from "lit-html/directives/repeat.js";
import type { ClusterSummary, NoticeSummary, RunSummary, PageState } from "../core/command/web-protocol.ts";
import { cardView, stateMark, stepView } from "./card-view.ts";
import { clusterView } from "./cluster-view.ts";
import { now } from "./model.ts";
import { sitesView } from "./sites-view.ts";
import { formatAgo, formatElapsed } from "./time.ts";
import { renderText } from "./text.ts";
import type { Text } from "../core/util/text.ts";

/** Clusters, runs, notices and locks. */
export function overview(state: PageState): TemplateResult {
  const waiting = state.runs.filter(({ card }) => card.question !== null);
  const active = state.runs.filter(({ card }) => card.question === null);
  const urgent = html`
    ${section("Waiting for approval", waiting, waitingRun)} ${section("Notices", state.notices, noticeView)}
    ${state.locks.length === 0 ? nothing : lockList(state.locks)}
  `;
  const toClusterView = (cluster: ClusterSummary) => clusterView(cluster, state, false);
  const isOnlyForSites = state.clusters.length === 0 && state.sites.length > 0;
  const clusters = html`<div>
    ${section("Clusters", state.clusters, toClusterView, "There are no clusters that you may see.")}
  </div>`;
  return html`
    ${urgent} ${sitesView(state.sites, false)}
    <div class=${isOnlyForSites ? "" : "sides"}>
      ${isOnlyForSites ? nothing : clusters}
      <div>
        ${section("Active runs", active, activeRun, "No runs are active.")}
        ${finishedRuns(state.ended, "Finished runs")}
      </div>
    </div>
  `;
}

/** The unfinished runs of a site, with the questions first. */
export function openRuns(runs: readonly RunSummary[]): TemplateResult {
  const { waiting = [], active = [] } = Object.groupBy(runs, ({ card }) =>
    card.question === null ? "active" : "waiting",
  );
  return html`${section("Waiting for approval", waiting, waitingRun)} ${section("Active runs", active, activeRun)}`;
}

/** A list with a title. Without items it shows `emptyText`, or nothing. */
function section<T extends { readonly id: string } | { readonly name: string }>(
  title: string,
  items: readonly T[],
  view: (item: T) => TemplateResult,
  emptyText?: string,
): TemplateResult | typeof nothing {
  if (items.length === 0 && emptyText === undefined) return nothing;
  const idOf = (item: T) => ("id" in item ? item.id : item.name);
  return html`<section>
    <h2>${title}</h2>
    ${
      items.length === 0
        ? html`<p class="none">${emptyText}</p>`
        : html`<div class="cards">${repeat(items, idOf, view)}</div>`
    }
  </section>`;
}

const lockList = (locks: readonly Text[]): TemplateResult =>
  html`<section>
    <h2>Locks</h2>
    <ul>
      ${locks.map((lock) => html`<li>${renderText(lock)}</li>`)}
    </ul>
  </section>`;

const runTitle = ({ id, card }: RunSummary): TemplateResult => html`<a href="/runs/${id}">${card.title}</a>`;

function waitingRun(run: RunSummary): TemplateResult {
  return html`<article class="card asking">
    <h3>${stateMark(run.card.state, run.card.question !== null)} ${runTitle(run)}</h3>
    <p class="who">requested by ${run.actor}</p>
    ${cardView({ ...run.card, checklist: [] }, run.id)}
  </article>`;
}

function noticeView({ id, card }: NoticeSummary): TemplateResult {
  return html`<article class="card ${card.state}">
    <h3>${stateMark(card.state, card.question !== null)} ${card.title}</h3>
    ${cardView(card, id)}
  </article>`;
}

function activeRun(run: RunSummary): TemplateResult {
  const { card, actor, done } = run;
  const elapsed = card.startedAt === null ? "" : `, ${formatElapsed(now() - card.startedAt)}`;
  return html`<article class="card ${card.state}">
    <h3>${stateMark(card.state, card.question !== null)} ${runTitle(run)}</h3>
    <p class="who">by ${actor}${elapsed}${done === 0 ? "" : `, ${done} steps done`}</p>
    ${card.verdict === "" ? nothing : html`<p>${renderText(card.verdict)}</p>`}
    <ol class="steps" aria-label="Current steps">
      ${card.checklist.map(stepView)}
    </ol>
  </article>`;
}

/** A line for each run; nothing without runs. */
export function finishedRuns(runs: readonly RunSummary[], title: string): TemplateResult | typeof nothing {
  if (runs.length === 0) return nothing;
  return html`<section>
    <h2>${title}</h2>
    <ul class="ended">
      ${repeat(
        runs,
        ({ id }) => id,
        (run) =>
          html`<li>
            ${stateMark(run.card.state, run.card.question !== null)} ${runTitle(run)}
            <span class="says">${renderText(run.card.verdict)}</span>
            <span class="who">${run.actor}, ${formatAgo(now() - (run.card.endedAt ?? now()))}</span>
          </li>`,
      )}
    </ul>
  </section>`;
}

/** The page of one run. */
export function runPage({ run, problem }: PageState, id: string): TemplateResult {
  if (run === null) {
    const text =
      problem === null
        ? "This run does not exist."
        : [problem.message, problem.state, problem.hint].filter(Boolean).join(" ");
    return html`<p class="problem" role="alert">${text}</p>`;
  }
  const { card, picture } = run;
  return html`<article class="card run ${card.state}">
    <h1 id="title" tabindex="-1">${stateMark(card.state, card.question !== null)} ${card.title}</h1>
    <p class="who">${card.startedAt === null ? nothing : formatElapsed((card.endedAt ?? now()) - card.startedAt)}</p>
    ${cardView(card, id, picture)}
  </article>`;
}
