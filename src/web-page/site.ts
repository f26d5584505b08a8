import { html, nothing, type TemplateResult } from "lit-html";
import type { SiteRef } from "../core/command/site-view.ts";
import type { SitePage } from "../core/command/web-protocol.ts";
import { hasUnsentText } from "./form.ts";
import { finishedRuns, openRuns } from "./overview.ts";
import { siteButtons } from "./site-actions.ts";
import { optionsForm, optionsView } from "./site-options.ts";
import { ciView, pushView } from "./site-push.ts";
import { loaded, loadSite, settingsForm, settingsView } from "./site-settings.ts";
import { siteStatusView } from "./site-status.ts";
import { siteStateView } from "./sites-view.ts";

/** The buttons of a site, its status and its changes; for people who may deploy it, also its settings and options. */
export function sitePage({ site, actions, runs, ended, mayConfigure }: SitePage, ref: SiteRef): TemplateResult {
  return html`<article class="card run">
    <h1 id="title" tabindex="-1">${ref.site} on ${ref.cluster}</h1>
    ${site === null || site.state === "unknown" ? nothing : html`<p>${siteStateView(site)}</p>`}
    ${siteButtons(actions, ref)} ${openRuns(runs)}
    <div class=${mayConfigure ? "sides" : ""}>
      <div>
        <section aria-labelledby="status">
          <h2 id="status">Status</h2>
          ${siteStatusView(site, ref)}
        </section>
        ${finishedRuns(ended.slice(0, maxEnded), "Latest changes")}
      </div>
      ${mayConfigure ? html`<div>${configurationView(ref)}</div>` : nothing}
    </div>
  </article>`;
}

/** The finished runs of the site when its configuration was last requested. */
let loadedAfter: string | undefined;

/** Loads the settings and options of a site, and again after each run that may have changed them. */
export function followSite({ mayConfigure, ended }: SitePage, ref: SiteRef): void {
  const finished = ended.map(({ id }) => id).join();
  if (!mayConfigure || finished === loadedAfter) return;
  loadedAfter = finished;
  void loadSite(ref);
}

// The browser then asks before it leaves the page.
addEventListener("beforeunload", (event) => {
  if (hasUnsentText(settingsForm) || hasUnsentText(optionsForm)) event.preventDefault();
});

/** On a phone, the settings are below this list. */
const maxEnded = 5;

function configurationView(ref: SiteRef): TemplateResult {
  const { view, problem } = loaded;
  const failure = problem === null ? nothing : html`<p class="problem" role="alert">${problem}</p>`;
  if (view === null) return html`${problem === null ? html`<p>Loading …</p>` : failure}`;
  const deployment = view.isDeployed
    ? html`${settingsView(view, ref)}
        <h2>Automatic deploys</h2>
        ${pushView(view)} ${ciView(view, ref)}`
    : html`<h2>Settings</h2>
        <p>
          This site has no repository, so its settings are among its files. To deploy it from git, name a repository in
          its options.
        </p>`;
  return html`${failure} ${deployment} ${optionsView(view.options, ref)}`;
}
