import { html, nothing, type TemplateResult } from "lit-html";
import type { SiteField, SiteRef } from "../core/command/site-view.ts";
import { formatFieldChange } from "./site-field-change.ts";
import { submitValues } from "./actions.ts";
import { getForm } from "./form.ts";
import { fieldView, onSubmit, problemView, restoredView } from "./form-view.ts";

/** Only for the layout: an option that is not named here comes last. */
const groups: Readonly<Record<string, readonly string[]>> = {
  "Domains and traffic": ["domains", "mainDomain", "proxies", "server", "cache"],
  "Code and deploys": ["app", "repository", "ref", "documentRoot", "build", "migrate", "shared", "check"],
  "Jobs and commands": ["cron", "workers", "commands"],
  "PHP and limits": ["php", "phpWorkers", "uploadMb", "storageMb"],
  "SFTP and mail": ["files", "mailFrom", "mailHourly"],
};
const otherGroup = "Other options";

export const optionsForm = getForm("options");

/** The options of a site. Saving them starts `/site change`, which shows a plan first. */
export function optionsView(fields: readonly SiteField[] | null, ref: SiteRef): TemplateResult | typeof nothing {
  if (fields === null) return nothing;
  const grouped = Map.groupBy(
    fields,
    ({ name }) => Object.entries(groups).find(([, names]) => names.includes(name))?.[0] ?? otherGroup,
  );
  // The qualified name reaches Nonet's own command, also where an extension has the plain one.
  const save = () => submitValues(optionsForm, "nonet-site change", { ...ref, ...listChanges(fields) });
  return html`<h2>Options</h2>
    <form id=${optionsForm.id} @submit=${onSubmit(save)} class="settings" autocomplete="off">
      ${restoredView(optionsForm)}
      <p>A list has one entry in each line. Write <code>default</code> to reset an option.</p>
      ${[...Object.keys(groups), otherGroup].map((title) => group(title, grouped.get(title)))}
      ${problemView(optionsForm, fields)}
      <button type="submit" class="primary" ?disabled=${optionsForm.isBusy}>Show the plan</button>
    </form>`;
}

/** Compares with the text that was edited, and not with the present value, so that the changes of other people stay. */
function listChanges(fields: readonly SiteField[]): Record<string, string> {
  const changes = fields.flatMap(({ name, isList }) => {
    const typed = optionsForm.typed[name];
    const change = typed === undefined ? null : formatFieldChange({ isList, value: typed.original }, typed.text);
    return change === null ? [] : [[name, change] as const];
  });
  return Object.fromEntries(changes);
}

function group(title: string, fields: readonly SiteField[] = []): TemplateResult | typeof nothing {
  if (fields.length === 0) return nothing;
  return html`<details class="group" ?open=${fields.some(({ name }) => name in optionsForm.typed)}>
    <summary>${title}</summary>
    ${fields.map(optionView)}
  </details>`;
}

function optionView({ name, label, help, isList, choices, example, value }: SiteField): TemplateResult {
  const lines = (optionsForm.typed[name]?.text ?? value).split("\n").length;
  const rows = isList ? Math.min(8, lines + 1) : 1;
  // A noun such as “Commands” is too vague for a screen reader's list of fields, so the help is part of the label.
  const fullLabel = html`${label} <small>${help}</small>`;
  return fieldView(optionsForm, { name, label: fullLabel, choices, rows, placeholder: example, original: value });
}
