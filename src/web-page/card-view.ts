import { html, nothing, type TemplateResult } from "lit-html";
import { repeat } from "lit-html/directives/repeat.js";
import type { Card, CardQuestion, CardState, CardStep } from "../core/cards/card.ts";
import type { Table } from "../core/cards/table.ts";
import type { PictureRef } from "../core/command/web-protocol.ts";
import { buttons } from "./buttons.ts";
import { now } from "./model.ts";
import { formatElapsed } from "./time.ts";
import { renderText } from "./text.ts";
import { withSessionKey } from "./session-key.ts";

const marks: Record<CardState, readonly [symbol: string, text: string]> = {
  waiting: ["·", "waiting"],
  running: ["▸", "running"],
  asking: ["?", "asks for approval"],
  done: ["✓", "done"],
  failed: ["✗", "failed"],
  dropped: ["–", "not approved"],
};

/** The mark of a notice, which needs attention but asks nothing. */
const warning = ["!", "needs attention"] as const;

/** A state as a symbol, with text for screen readers. */
export function stateMark(state: CardState, isQuestion = true): TemplateResult {
  const [symbol, text] = state === "asking" && !isQuestion ? warning : marks[state];
  return html`<span class="mark ${state}"
    ><span aria-hidden="true">${symbol}</span><span class="unseen">${text}</span></span
  >`;
}

/** A card, with its result above its steps. `on` is the id of the run or notice for its buttons; `null` hides them. */
export function cardView(card: Card, on: string | null, picture: PictureRef | null = null): TemplateResult {
  // Never green: a run that is done may still warn, as of capacity that runs out.
  const verdictClass = card.state === "failed" ? "verdict failed" : "verdict";
  const isTimeline = picture?.isTimeline === true;
  return html`
    <div aria-live="polite">
      ${card.impact === undefined ? nothing : html`<p class="verdict">${renderText(card.impact)}</p>`}
      ${card.verdict === "" ? nothing : html`<p class=${verdictClass}>${renderText(card.verdict)}</p>`}
      ${card.nextStep === null ? nothing : html`<p>${renderText(card.nextStep)}</p>`}
      ${card.question === null ? nothing : questionView(card.question)}
    </div>
    ${card.question === null || card.question.details.length === 0 ? nothing : diffView(card.question.details)}
    ${on === null ? nothing : buttons(card.actions, on)}
    ${card.question === null ? nothing : explanationView(card.question)}
    ${card.diff.length === 0 ? nothing : diffView(card.diff)} ${isTimeline ? nothing : pictureView(picture)}
    ${card.table === null ? nothing : tableView(card.table, card.title)}
    ${card.text === null ? nothing : html`<pre tabindex="0">${card.text}</pre>`} ${factsView(card.facts)}
    ${card.checklist.length === 0 ? nothing : checklist(card.checklist)} ${isTimeline ? pictureView(picture) : nothing}
  `;
}

/** What stands above the buttons: short enough that a phone shows both at once. */
function questionView({ effect, fields }: CardQuestion): TemplateResult {
  return html`<div class="question">
    <p class="verdict">${renderText(effect)}</p>
    ${factsView(fields)}
  </div>`;
}

/** Notes come first, next to the buttons, because they may hold warnings. */
function explanationView({ notes, changes, explanation = [] }: CardQuestion): TemplateResult {
  return html`<div aria-live="polite">
    ${notes === "" ? nothing : html`<p>${renderText(notes)}</p>`}
    ${
      changes.length === 0
        ? nothing
        : html`<ul aria-label="Planned changes">
            ${changes.map((change) => html`<li>${change}</li>`)}
          </ul>`
    }
    ${
      explanation.length === 0
        ? nothing
        : html`<details>
            <summary>More about this plan</summary>
            <ul>
              ${explanation.map((line) => html`<li>${line}</li>`)}
            </ul>
          </details>`
    }
  </div>`;
}

function factsView(facts: Card["facts"]): TemplateResult | typeof nothing {
  if (facts.length === 0) return nothing;
  return html`<dl class="facts">
    ${facts.map(
      ([name, value]) =>
        html`<div>
          <dt>${name}</dt>
          <dd>${renderText(value)}</dd>
        </div>`,
    )}
  </dl>`;
}

function checklist(steps: readonly CardStep[]): TemplateResult {
  return html`<ol class="steps" aria-label="Steps">
    ${repeat(steps, ({ title }, at) => `${at} ${title}`, stepView)}
  </ol>`;
}

/** A step with its message and duration. */
export function stepView(step: CardStep): TemplateResult {
  return html`<li class="${step.state}">
    ${stateMark(step.state)}
    <span class="what">${step.title} <span>${renderText(step.sentence)}</span></span> ${stepTime(step)}
  </li>`;
}

function stepTime({ state, title, startedAt, endedAt, usualMs }: CardStep): TemplateResult | typeof nothing {
  if (startedAt === null) return nothing;
  const elapsed = (endedAt ?? now()) - startedAt;
  if (state !== "running" || usualMs === null) return html`<span class="time">${formatElapsed(elapsed)}</span>`;
  return html`<span class="time">
    <progress aria-label="${title}" max=${usualMs} value=${Math.min(elapsed, usualMs)}></progress>
    ${formatElapsed(elapsed)}, usually ${formatElapsed(usualMs)}
  </span>`;
}

const diffClasses: Readonly<Record<string, string>> = { "+": "added", "-": "removed", "~": "changed" };

function diffView(lines: readonly string[]): TemplateResult {
  return html`<pre class="diff" tabindex="0" aria-label="Changes">
${lines.map((line) => html`<span class="${diffClasses[line.charAt(0)] ?? "same"}">${line} </span>`)}</pre>`;
}

/** A picture in the colours of the page. */
export function pictureView(picture: PictureRef | null): TemplateResult | typeof nothing {
  if (picture === null) return nothing;
  return html`<picture>
    <source media="(prefers-color-scheme: dark)" srcset=${withSessionKey(`${picture.src}?theme=dark`)} />
    <img src=${withSessionKey(picture.src)} alt=${picture.alt} />
  </picture>`;
}

/** Rows under their heads; `title` describes them to screen readers. */
export function tableFrame(columns: readonly string[], rows: readonly TemplateResult[], title: string): TemplateResult {
  return html`<div class="table" tabindex="0" role="region" aria-label="${title}: table">
    <table>
      <thead>
        <tr>
          ${columns.map((column) => (column === "" ? html`<td></td>` : html`<th scope="col">${column}</th>`))}
        </tr>
      </thead>
      <tbody>
        ${rows}
      </tbody>
    </table>
  </div>`;
}

/** The table of a card. */
function tableView({ columns, rows }: Table, title: string): TemplateResult {
  const toRow = (row: readonly string[]) =>
    html`<tr>
      ${row.map((cell) => html`<td>${cell}</td>`)}
    </tr>`;
  return tableFrame(columns, rows.map(toRow), title);
}
