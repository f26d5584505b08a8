/** The page of the audit log. It loads only on demand, because each request is itself audited. */
import { html, nothing, type TemplateResult } from "lit-html";
import type { AuditRow, AuditRows, AuditState } from "../core/command/web-protocol.ts";
import { fetchJson, problemOf } from "./api.ts";
import { stateMark, tableFrame } from "./card-view.ts";
import { getForm, sendForm } from "./form.ts";
import { onSubmit, problemView } from "./form-view.ts";
import { requestRender } from "./model.ts";

/** Which records are shown. The browser's history keeps it, so it is still there after a look at a run. */
interface Position {
  /** An empty text filters nothing. `kind` may also be `withSteps`. */
  readonly filter: Readonly<Record<"actor" | "cluster" | "kind" | "until", string>>;
  /** The `before` of each page after the first, up to the one that is shown. */
  readonly pages: readonly number[];
}

const withSteps = "*";
const stateForm = getForm("audit-state");
let position: Position = history.state ?? { filter: { actor: "", cluster: "", kind: "", until: "" }, pages: [] };
let state: AuditState | null = null;
let found: AuditRows | null = null;
let problem: string | null = null;
let isLoading = false;

/** Loads the head of the log, and the records that were shown last. */
export function loadAudit(): void {
  void loadState("/api/audit");
  void loadRecords(position);
}

const loadState = (path: string): Promise<boolean> =>
  sendForm(stateForm, async () => {
    state = await fetchJson<AuditState>(path);
  });

async function loadRecords(wanted: Position): Promise<void> {
  position = wanted;
  isLoading = true;
  history.replaceState(wanted, "");
  requestRender();
  const { filter, pages } = wanted;
  const events = filter.kind === withSteps ? { kind: "", withSteps: "true" } : {};
  const parameters = Object.entries({ ...filter, ...events, before: String(pages.at(-1) ?? "") });
  const query = new URLSearchParams(parameters.filter(([, value]) => value !== ""));
  const response = await fetchJson<AuditRows>(`/api/audit/records?${query}`).catch(problemOf);
  // A later request has replaced this one.
  if (position !== wanted) return;
  // The filters stay after an error, so that they can be changed; the records of the previous filter do not.
  found = "rows" in response ? response : found && { ...found, rows: [], older: null };
  problem = "rows" in response ? null : response.text;
  isLoading = false;
  requestRender();
}

function refresh(): void {
  position = { ...position, pages: [] };
  loadAudit();
}

/** The head or the result of the verification, and a page of records. */
export function auditPage(): TemplateResult {
  const outcome = state?.verified === true ? (state.ok ? "done" : "failed") : "";
  return html`<article class="card run audit ${outcome}">
    <h1>Audit log</h1>
    <p class="verdict ${outcome}" role="status">
      ${outcome === "" ? nothing : stateMark(outcome)} ${stateForm.isBusy ? "Reading the log …" : state?.verdict}
    </p>
    <div id=${stateForm.id} class="actions">
      <button type="button" class="plain" @click=${() => loadState("/api/audit?verify")}>Verify all records</button>
      <button type="button" class="plain" @click=${refresh}>Refresh</button>
      ${problemView(stateForm)}
    </div>
    ${found === null ? nothing : filtersView(found.choices)}
    ${problem === null ? nothing : html`<p class="problem" role="alert">${problem}</p>`}
    ${found === null ? nothing : recordsView(found)}
  </article>`;
}

type FilterName = keyof Position["filter"];

const onChange =
  (name: FilterName) =>
  ({ target }: Event): void => {
    const field = target as HTMLInputElement;
    // A date is reported after each digit of its year.
    if (field.checkValidity()) void loadRecords({ filter: { ...position.filter, [name]: field.value }, pages: [] });
  };

function filtersView({ actor, cluster, kind }: AuditRows["choices"]): TemplateResult {
  const events = [
    ["", "All except finished steps"],
    [withSteps, "All events"],
  ] as const;
  return html`<form class="filters" aria-label="Filters" @submit=${onSubmit(refresh)}>
    ${choiceView("actor", "Person", [["", "Everybody"]], actor)}
    ${choiceView("cluster", "Cluster", [["", "Any or none"]], cluster)} ${choiceView("kind", "Event", events, kind)}
    <div class="field">
      <label for="filter-until">Until (UTC)</label>
      <input
        id="filter-until"
        type="date"
        min="2000-01-01"
        max="9999-12-31"
        value=${position.filter.until}
        @change=${onChange("until")}
      />
    </div>
  </form>`;
}

function choiceView(
  name: FilterName,
  label: string,
  general: readonly (readonly [value: string, text: string])[],
  values: readonly string[],
): TemplateResult {
  const options = [...general, ...values.map((value) => [value, value] as const)].map(
    ([value, text]) => html`<option value=${value} .selected=${value === position.filter[name]}>${text}</option>`,
  );
  return html`<div class="field">
    <label for="filter-${name}">${label}</label>
    <select id="filter-${name}" @change=${onChange(name)}>
      ${options}
    </select>
  </div>`;
}

const columns = ["Record", "Time (UTC)", "Event", "Person", "Cluster", "Run", "Details"];

function recordsView({ rows, older }: AuditRows): TemplateResult {
  const { pages } = position;
  const pageButton = (label: string, target: readonly number[] | null) =>
    html`<button
      type="button"
      class="plain"
      ?disabled=${target === null}
      @click=${() => isLoading || target === null || loadRecords({ ...position, pages: target })}
    >
      ${label}
    </button>`;
  const summary = rows.length === 0 ? "No record matches." : `Page ${pages.length + 1}, newest first`;
  return html`<nav class="actions" aria-label="Pages of the log">
      ${pageButton("Newer", pages.length === 0 ? null : pages.slice(0, -1))}
      ${pageButton("Older", older === null ? null : [...pages, older])}
      <span class="who" role="status">${isLoading ? "Loading …" : problem === null ? summary : nothing}</span>
    </nav>
    ${rows.length === 0 ? nothing : tableFrame(columns, rows.map(rowView), "Records")}`;
}

const rowView = ({ seq, at, kind, actor, cluster, runId, details }: AuditRow): TemplateResult =>
  html`<tr>
    <td>${seq}</td>
    <td>${at.slice(0, 19).replace("T", " ")}</td>
    <td>${kind}</td>
    <td>${actor}</td>
    <td>${cluster}</td>
    <td>${runId === null ? nothing : html`<a href="/runs/${runId}">${runId.slice(0, 8)}</a>`}</td>
    <td>${details}</td>
  </tr>`;
