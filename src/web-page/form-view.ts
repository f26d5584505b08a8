/** The fields of a form, each with its error, and the messages about a whole form. */
import { html, nothing, type TemplateResult } from "lit-html";
import { resetForm, setText, type Form } from "./form.ts";

export interface Field {
  /** The name by which the bot's errors refer to it. */
  readonly name: string;
  readonly label: string | TemplateResult;
  readonly hint?: string;
  /** Its text before it is edited. */
  readonly original?: string;
  readonly placeholder?: string;
  readonly isRequired?: boolean;
  /** Makes it a list to choose from. */
  readonly choices?: readonly string[] | null;
  /** Makes it a text area. */
  readonly rows?: number;
  /** Tells the browser which keyboard and which corrections to offer. */
  readonly content?: "prose" | "one-time-code" | "words";
}

export function fieldView(form: Form, field: Field): TemplateResult {
  const { name, label, hint } = field;
  const id = `${form.id}-${name}`;
  const problem = form.problem?.fields.find((refused) => refused.name === name)?.problem;
  const descriptions = [problem === undefined ? [] : `${id}-problem`, hint === undefined ? [] : `${id}-hint`].flat();
  return html`<div class="field">
    <label for=${id}>${label}</label>
    ${hint === undefined ? nothing : html`<small id="${id}-hint">${hint}</small>`}
    ${control(form, field, { id, invalid: problem === undefined ? nothing : "true", describedBy: descriptions.join(" ") || nothing })}
    ${problem === undefined ? nothing : html`<p id="${id}-problem" class="problem" role="alert">${problem}</p>`}
  </div>`;
}

interface ControlAttributes {
  readonly id: string;
  readonly invalid: "true" | typeof nothing;
  readonly describedBy: string | typeof nothing;
}

function control(form: Form, field: Field, { id, invalid, describedBy }: ControlAttributes): TemplateResult {
  const { name, original = "", placeholder = nothing, choices = null, rows, content } = field;
  const text = form.typed[name]?.text ?? original;
  const onInput = ({ target }: Event): void => setText(form, name, (target as HTMLInputElement).value, original);
  if (choices !== null) {
    return html`<select id=${id} aria-invalid=${invalid} aria-describedby=${describedBy} @input=${onInput}>
      ${choices.map((choice) => html`<option .selected=${choice === text}>${choice}</option>`)}
    </select>`;
  }
  if (rows !== undefined) {
    return html`<textarea
      id=${id}
      aria-invalid=${invalid}
      aria-describedby=${describedBy}
      rows=${rows}
      placeholder=${placeholder}
      spellcheck="false"
      autocapitalize="off"
      .value=${text}
      @input=${onInput}
    ></textarea>`;
  }
  return html`<input
    id=${id}
    aria-invalid=${invalid}
    aria-describedby=${describedBy}
    ?required=${field.isRequired}
    autocomplete=${content === "one-time-code" ? content : "off"}
    inputmode=${content === "one-time-code" ? "numeric" : "text"}
    autocapitalize=${content === "prose" ? "sentences" : "off"}
    spellcheck=${String(content === "prose")}
    .value=${text}
    @input=${onInput}
  />`;
}

/** The part of a form's error that none of the shown `fields` displays. Put it next to the form's button. */
export function problemView(
  { problem }: Form,
  fields: readonly Pick<Field, "name">[] = [],
): TemplateResult | typeof nothing {
  if (problem === null) return nothing;
  const others = problem.fields.filter((refused) => fields.every(({ name }) => name !== refused.name));
  const text = others.length === problem.fields.length ? problem.text : others.map((each) => each.problem).join(" ");
  return text === "" ? nothing : html`<p class="problem form-message" role="alert" tabindex="-1">${text}</p>`;
}

/** Says that the fields show a draft, and not what is saved. */
export function restoredView(form: Form): TemplateResult | typeof nothing {
  if (form.restoredFrom === null) return nothing;
  return html`<p class="note ${form.problem === null ? "form-message" : ""}" role="status" tabindex="-1">
    This form shows what you typed for <a href="/runs/${form.restoredFrom}">a run that was rejected or has failed</a>.
    <button type="button" class="plain" @click=${() => resetForm(form)}>Discard it</button>
  </p>`;
}

/** A handler of `submit` that keeps the browser from loading another page. */
export const onSubmit =
  (handle: () => unknown) =>
  (event: Event): void => {
    event.preventDefault();
    handle();
  };
