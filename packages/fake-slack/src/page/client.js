// The browser's side of the page: shows what the stand-in renders, and sends what the person does.
const $ = (id) => document.getElementById(id);
const parameters = new URLSearchParams(location.search);
const look = {
  who: parameters.get("who") ?? $("who").value,
  at: parameters.get("at") ?? "C0OPS",
  thread: parameters.get("thread") ?? "",
};
$("who").value = look.who;
// Inside of another page, only the channel shows, and that page may propose what to type.
document.body.classList.toggle("embedded", window.parent !== window);
window.addEventListener("message", ({ origin, data }) => {
  if (origin !== location.origin || typeof data?.propose !== "string") return;
  go({ thread: "" });
  const box = $("composer").querySelector("textarea");
  box.value = data.propose;
  box.focus();
});

/** Milliseconds before a request that failed is made again, and after which one without an answer counts as failed. */
const retryMs = 1000;
const patienceMs = 20_000;

let busy = false;
let again = false;
const shown = {};
/** The latest answer that only this person sees. */
let answer;

/** By list: how far it was scrolled for the reader. Whoever has scrolled up since then is left there. */
const scrolledTo = new Map();

/** Shows the last message; of one that is too long, its beginning, where the buttons are. */
function showLatest(list) {
  const top = list.lastElementChild?.getBoundingClientRect().top ?? Infinity;
  list.scrollTop = Math.min(list.scrollHeight, list.scrollTop + top - list.getBoundingClientRect().top);
  scrolledTo.set(list, list.scrollTop);
}

const isFollowing = (list) =>
  list.scrollTop > Math.min(scrolledTo.get(list) ?? 0, list.scrollHeight - list.clientHeight) - 40;

/** Replaces only what has changed: what somebody types stays, and no button vanishes under a click. */
function put(id, html) {
  if (shown[id] === html) return;
  shown[id] = html;
  const element = $(id);
  const follows = element.classList.contains("scroll") && isFollowing(element);
  const { content } = Object.assign(document.createElement("template"), { innerHTML: html });
  const [old, wanted] = [[...element.childNodes], [...content.childNodes]];
  for (const [at, node] of wanted.entries()) {
    if (old[at] === undefined) element.append(node);
    else if (!old[at].isEqualNode(node)) old[at].replaceWith(node);
  }
  for (const node of old.slice(wanted.length)) node.remove();
  if (!follows) return;
  showLatest(element);
  // Pictures have no height before they are loaded.
  for (const picture of element.querySelectorAll("img"))
    if (!picture.complete) picture.addEventListener("load", () => showLatest(element));
}

/** Such an answer stands at the end, which somebody who clicks further up does not see. */
function showAnswer() {
  const latest = [...document.querySelectorAll(".ephemeral")].at(-1);
  if (answer !== undefined && latest !== undefined && latest.dataset.ts !== answer) latest.scrollIntoView();
  answer = latest?.dataset.ts ?? "";
}

async function request(path, options = {}) {
  const response = await fetch(path, { ...options, signal: AbortSignal.timeout(patienceMs) });
  if (!response.ok) throw new Error(`${path} was answered with status ${response.status}.`);
  return response.json();
}

async function refresh() {
  if (busy) {
    again = true;
    return;
  }
  busy = true;
  try {
    const frames = await request(`/page/frames?${new URLSearchParams(look)}`);
    for (const id of ["channels", "title", "main", "thread", "modal"]) put(id, frames[id]);
    $("side").hidden = look.thread === "";
    showAnswer();
    $("composer").hidden = look.at === "home";
  } catch {
    await new Promise((resolve) => setTimeout(resolve, retryMs));
    again = true;
  }
  busy = false;
  if (again) {
    again = false;
    void refresh();
  }
}

function go(change) {
  Object.assign(look, change);
  answer = undefined;
  history.replaceState(null, "", `?${new URLSearchParams(look)}`);
  void refresh();
}

let hiding;
function showToast(text) {
  $("toast").textContent = text;
  $("toast").hidden = false;
  clearTimeout(hiding);
  hiding = setTimeout(() => ($("toast").hidden = true), 6000);
}

/** Resolves to the outcome, or to null if the stand-in could not be reached. */
async function act(what) {
  const body = JSON.stringify({ who: look.who, at: look.at, ...what });
  const headers = { "content-type": "application/json" };
  const outcome = await request("/page/act", { method: "POST", headers, body }).catch(() => null);
  const { trouble, errors } = outcome ?? { trouble: "We had some trouble connecting. Try again?", errors: {} };
  for (const old of document.querySelectorAll(".refused")) old.remove();
  for (const [block, text] of Object.entries(errors)) {
    const note = Object.assign(document.createElement("p"), { className: "refused", textContent: text });
    document.querySelector(`.modal [data-block="${CSS.escape(block)}"]`)?.append(note);
  }
  // Slackbot answers a refused command in the channel.
  if (trouble !== null && Object.keys(errors).length === 0 && outcome?.isRefused !== true) showToast(trouble);
  return outcome;
}

