import { html, nothing, type TemplateResult } from "lit-html";
import { repeat } from "lit-html/directives/repeat.js";
import type { ActionField, CardAction } from "../core/command/action.ts";
import { press } from "./actions.ts";
import { getForm, readTexts, toggleButton, type Form } from "./form.ts";
import { fieldView, onSubmit, problemView, type Field } from "./form-view.ts";
import { model } from "./model.ts";

/** The buttons of a run or notice, and the open form of one of them. */
export function buttons(actions: readonly CardAction[], on: string): TemplateResult | typeof nothing {
  const form = getForm(`buttons-${on}`);
  const open = actions.find(({ id }) => id === form.openButton);
  if (actions.length === 0 && form.problem === null) return nothing;
  // Without a connection, nothing can be sent and the shown state may be outdated.
  const disabled = form.isBusy || model.link.kind !== "live";
  return html`<div id=${form.id} class="actions">
    ${repeat(
      actions,
      ({ id }) => id,
      ({ id, label, style, fields }) =>
        html`<button
          type="button"
          class="${style}"
          ?disabled=${disabled}
          aria-expanded=${fields.length === 0 ? nothing : String(open?.id === id)}
          @click=${() => (fields.length === 0 ? press(form, id, on, {}) : toggleButton(form, id))}
        >
          ${label}
        </button>`,
    )}
    ${open === undefined ? nothing : fieldsView(form, open, on, disabled)} ${problemView(form, open?.fields)}
  </div>`;
}

const contents: Record<ActionField["name"], NonNullable<Field["content"]>> = {
  typed: "words",
  code: "one-time-code",
  reason: "prose",
};

function fieldsView(
  form: Form,
  { id, label, style, fields }: CardAction,
  on: string,
  disabled: boolean,
): TemplateResult {
  return html`<form class="fields" @submit=${onSubmit(() => press(form, id, on, readTexts(form, fields)))}>
    ${fields.map(({ required, ...field }) => fieldView(form, { ...field, isRequired: required, content: contents[field.name] }))}
    <button type="submit" class="${style}" ?disabled=${disabled}>${label} now</button>
  </form>`;
}
