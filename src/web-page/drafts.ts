/**
 * What was typed for a run is its draft. The tab keeps it while the run is open, and puts it back into its form if the run is rejected
 * or fails. Browsers may write a tab's storage to the disk, so a draft has only what the record of the run has too, and no secret.
 */
import { html, nothing, type TemplateResult } from "lit-html";
import type { PageState, RunSummary } from "../core/command/web-protocol.ts";
import { getForm, requestFocus, type Form } from "./form.ts";

export interface Draft extends Pick<Form, "id" | "typed" | "openButton"> {
  /** The page with the form; `null` for the command line, which all pages have. */
  readonly path: string | null;
}

type Outcome = Pick<RunSummary, "card" | "problem">;

const prefix = "draft:";

export function saveDraft(runId: string, draft: Draft): void {
  if (Object.keys(draft.typed).length > 0) sessionStorage.setItem(prefix + runId, JSON.stringify(draft));
}

const readDraft = (runId: string): Draft | null => JSON.parse(sessionStorage.getItem(prefix + runId) ?? "null");

/** For when the person at this tab changes. */
export const deleteDrafts = (): void => sessionStorage.clear();

const needsDraft = ({ card, problem }: Outcome): boolean => card.state === "dropped" || problem !== null;

/** Deletes the drafts of runs that have succeeded, and moves those of other finished runs into the forms of this page. */
export function settleDrafts({ run, ended, sitePage }: PageState, shownRunId: string | null): void {
  const shown = run === null || shownRunId === null ? [] : [{ ...run, id: shownRunId }];
  for (const { id, ...outcome } of [...shown, ...ended, ...(sitePage?.ended ?? [])]) {
    const draft = outcome.card.endedAt === null ? null : readDraft(id);
    if (draft === null) continue;
    if (needsDraft(outcome)) {
      if (draft.path !== null && draft.path !== location.pathname) continue;
      restore(draft, id, outcome);
    }
    sessionStorage.removeItem(prefix + id);
  }
}

/** Text that was typed meanwhile takes precedence, and keeps the focus. */
function restore({ id, typed, openButton, path }: Draft, runId: string, { problem }: Outcome): void {
  const form = getForm(id);
  form.typed = { ...typed, ...form.typed };
  // The command line is above the card of the run, which already explains the failure.
  if (path === null) return;
  Object.assign(form, { openButton, problem, restoredFrom: runId });
  if (document.activeElement?.matches("input, textarea, select") !== true) requestFocus(form);
}

/** On the page of a run that was rejected or has failed: the way back to the form that started it. */
export function draftLink(runId: string, run: Outcome | null): TemplateResult | typeof nothing {
  const path = run !== null && needsDraft(run) ? readDraft(runId)?.path : null;
  if (path == null) return nothing;
  return html`<p class="note" role="status">What you typed was kept. <a href=${path}>Edit it and try again</a></p>`;
}
