/** The state of forms and rows of buttons. It lives outside the DOM, so no rendering can lose what was typed. */
import type { Problem } from "../core/command/web-protocol.ts";
import { problemOf } from "./api.ts";
import { requestRender } from "./model.ts";

/** What was typed into a field, and what the field had before. */
interface TypedValue {
  readonly text: string;
  readonly original: string;
}

/** Call `requestRender` after changing it. */
export interface Form {
  /** Also the id of the element around it. */
  readonly id: string;
  /** By the name of the field; only the fields that were edited. */
  typed: Readonly<Record<string, TypedValue>>;
  /** In a row of buttons: the button whose fields are shown. */
  openButton: string | null;
  isBusy: boolean;
  /** Why the last request was refused. */
  problem: Problem | null;
  /** The run that was rejected or has failed, if `typed` comes from its draft. */
  restoredFrom: string | null;
}

const forms = new Map<string, Form>();

/** The form with this id, which is empty at first. */
export function getForm(id: string): Form {
  const form = forms.get(id) ?? { id, typed: {}, openButton: null, isBusy: false, problem: null, restoredFrom: null };
  forms.set(id, form);
  return form;
}

export function setText(form: Form, name: string, text: string, original = ""): void {
  form.typed = { ...form.typed, [name]: { text, original: form.typed[name]?.original ?? original } };
  requestRender();
}

export const hasUnsentText = ({ typed }: Form): boolean =>
  Object.values(typed).some(({ text, original }) => text !== original);

/** The texts of these fields, without the empty ones. */
export const readTexts = ({ typed }: Form, fields: readonly { readonly name: string }[]): Record<string, string> =>
  Object.fromEntries(fields.map(({ name }) => [name, typed[name]?.text ?? ""]).filter(([, text]) => text !== ""));

export function resetForm(form: Form): void {
  Object.assign(form, { typed: {}, openButton: null, problem: null, restoredFrom: null });
  requestRender();
}

/** Shows or hides the fields of a button. What was typed into them stays. */
export function toggleButton(form: Form, button: string): void {
  form.openButton = form.openButton === button ? null : button;
  form.problem = null;
  if (form.openButton !== null) requestFocus(form);
  requestRender();
}

/**
 * Makes a request for a form, and returns whether it was accepted. If `request` throws, the form shows why and keeps its text.
 * Otherwise the form is emptied, except for what was typed while the request was under way.
 */
export async function sendForm(form: Form, request: () => Promise<void>): Promise<boolean> {
  if (form.isBusy) return false;
  const sent = form.typed;
  Object.assign(form, { isBusy: true, problem: null, restoredFrom: null });
  requestRender();
  try {
    await request();
    form.typed = Object.fromEntries(Object.entries(form.typed).filter(([name, value]) => value !== sent[name]));
    form.openButton = null;
    return true;
  } catch (error) {
    form.problem = problemOf(error);
    requestFocus(form);
    return false;
  } finally {
    form.isBusy = false;
    requestRender();
  }
}

let formToFocus: Form | null = null;

/** Moves the focus into a form as soon as the page shows it. */
export function requestFocus(form: Form): void {
  formToFocus = form;
}

/** Call this after each rendering. The focus goes to the first refused field, or else to the form's message or first field. */
export function moveFocus(): void {
  const element = formToFocus && document.getElementById(formToFocus.id);
  if (element === null) return;
  formToFocus = null;
  const refused = [...element.querySelectorAll<HTMLElement>("[aria-invalid=true]")];
  for (const field of refused) field.closest("details")?.setAttribute("open", "");
  const target = refused[0] ?? element.querySelector<HTMLElement>(".form-message") ?? element.querySelector("input");
  target?.focus();
  target?.closest(".field")?.scrollIntoView({ block: "nearest" });
}
