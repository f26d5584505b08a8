import { html, nothing, type TemplateResult } from "lit-html";
import type { ClusterSummary, PageState, RunSummary } from "../core/command/web-protocol.ts";
import { pictureView } from "./card-view.ts";
import { commandButton } from "./command-button.ts";
import { describeAge, healthClasses, healthMark, healthView } from "./health-view.ts";
import { renderText } from "./text.ts";

/** The card of a cluster: its health, its picture, its backups, and how old all that is. */
export function clusterView(cluster: ClusterSummary, { runs }: PageState, isWall: boolean): TemplateResult {
  const { name, health, picture, backups, runId } = cluster;
  const age = describeAge(health);
  return html`<article class="card ${healthClasses[health.level]}">
    <h3>${healthMark(health.level)} ${name}</h3>
    ${healthView(health)}
    <p class="who">${isWall || runId === null ? age : html`<a href="/runs/${runId}">${age}</a>`}</p>
    ${pictureView(picture)} ${backups === null ? nothing : backupsView(backups)}
    ${isWall ? nothing : checkButton(name, runs)}
  </article>`;
}

const backupsView = ({ ok, text }: NonNullable<ClusterSummary["backups"]>): TemplateResult =>
  html`<p class="${ok ? "who" : "verdict failed"}">Backups: ${renderText(text)}.</p>`;

function checkButton(name: string, runs: readonly RunSummary[]): TemplateResult {
  const command = `/cluster status ${name}`;
  const isChecking = runs.some(({ card }) => card.title === command);
  const label = isChecking ? `Checking ${name} …` : `Check ${name} now`;
  return commandButton(label, command, { stays: true, isDisabled: isChecking });
}