/** Sends what was typed. A page around this one hears of it, and may help where Slack has refused a command. */
async function send(box, thread) {
  const text = box.value.trim();
  box.value = "";
  if (text === "") return;
  const outcome = await act({ do: "type", text, thread });
  if (outcome === null) box.value ||= text;
  else if (thread === null) parent.postMessage({ typed: text, isRefused: outcome.isRefused === true }, location.origin);
}

/** Asks what the app wants to have asked before it hears of a click. */
function confirmed(element) {
  if (element.dataset.confirm === undefined) return Promise.resolve(true);
  const { title, text, confirm, deny } = JSON.parse(element.dataset.confirm);
  const dialog = $("confirm");
  dialog.querySelector("h3").textContent = title?.text ?? "Are you sure?";
  dialog.querySelector("p").textContent = text.text;
  const [no, yes] = dialog.querySelectorAll("button");
  no.textContent = deny?.text ?? "Cancel";
  yes.textContent = confirm?.text ?? "Yes";
  dialog.returnValue = "";
  dialog.showModal();
  return new Promise((resolve) => {
    dialog.addEventListener("close", () => resolve(dialog.returnValue === "yes"), { once: true });
  });
}

function entryOf(element) {
  if (element.multiple) return [...element.selectedOptions].map(({ value }) => value);
  if (element.type !== "checkbox") return element.value;
  const all = document.querySelectorAll(`[data-name="${CSS.escape(element.dataset.name)}"]:checked`);
  return [...all].map(({ value }) => value);
}

async function press(element, entry) {
  if (!(await confirmed(element))) return;
  if (element.dataset.url !== undefined) window.open(element.dataset.url, "_blank", "noreferrer");
  const view = element.closest("[data-view]")?.dataset.view;
  const { name } = element.dataset;
  const choice = entry === undefined ? {} : { entry };
  // What the button starts comes at the end.
  scrolledTo.delete($("main"));
  if (view === undefined) await act({ do: "press", ts: element.closest("[data-ts]").dataset.ts, name, ...choice });
  else await act({ do: "press-view", view, name, ...choice });
}

document.addEventListener("click", (event) => {
  const element = event.target.closest("[data-act]");
  if (element === null) return;
  const { act: what, ts, at } = element.dataset;
  if (what === "press") void press(element);
  if (what === "thread") go({ thread: ts });
  if (what === "close") void act({ do: "close", view: element.closest("[data-view]").dataset.view });
  if (what === "shortcut")
    void act({ do: "shortcut", ts: element.closest("[data-ts]").dataset.ts, name: element.dataset.name });
  if (what !== "go") return;
  go({ at, thread: "" });
  if (at === "home") void act({ do: "home" });
});

document.addEventListener("change", (event) => {
  if (event.target.dataset?.act === "choose" && event.target.value !== "")
    void press(event.target, entryOf(event.target));
});

document.addEventListener("submit", (event) => {
  event.preventDefault();
  const form = event.target;
  if (form.id === "composer" || form.id === "reply") {
    // The answer comes at the end.
    showLatest($("main"));
    void send(form.querySelector("textarea"), form.id === "reply" ? look.thread : null);
    return;
  }
  const values = {};
  for (const element of form.querySelectorAll("[name]")) {
    if (element.dataset.act !== undefined) continue;
    if ((element.type === "radio" && !element.checked) || entryOf(element).length === 0) continue;
    values[element.name] = entryOf(element);
  }
  void act({ do: "submit", view: form.dataset.view, values });
});

document.addEventListener("keydown", (event) => {
  if (event.key !== "Enter" || event.shiftKey || event.target.closest("#composer, #reply") === null) return;
  event.preventDefault();
  event.target.form.requestSubmit();
});

$("who").addEventListener("change", () => go({ who: $("who").value }));
for (const button of $("confirm").querySelectorAll("button"))
  button.addEventListener("click", () => $("confirm").close(button.value));
$("leave").addEventListener("click", () => go({ thread: "" }));

function listen() {
  const changes = new EventSource("/page/changes");
  changes.addEventListener("message", () => void refresh());
  // Browsers connect again by themselves, but not after an answer with an error.
  changes.addEventListener("error", () => changes.readyState === EventSource.CLOSED && setTimeout(listen, retryMs));
}
listen();
