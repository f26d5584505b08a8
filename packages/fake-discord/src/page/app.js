import { startComposer } from "./composer.js";
import { act, h, request } from "./dom.js";
import { drawMessages, followMessages } from "./messages.js";
import { showModal } from "./modal.js";

const at = (id) => document.querySelector(`#${id}`);
const query = new URLSearchParams(location.search);

/** Who looks at which channel, and what the stand-in last told. */
const context = {
  as: query.get("as") ?? "100000000000000501",
  in: query.get("in") ?? "100000000000000800",
  commands: [],
  channels: [],
  names: { users: {}, roles: {}, channels: {} },
  notice: (text) => at("notice").replaceChildren(text),
  go: (id) => look(context.as, id),
};
/** Of several requests under way, the last one counts. */
let asked = 0;
let answered = 0;

/** Milliseconds before a request that failed is made again. */
const retryMs = 1000;

function look(as, channel) {
  Object.assign(context, { as, in: channel });
  history.replaceState(null, "", `?as=${as}&in=${channel}`);
  context.notice("");
  void refresh().then(() => startComposer(at("composer"), context));
}

function drawChannels({ people, channels, botListens, problems }) {
  const choose = h(
    "select",
    { onchange: (event) => look(event.target.value, context.in) },
    people.map(({ id, name }) => h("option", { value: id, selected: id === context.as }, name)),
  );
  const guilds = [...new Set(channels.map(({ guild }) => guild))];
  const entry = ({ id, name, parentId, closed }) =>
    h(
      "button",
      {
        type: "button",
        className: `${id === context.in ? "here" : ""} ${parentId === null ? "" : "sub"}`,
        onclick: () => look(context.as, id),
      },
      `${parentId === null ? "#" : "↳"} ${name}${closed === null ? "" : ` (${closed})`}`,
    );
  const tree = (guild) =>
    channels
      .filter((each) => each.guild === guild && each.parentId === null)
      .flatMap((each) => [entry(each), ...channels.filter(({ parentId }) => parentId === each.id).map(entry)]);
  at("channels").replaceChildren(
    ...guilds.flatMap((guild) => [h("h2", {}, guild), ...tree(guild)]),
    h("div", { className: "who" }, h("label", {}, "I am ", choose)),
    h(
      "div",
      { className: botListens ? "state on" : "state" },
      botListens ? "the bot is listening" : "no bot is listening",
    ),
    problems.length === 0
      ? ""
      : h(
          "details",
          { className: "problems" },
          h("summary", {}, `${problems.length} wrong`),
          problems.map((line) => h("p", {}, line)),
        ),
  );
}

/** Interactions that nobody acknowledged in three seconds. */
function drawPending({ pending, now }) {
  const late = pending.filter((each) => each.in === context.in && now - each.at > 3000 && now - each.at < 30_000);
  if (late.length > 0) context.notice("The application did not respond");
  const young = pending.find((each) => now - each.at <= 3000);
  if (young !== undefined) setTimeout(() => void refresh(), 3100);
}

async function refresh() {
  asked += 1;
  const turn = asked;
  const answer = await request(`page/state?as=${context.as}&in=${context.in}`);
  if (!answer?.ok) {
    if (turn === asked) setTimeout(() => void refresh(), retryMs);
    return;
  }
  const state = answer.body;
  if (turn < answered) return;
  answered = turn;
  const { commands, channels, users, roles, messages, modals } = state;
  const names = { users, roles, channels: Object.fromEntries(channels.map(({ id, name }) => [id, name])) };
  Object.assign(context, { commands, channels, names });
  drawChannels(state);
  drawPending(state);
  showModal(at("modal"), modals, context);
  const here = channels.find(({ id }) => id === context.in);
  const parent = channels.find(({ id }) => id === here?.parentId);
  const back = { type: "button", className: "back", onclick: () => context.go(parent.id) };
  at("title").replaceChildren(
    parent === undefined ? "" : h("button", back, `← ${parent.name}`),
    h("strong", {}, here === undefined ? "not to be seen" : `# ${here.name}`),
    h("span", {}, here?.topic ?? ""),
  );
  drawMessages(at("messages"), messages, context);
}

// Inside of another page, only the channel shows, and that page may propose what to type.
document.body.classList.toggle("embedded", window.parent !== window);
window.addEventListener("message", ({ origin, data }) => {
  if (origin === location.origin && typeof data?.propose === "string")
    startComposer(at("composer"), context, data.propose);
});
// What a command or a button starts comes at the end.
at("composer").addEventListener("submit", followMessages);
at("messages").addEventListener("click", ({ target }) => target.matches("button") && followMessages());
look(context.as, context.in);
at("modal").addEventListener("cancel", (event) => {
  event.preventDefault();
  void act(context, { kind: "dismiss", opener: event.target.dataset.opener });
});

function listen() {
  const changes = new EventSource("page/events");
  changes.addEventListener("message", () => void refresh());
  // Browsers connect again by themselves, but not after an answer with an error.
  changes.addEventListener("error", () => changes.readyState === EventSource.CLOSED && setTimeout(listen, retryMs));
}
listen();
