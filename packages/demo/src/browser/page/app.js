// Draws what the demo's server says of the cluster, beside the page of a stand-in.
const $ = (id) => document.getElementById(id);

/** Milliseconds between two looks. Not a stream: browsers keep only six connections to a server, and each channel takes one. */
const lookMs = 400;

/** Text stays text. */
function createElement(name, properties, ...children) {
  const element = Object.assign(document.createElement(name), properties);
  element.append(...children);
  return element;
}

const drawn = new Map();

/** Draws a part again only when its data have changed, so that no button vanishes under a click. */
function put(id, items, draw) {
  const key = JSON.stringify(items);
  if (drawn.get(id) === key) return;
  drawn.set(id, key);
  $(id).replaceChildren(...items.map(draw));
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
  const onclick = () => $("chat").contentWindow.postMessage({ propose: line }, location.origin);
  return createElement("button", { className: "command", title: "Put it into the message box", onclick }, line);
}

function drawFault({ id, label, short, isEnding }) {
  const onclick = () => {
    allowFaults(false);
    void fetch(`/demo/faults/${id}`, { method: "POST", headers: { "content-type": "application/json" } });
  };
  const labels = [
    createElement("span", { className: "wide" }, label),
    createElement("span", { className: "narrow" }, short),
  ];
  return createElement(
    "button",
    { className: isEnding ? "fault ending" : "fault", ariaLabel: label, onclick },
    ...labels,
  );
}

function allowFaults(isAllowed) {
  for (const button of $("faults").children) button.disabled = !isAllowed && !button.classList.contains("ending");
}

function advise({ step, text, commands }) {
  document.body.dataset.step = step;
  if ($("advice-text").textContent !== text) $("advice-text").textContent = text;
  put("commands", commands, drawCommand);
}

async function look() {
  try {
    const view = await (await fetch("/demo/view")).json();
    document.body.classList.toggle("built", view.isBuilt);
    put("cluster", view.tiers, drawTier);
    put("alerts", view.alerts, (title) => createElement("li", {}, title));
    put("faults", view.faults, drawFault);
    advise(view.advice);
    allowFaults(view.canBreak);
  } catch {
    advise({ step: "ended", text: "The demo has ended. Start it again with “nonet demo”.", commands: [] });
    allowFaults(false);
  }
  setTimeout(() => void look(), lookMs);
}

const tabs = document.querySelectorAll("[role=tab]");
for (const tab of tabs) {
  tab.addEventListener("click", () => {
    if (tab.ariaSelected === "true") return;
    for (const each of tabs) each.ariaSelected = String(each === tab);
    $("chat").contentWindow.location.replace(`/open/${tab.dataset.chat}`);
  });
}
void look();
