/** Sends commands and the clicks of buttons to the bot, and shows what comes of them. */
import type { Card } from "../core/cards/card.ts";
import type { ActionResult } from "../core/command/web-protocol.ts";
import { fetchJson, RequestError } from "./api.ts";
import { deleteDrafts, saveDraft, type Draft } from "./drafts.ts";
import { getForm, resetForm, sendForm, type Form } from "./form.ts";
import { model, requestRender } from "./model.ts";

type StartedRun = Extract<ActionResult, { readonly kind: "run" }>;
export type Answer = Extract<ActionResult, { readonly kind: "answer" }>;

/** @throws RequestError if the answer says that the command was refused. */
export function requireSuccess({ problem }: Answer): void {
  if (problem !== null) throw new RequestError(400, problem);
}

function showUnlessRefused(answer: Answer): void {
  requireSuccess(answer);
  showAnswer(answer.card);
}

interface ActionOptions {
  /** Stays on this page instead of opening that of the run. */
  readonly stays?: boolean;
  /** What to put back if the run is rejected or fails. */
  readonly toDraft?: (run: StartedRun) => Draft;
  /** Handles an answer; if it throws, the form shows the error and keeps its text. */
  readonly onAnswer?: (answer: Answer) => void;
}

/** Runs a command as it is typed. Returns whether it was accepted; otherwise `form` shows why not. */
export const submitLine = (form: Form, text: string, options: ActionOptions = {}): Promise<boolean> =>
  act(form, "/api/submit", { text }, options);

/** The same with the options of the command by name. */
export function submitValues(
  form: Form,
  command: string,
  values: object,
  options: ActionOptions = {},
): Promise<boolean> {
  const { id, typed, openButton } = form;
  const toDraft = (): Draft => ({ id, typed, openButton, path: location.pathname });
  return act(form, "/api/submit-form", { command, values }, { toDraft, ...options });
}

/** Presses a button of a run or notice; `on` is its id. */
export const press = (form: Form, id: string, on: string, filled: object): Promise<boolean> =>
  act(form, "/api/press", { id, on, filled }, { onAnswer: ({ card }) => showAnswer(card) });

async function act(form: Form, path: string, body: object, options: ActionOptions): Promise<boolean> {
  const { stays = false, toDraft, onAnswer = showUnlessRefused } = options;
  let run: StartedRun | undefined;
  const isAccepted = await sendForm(form, async () => {
    const result = await fetchJson<ActionResult>(path, body);
    if (result?.kind === "run") run = result;
    if (result?.kind === "answer") onAnswer(result);
  });
  if (run !== undefined && toDraft !== undefined) saveDraft(run.runId, toDraft(run));
  if (run !== undefined && !stays) location.assign(`/runs/${run.runId}`);
  return isAccepted;
}

/** Shows an answer below the command line; `null` closes it. */
export function showAnswer(card: Card | null): void {
  model.answer = card;
  resetForm(getForm("buttons-answer"));
  requestRender();
  // After rendering. The pressed button may be far below the answer.
  setTimeout(() => document.querySelector("#answer")?.scrollIntoView({ block: "nearest" }));
}

/** Signs out and clears the page. */
export async function signOut(): Promise<void> {
  deleteDrafts();
  await fetchJson("/api/sign-out", {}).catch(() => undefined);
  location.replace("/");
}
