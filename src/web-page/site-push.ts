import { html, nothing, type TemplateResult } from "lit-html";
import type { SiteRef, SiteView } from "../core/command/site-view.ts";
import { requireSuccess, submitValues } from "./actions.ts";
import { getForm } from "./form.ts";
import { problemView } from "./form-view.ts";
import { requestRender } from "./model.ts";
import { loadSite } from "./site-settings.ts";

/** The labels of the secrets that are shown. */
const revealed = new Set<string>();

/** How the repository of a site deploys it. */
export function pushView({ push }: SiteView): TemplateResult {
  return html`<details class="group">
    <summary>Deploy on push</summary>
    <p>
      In the settings of the repository, add a webhook for pushes with this address and this secret. Whatever branch is
      pushed, visitors only get the site's own branch.
    </p>
    <dl class="facts">
      <div>
        <dt>Address</dt>
        <dd><code>https://…${push.path}</code>, where the port under <code>http</code> can be reached</dd>
      </div>
      ${secretRow("Secret", push.secret)}
    </dl>
  </details>`;
}

/** How far the replacement of the token has got. */
let replacement: "idle" | "asked" | "done" = "idle";
const replacementForm = getForm("replace-token");

/** How CI deploys a commit of a site. */
export function ciView({ ci }: SiteView, ref: SiteRef): TemplateResult {
  return html`<details class="group">
    <summary>Deploy from CI</summary>
    <p>
      Store the token in your CI as the secret <code>NONET_DEPLOY_TOKEN</code>, and run this line after the tests. Put
      the address of your reverse proxy in place of <code>bot.example.org</code>. The line exits with 0 only if the site
      serves the commit.
    </p>
    <pre tabindex="0">${ci.command}</pre>
    <dl class="facts">${secretRow("Token", ci.token)}</dl>
    ${replacementView(ref)}
  </details>`;
}

function replacementView(ref: SiteRef): TemplateResult {
  const move = (to: typeof replacement): void => {
    replacement = to;
    requestRender();
  };
  const replace = async (): Promise<void> => {
    move("idle");
    const isReplaced = await submitValues(replacementForm, "nonet-site rotate-token", ref, {
      onAnswer: requireSuccess,
    });
    move(isReplaced && (await loadSite(ref)) ? "done" : "idle");
  };
  return html`<div id=${replacementForm.id} class="actions">
    <button type="button" class="plain" aria-expanded=${replacement === "asked"} @click=${() => move("asked")}>
      Replace the token
    </button>
    ${
      replacement === "asked"
        ? html`<p role="alert">The current token stops working at once, so CI fails until it has the new one.</p>
            <button type="button" @click=${() => move("idle")}>Keep it</button>
            <button type="button" class="danger" @click=${replace}>Replace it now</button>`
        : nothing
    }
    ${replacement === "done" ? html`<p role="status">The token was replaced. Store the new one in your CI.</p>` : nothing}
    ${problemView(replacementForm)}
  </div>`;
}

function secretRow(label: string, secret: string): TemplateResult {
  const isShown = revealed.has(label);
  const toggle = (): void => {
    if (!revealed.delete(label)) revealed.add(label);
    requestRender();
  };
  return html`<div>
    <dt>${label}</dt>
    <dd>
      ${isShown ? html`<code>${secret}</code>` : "••••••••"}
      <button type="button" class="plain" @click=${toggle}>${isShown ? "Hide" : "Show"}</button>
    </dd>
  </div>`;
}
