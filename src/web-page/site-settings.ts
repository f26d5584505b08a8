import { html, nothing, type TemplateResult } from "lit-html";
import type { SiteChange, SiteRef, SiteView } from "../core/command/site-view.ts";
import { fetchJson, problemOf } from "./api.ts";
import { commandButton } from "./command-button.ts";
import { getForm, sendForm, type Form } from "./form.ts";
import { fieldView, onSubmit, problemView, type Field } from "./form-view.ts";
import { requestRender } from "./model.ts";

/** The settings of the page's site, and why they could not be loaded. */
export const loaded = { view: null as SiteView | null, problem: null as string | null };
/** Its text has secrets, so it never becomes a draft. */
export const settingsForm = getForm("settings");
/** Whether the last attempt to change the settings has succeeded. */
let isSaved = false;
/** The setting whose removal waits for an answer. */
let removing: string | null = null;

const pathOf = ({ cluster, site }: SiteRef): string => `/api/sites/${cluster}/${site}`;

/** Loads the settings and options of a site. Returns whether that worked. */
export async function loadSite(ref: SiteRef): Promise<boolean> {
  try {
    loaded.view = await fetchJson<SiteView>(pathOf(ref));
    loaded.problem = null;
  } catch (error) {
    loaded.problem = problemOf(error).text;
  }
  requestRender();
  return loaded.problem === null;
}

function changeSettings(form: Form, ref: SiteRef, change: SiteChange): Promise<boolean> {
  isSaved = false;
  return sendForm(form, async () => {
    loaded.view = await fetchJson<SiteView>(pathOf(ref), change);
    isSaved = true;
  });
}

/** What the releases of a site are given. */
export function settingsView(view: SiteView, ref: SiteRef): TemplateResult {
  return html`<h2>Settings</h2>
    ${view.settingsFile === null ? editorView(view, ref) : html`<p>The settings come from <code>${view.settingsFile}</code>, next to <code>nonet.yaml</code>.</p>`}`;
}

const settingsField: Field = {
  name: "set",
  label: html`New or changed settings, one <code>NAME=value</code> per line`,
  rows: 4,
};

function editorView({ settings }: SiteView, ref: SiteRef): TemplateResult {
  const save = (): void => {
    const set = settingsForm.typed[settingsField.name]?.text ?? "";
    if (set.trim() !== "") void changeSettings(settingsForm, ref, { set, remove: [] });
  };
  return html`
    <p>
      Each release gets the settings as its <code>.env</code> file; <code>COMPOSER_AUTH</code> and
      <code>NPM_TOKEN</code> reach only the build. Saved values are never shown again.
    </p>
    ${
      settings.length === 0
        ? html`<p class="none">There are none.</p>`
        : html`<ul class="settings">
            ${settings.map((name) => settingRow(name, ref))}
          </ul>`
    }
    <form id=${settingsForm.id} @submit=${onSubmit(save)} class="settings" autocomplete="off">
      ${fieldView(settingsForm, settingsField)} ${problemView(settingsForm, [settingsField])}
      <button type="submit" class="primary">Save</button>
    </form>
    ${isSaved ? savedView(ref) : nothing}
  `;
}

const savedView = ({ cluster, site }: SiteRef): TemplateResult =>
  html`<p role="status">Saved. The live site gets the change when you apply the settings, or with its next deploy.</p>
    ${commandButton("Apply the settings", `/nonet-site deploy ${cluster} ${site} only=settings`, { style: "primary" })}`;

/** Ignores the second click of a double click, which may land on a button that the first one has moved there. */
const onFirstClick =
  (act: () => void) =>
  ({ detail }: MouseEvent): void => {
    if (detail <= 1) act();
  };

function settingRow(name: string, ref: SiteRef): TemplateResult {
  const form = getForm(`setting-${name}`);
  const ask = (about: string | null): void => {
    removing = about;
    requestRender();
  };
  const answer = (isRemoved: boolean): void => {
    ask(null);
    // The button that has the focus goes.
    document.getElementById(isRemoved ? `${settingsForm.id}-${settingsField.name}` : `remove-${name}`)?.focus();
    if (isRemoved) void changeSettings(form, ref, { set: "", remove: [name] });
  };
  return html`<li id=${form.id}>
    <code>${name}</code>
    <button
      type="button"
      class="plain"
      id="remove-${name}"
      aria-label="Remove ${name}"
      aria-expanded=${removing === name}
      @click=${onFirstClick(() => ask(name))}
    >
      Remove
    </button>
    ${
      removing === name
        ? html`<div class="removal" role="group" aria-labelledby="removal">
            <p id="removal" role="alert">Remove ${name}? Its value cannot be brought back.</p>
            <button type="button" @click=${onFirstClick(() => answer(false))}>Keep it</button>
            <button type="button" class="danger" @click=${onFirstClick(() => answer(true))}>Remove for good</button>
          </div>`
        : nothing
    }
    ${problemView(form)}
  </li>`;
}
