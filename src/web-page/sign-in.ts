import { html, nothing, type TemplateResult } from "lit-html";
import type { SignedIn } from "../core/command/web-protocol.ts";
import { fetchJson, problemOf } from "./api.ts";
import { deleteDrafts } from "./drafts.ts";
import { requestRender } from "./model.ts";
import { saveSessionKey } from "./session-key.ts";

const heading = html`<h1><img src="/assets/icon.svg" alt="" width="28" height="28" /> Nonet</h1>`;
let token = "";
let busy = false;
let problem: string | null = null;

/** Takes the token of this link, and of each further one: links differ only after the `#`, so they do not load the page again. */
export function watchLinks(): void {
  addEventListener("hashchange", takeToken);
  takeToken();
}

/** Removes the token from the address, so that it stays neither in the history nor on the screen. */
function takeToken(): void {
  token = location.hash.slice(1);
  busy = false;
  problem = null;
  history.replaceState(null, "", location.pathname);
  requestRender();
}

/**
 * The page that a link opens. Signing in needs a click, because programs that preview links would otherwise use them up.
 */
export function signInPage(): TemplateResult {
  return html`<main class="door">
    ${heading}
    ${
      token === ""
        ? howTo()
        : html`<p>This link works once. It signs you in as the person who requested it.</p>
            <button type="button" class="primary" ?disabled=${busy} @click=${signIn}>Sign in</button>`
    }
    ${problem === null ? nothing : html`<p class="problem" role="alert">${problem}</p>`}
  </main>`;
}

/** The page without a session. */
export function signedOutPage(): TemplateResult {
  return html`<main class="door">
    ${heading}
    <p>You are not signed in.</p>
    ${howTo()}
  </main>`;
}

const howTo = (): TemplateResult =>
  html`<p>
    To sign in, type <kbd>/console link</kbd> in Slack or Discord, or run
    <kbd>${document.documentElement.dataset["linkCommand"]}</kbd> on the bot's machine. Then open the link that you get.
  </p>`;

async function signIn(): Promise<void> {
  busy = true;
  problem = null;
  requestRender();
  try {
    saveSessionKey((await fetchJson<SignedIn>("/api/sign-in", { token })).key);
    deleteDrafts();
    location.replace("/");
  } catch (error) {
    busy = false;
    problem = problemOf(error).text;
    requestRender();
  }
}
