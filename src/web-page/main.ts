import { html, nothing, render, type TemplateResult } from "lit-html";
import { auditPage, loadAudit } from "./audit.ts";
import { commandLine } from "./command-line.ts";
import { signOut } from "./actions.ts";
import { draftLink, settleDrafts } from "./drafts.ts";
import { moveFocus } from "./form.ts";
import { connectStream, type ConnectionState } from "./event-stream.ts";
import { requestRender, setRenderer, model, now } from "./model.ts";
import { hideOverflow } from "./overflow.ts";
import { overview, runPage } from "./overview.ts";
import { signedOutPage, signInPage, watchLinks } from "./sign-in.ts";
import { followSite, sitePage } from "./site.ts";
import { formatClockTime } from "./time.ts";
import { wallPage } from "./wall.ts";

const path = location.pathname;
/** Whether the title of the run has received the focus, which happens once. */
let hasFocusedTitle = false;
const runId = /^\/runs\/([0-9a-f-]+)$/.exec(path)?.[1] ?? null;
const isWall = path === "/wall";
const [, cluster, site] = /^\/sites\/([^/]+)\/([^/]+)$/.exec(path) ?? [];
const siteRef = cluster === undefined || site === undefined ? null : { cluster, site };

/** The state of the connection. */
function linkView(link: ConnectionState): TemplateResult {
  const texts = {
    connecting: "connecting …",
    live: "live",
    lost: link.kind === "lost" ? `reconnecting; the page shows the state as of ${formatClockTime(link.since)}` : "",
    "signed-out": "signed out",
  };
  return html`<span class="link ${link.kind}" role="status">${texts[link.kind]}</span>`;
}

function header(): TemplateResult {
  const pageLink = (href: string, text: string) =>
    html`<a href=${href} aria-current=${href === path ? "page" : nothing}>${text}</a>`;
  return html`<header>
    <a class="home" href="/"><img src="/assets/icon.svg" alt="" width="24" height="24" /> Nonet</a>
    ${
      isWall
        ? html`<span class="clock">${formatClockTime(now())}</span>`
        : html`<nav aria-label="Pages">
            ${pageLink("/", "Overview")} ${model.state?.mayReadAudit === true ? pageLink("/audit", "Audit") : nothing}
            ${pageLink("/wall", "Wall")}
          </nav>`
    }
    ${linkView(model.link)}
    ${
      isWall || model.state === null
        ? nothing
        : html`<span class="me"
            >${model.state.name} <button type="button" class="plain" @click=${signOut}>Sign out</button></span
          >`
    }
  </header>`;
}

function page(): TemplateResult {
  const { state, link } = model;
  if (path === "/sign-in") return signInPage();
  if (link.kind === "signed-out") return signedOutPage();
  // An outdated state must not look current.
  const stale = state !== null && link.kind !== "live";
  return html`<a class="skip" href="#content">Skip to the content</a>
    ${header()}
    <main class="${stale ? "stale" : ""}">
      ${isWall ? nothing : commandLine()}
      <div id="content" tabindex="-1"></div>
      ${state === null ? html`<p class="none">Connecting …</p>` : content()}
    </main>`;
}

function content(): TemplateResult | typeof nothing {
  const { state } = model;
  if (path === "/audit") return auditPage();
  if (state === null) return nothing;
  if (isWall) return wallPage(state);
  if (siteRef !== null && state.sitePage !== null) return sitePage(state.sitePage, siteRef);
  return runId === null
    ? html`<h1 class="unseen">Overview</h1>
        ${overview(state)}`
    : html`${draftLink(runId, state.run)} ${runPage(state, runId)}`;
}

function title(): string {
  const { state } = model;
  if (state === null) return "Nonet";
  if (siteRef !== null) return `${siteRef.site} · Nonet`;
  if (runId !== null && state.run !== null) return `${state.run.card.title} · Nonet`;
  const waiting = state.runs.filter(({ card }) => card.question !== null).length;
  return `${waiting === 0 ? "" : `(${waiting}) `}Nonet`;
}

setRenderer(() => {
  render(page(), document.body);
  document.title = title();
  const heading = hasFocusedTitle ? null : document.querySelector<HTMLElement>("#title");
  hasFocusedTitle ||= heading !== null;
  heading?.focus();
  moveFocus();
  if (isWall) hideOverflow();
});
document.documentElement.classList.toggle("wall", isWall);
if (path === "/sign-in") watchLinks();
else {
  requestRender();
  connectStream(
    { ...siteRef, ...(runId !== null && { run: runId }) },
    {
      state: (state, skew) => {
        Object.assign(model, { state, skew });
        if (siteRef !== null && state.sitePage !== null) followSite(state.sitePage, siteRef);
        settleDrafts(state, runId);
        requestRender();
      },
      link: (link) => {
        if (link.kind === "signed-out") Object.assign(model, { state: null, answer: null });
        model.link = link;
        requestRender();
      },
    },
  );
  if (path === "/audit") loadAudit();
  // Elapsed times advance between two events.
  setInterval(requestRender, 1000);
}
requestRender();
