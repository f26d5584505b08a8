import { html, nothing, type TemplateResult } from "lit-html";
import type { AuditView } from "../core/command/web-protocol.ts";
import { fetchJson } from "./api.ts";
import { stateMark, tableView } from "./card-view.ts";
import { requestRender, model } from "./model.ts";

/** Loads the audit log. Only on demand, because each request is itself audited. */
export const readAudit = (): Promise<void> => loadAudit("/api/audit");

/** Has all records checked. */
const verifyAudit = (): Promise<void> => loadAudit("/api/audit?verify");

async function loadAudit(path: string): Promise<void> {
  try {
    model.audit = await fetchJson<AuditView>(path);
    model.problem = null;
  } catch (error) {
    model.problem = error instanceof Error ? error.message : String(error);
  }
  requestRender();
}

/** The head or the result of the verification, and the newest records. */
export function auditPage(view: AuditView | null): TemplateResult {
  const state = view?.verified === true ? (view.ok ? "done" : "failed") : "";
  return html`<article class="card run ${state}">
    <h1>Audit log</h1>
    ${
      view === null
        ? html`<p>Loading …</p>`
        : html`<p class="verdict ${state}">${state === "" ? nothing : stateMark(state)} ${view.verdict}</p>`
    }
    <button type="button" class="plain" @click=${verifyAudit}>Verify all records</button>
    <button type="button" class="plain" @click=${readAudit}>Refresh</button>
    ${view === null || view.denial === null ? nothing : html`<p class="problem">${view.denial}</p>`}
    ${view === null || view.records === null ? nothing : recordsTable(view.records)}
  </article>`;
}

function recordsTable(records: NonNullable<AuditView["records"]>): TemplateResult {
  const columns = ["record", "time (UTC)", "event", "person", "cluster", "details"];
  const rows = records.map(({ seq, at, kind, actor, cluster, data }) => [
    String(seq),
    // No line breaks in a date.
    at.slice(0, 19).replace("T", " ").replaceAll("-", "\u2011"),
    kind,
    actor,
    cluster,
    data,
  ]);
  return tableView({ columns, rows }, "Newest records");
}
