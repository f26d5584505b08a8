// Draws what the demo's server says of the cluster, beside the page of a stand-in.
const $ = (id) => document.getElementById(id);

/** Milliseconds between two looks. Not a stream: browsers keep only six connections to a server, and each channel takes one. */
const lookMs = 400;

/** Milliseconds after which a look that got no answer is given up for the next one. */
const patienceMs = 20_000;

/** Text stays text. */
function createElement(name, properties, ...children) {
  const element = Object.assign(document.createElement(name), properties);
  element.append(...children);
  return element;
}

const drawn = new Map();

/** Draws a part again only when its data have changed, so that no button vanishes under a click. Returns whether they have. */
function put(id, items, draw) {
  const key = JSON.stringify(items);
  if (drawn.get(id) === key) return false;
  drawn.set(id, key);
  $(id).replaceChildren(...items.map(draw));
  return true;
}

const drawNode = ({ name, state, note }) =>
  createElement("li", { className: `node ${state}` }, createElement("b", {}, name), createElement("small", {}, note));

const drawTier = ({ role, title, nodes }) =>
  createElement(
    "div",
    { className: `tier ${role}` },
    createElement("h3", {}, title),
    createElement("ul", {}, ...nodes.map(drawNode)),
  );

function drawCommand(line) {
  const onclick = () => {
    $("chat").contentWindow.postMessage({ propose: line }, location.origin);
    $("hint").hidden = true;
  };
  return createElement("button", { className: "command", title: "Put it into the message box", onclick }, line);
}

/** The server decides, because the page may be a moment behind. A fault can take seconds to strike. */
async function press(button, id) {
  if (button.ariaBusy === "true") return;
  button.ariaBusy = "true";
  $("refusal").textContent = "";
  try {
    const answer = await fetch(`/demo/faults/${id}`, {
      method: "POST",
      headers: { "content-type": "application/json" },
    });
    if (!answer.ok) $("refusal").textContent = await answer.text();
  } catch {
    $("refusal").textContent = "The demo did not get the click. Try again.";
  }
  button.ariaBusy = "false";
}

/** Each button stays the same element, so that it keeps the focus and misses no click. */
function drawFault({ id, label, short, obstacle }) {
  const button = $(`fault-${id}`) ?? createElement("button", { id: `fault-${id}`, className: "fault" });
  if (!button.isConnected) {
    button.addEventListener("click", () => void press(button, id));
    $("faults").append(button);
  }
  // Not `disabled`: a phone has no room for the reason in the button, and shows it after a tap.
  button.ariaDisabled = String(obstacle !== null);
  button.ariaLabel = label;
  button.ariaDescription = obstacle;
  const parts = [
    ["span", "wide", label],
    ["span", "narrow", short],
    ["small", "wide", obstacle ?? ""],
  ];
  const isChanged = put(button.id, parts, ([name, className, text]) => createElement(name, { className }, text));
  if (isChanged) $("refusal").textContent = "";
}

function advise({ step, text, commands }) {
  document.body.dataset.step = step;
  if ($("advice-text").textContent !== text) $("advice-text").textContent = text;
  put("commands", commands, drawCommand);
}

async function look() {
  try {
    const view = await (await fetch("/demo/view", { signal: AbortSignal.timeout(patienceMs) })).json();
    document.body.classList.toggle("built", view.isBuilt);
    put("cluster", view.tiers, drawTier);
    put("alerts", view.alerts, (title) => createElement("li", {}, title));
    for (const fault of view.faults) drawFault(fault);
    advise(view.advice);
  } catch {
    const text = "The demo does not answer. If it has ended, start it again with “nonet demo”.";
    advise({ step: "ended", text, commands: [] });
  }
  setTimeout(() => void look(), lookMs);
}

/** Slack itself refuses a command that no app has, so the bot cannot answer it. */
function explainRefusal(line) {
  const topic = /^\/help(\s.*|)$/s.exec(line)?.[1];
  const text =
    topic === undefined ? "Slack did not send that to Nonet. Its commands:" : "Slack keeps /help for itself. Use:";
  $("hint").replaceChildren(text, drawCommand(`/nonet help${topic ?? ""}`));
  $("hint").hidden = false;
}

window.addEventListener("message", ({ origin, data }) => {
  if (origin !== location.origin || typeof data?.typed !== "string") return;
  if (data.isRefused) explainRefusal(data.typed);
  else $("hint").hidden = true;
});

const tabs = document.querySelectorAll("[role=tab]");
for (const tab of tabs) {
  tab.addEventListener("click", () => {
    if (tab.ariaSelected === "true") return;
    for (const each of tabs) each.ariaSelected = String(each === tab);
    $("hint").hidden = true;
    $("chat").contentWindow.location.replace(`/open/${tab.dataset.chat}`);
  });
}
void look();
