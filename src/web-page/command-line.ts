import { html, nothing, type TemplateResult } from "lit-html";
import type { Completion } from "../core/command/web-protocol.ts";
import { fetchJson } from "./api.ts";
import { buttons } from "./buttons.ts";
import { cardView, stateMark } from "./card-view.ts";
import { requireSuccess, showAnswer, submitLine, type Answer } from "./actions.ts";
import type { Draft } from "./drafts.ts";
import { getForm, setText } from "./form.ts";
import { onSubmit } from "./form-view.ts";
import { requestRender, model } from "./model.ts";

const none: Completion = { from: 0, items: [] };
/** The current suggestions, and the index of the selected one; -1 for none. */
let completion = none;
let selected = -1;
/** Number of the last request; responses to earlier ones are ignored. */
let requestNumber = 0;

const form = getForm("command-line");
const readLine = (): string => form.typed["text"]?.text ?? "";
/** The answer that explains why the line was refused. It may offer corrections as buttons. */
let refusal: Answer["card"] | null = null;

/** The command line, and the answer to the last command. */
export function commandLine(): TemplateResult {
  const isOpen = completion.items.length > 0;
  const problem = refusal === null ? form.problem : null;
  const isExplainedByAnswer = refusal !== null && refusal === model.answer;
  const explanation = isExplainedByAnswer ? "answer" : problem === null ? null : "command-problem";
  return html`<section id=${form.id} class="command" aria-label="Command line">
    <form @submit=${onSubmit(run)} autocomplete="off">
      <label for="command">Command</label>
      <input
        id="command"
        name="command"
        type="text"
        role="combobox"
        placeholder=${model.state?.clusters.length === 0 && model.state.sites.length > 0 ? "/site status …" : "/cluster status …"}
        aria-autocomplete="list"
        aria-controls="suggestions"
        aria-expanded=${String(isOpen)}
        aria-activedescendant=${selected < 0 ? nothing : `suggestion-${selected}`}
        aria-invalid=${explanation === null ? nothing : "true"}
        aria-describedby=${explanation ?? "command-keys"}
        autocapitalize="off"
        spellcheck="false"
        .value=${readLine()}
        @input=${({ target }: Event) => type((target as HTMLInputElement).value)}
        @keydown=${onKey}
        @blur=${close}
      />
      <button type="submit" class="primary" ?disabled=${form.isBusy}>Run</button>
      <ul id="suggestions" role="listbox" aria-label="Suggestions" ?hidden=${!isOpen}>
        ${completion.items.map(suggestion)}
      </ul>
    </form>
    <p id="command-keys" class="unseen">Arrow keys choose, Tab completes, Escape closes the list, Enter runs.</p>
    <div aria-live="polite">
      ${problem === null ? nothing : html`<p id="command-problem" class="problem">${problem.text}</p>`}
      ${
        model.answer === null
          ? nothing
          : html`<article class="card answer" id="answer">
              <h2>${stateMark(model.answer.state, false)} ${model.answer.title}</h2>
              ${cardView(model.answer, null)} ${buttons(model.answer.actions, "answer")}
              <button type="button" class="plain" @click=${dismiss}>Close</button>
            </article>`
      }
    </div>
  </section>`;
}

function suggestion({ label, about }: Completion["items"][number], at: number): TemplateResult {
  return html`<li
    id="suggestion-${at}"
    role="option"
    aria-selected=${String(at === selected)}
    @mousedown=${(event: Event) => {
      event.preventDefault();
      choose(at);
    }}
  >
    <b>${label}</b> <span>${about}</span>
  </li>`;
}

function close(): void {
  requestNumber += 1;
  completion = none;
  selected = -1;
  requestRender();
}

function dismiss(): void {
  showAnswer(null);
  document.getElementById("command")?.focus();
}

function type(line: string): void {
  setText(form, "text", line);
  void suggest();
}

async function suggest(): Promise<void> {
  const number = (requestNumber += 1);
  const line = readLine();
  const response = line === "" ? none : await fetchJson<Completion>("/api/complete", { line }).catch(() => none);
  if (number !== requestNumber) return;
  // Without the text that is already typed.
  const items = response.items.filter(({ value }) => value.trim() !== line.slice(response.from).trim());
  completion = { ...response, items };
  selected = -1;
  requestRender();
}

function choose(at: number): void {
  const item = completion.items[at];
  if (item !== undefined) type(readLine().slice(0, completion.from) + item.value);
}

function onKey(event: KeyboardEvent): void {
  const { length } = completion.items;
  if (length === 0) {
    if (event.key === "ArrowDown") void suggest();
    return;
  }
  const moves: Readonly<Record<string, number>> = { ArrowDown: 1, ArrowUp: -1 };
  const move = moves[event.key];
  if (move !== undefined) {
    // One position more than there are suggestions, where none is selected.
    selected = ((selected + 1 + move + length + 1) % (length + 1)) - 1;
    requestRender();
    setTimeout(() => document.querySelector(`#suggestion-${selected}`)?.scrollIntoView({ block: "nearest" }));
  } else if (event.key === "Tab" && !event.shiftKey) choose(Math.max(0, selected));
  else if (event.key === "Enter" && selected >= 0) choose(selected);
  else if (event.key === "Escape") close();
  else return;
  event.preventDefault();
}

async function run(): Promise<void> {
  const text = readLine().trim();
  if (text === "" || form.isBusy) return;
  close();
  refusal = null;
  const isAccepted = await submitLine(form, text, {
    toDraft: ({ lineWithoutSecrets = text }): Draft => {
      return { id: form.id, typed: { text: { text: lineWithoutSecrets, original: "" } }, openButton: null, path: null };
    },
    onAnswer: (answer) => {
      showAnswer(answer.card);
      if (answer.problem !== null) refusal = answer.card;
      requireSuccess(answer);
    },
  });
  // The answer to an earlier command would seem to belong to this one.
  if (!isAccepted && refusal === null) showAnswer(null);
}
