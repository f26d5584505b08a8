import { html, nothing, type TemplateResult } from "lit-html";
import { repeat } from "lit-html/directives/repeat.js";
import type { Option } from "../core/command/option.ts";
import type { SiteAction } from "../core/command/site-actions.ts";
import type { SiteRef } from "../core/command/site-view.ts";
import { submitValues } from "./actions.ts";
import { getForm, readTexts, toggleButton } from "./form.ts";
import { fieldView, onSubmit, problemView, restoredView } from "./form-view.ts";
import { model } from "./model.ts";

const form = getForm("site-buttons");

/** The buttons of a site. Each opens the page of its run, where a change shows its plan first. */
export function siteButtons(actions: readonly SiteAction[], ref: SiteRef): TemplateResult | typeof nothing {
  if (actions.length === 0) return nothing;
  const opened = actions.find(({ command }) => command === form.openButton);
  const isDisabled = form.isBusy || model.link.kind !== "live";
  return html`<div id=${form.id} class="actions" role="group" aria-label="Commands for ${ref.site}">
    ${repeat(
      actions,
      ({ command }) => command,
      ({ label, command, fields }) =>
        html`<button
          type="button"
          class="plain"
          ?disabled=${isDisabled}
          aria-expanded=${fields.length === 0 ? nothing : String(command === form.openButton)}
          @click=${() => (fields.length === 0 ? submitValues(form, command, ref) : toggleButton(form, command))}
        >
          ${label}
        </button>`,
    )}
    ${opened === undefined ? nothing : fieldsView(opened, ref, isDisabled)} ${problemView(form, opened?.fields)}
  </div>`;
}

function fieldsView({ command, fields }: SiteAction, ref: SiteRef, isDisabled: boolean): TemplateResult {
  const submit = () => submitValues(form, command, { ...readTexts(form, fields), ...ref });
  return html`<form class="fields" autocomplete="off" @submit=${onSubmit(submit)}>
    ${restoredView(form)} ${fields.map(optionView)}
    <button type="submit" class="primary" ?disabled=${isDisabled}>Show the plan</button>
  </form>`;
}

const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

const optionView = ({ name, description, required, about }: Option): TemplateResult =>
  fieldView(form, {
    name,
    label: capitalize(name),
    hint: capitalize(description),
    isRequired: required,
    content: about === "prose" ? "prose" : "words",
  });
