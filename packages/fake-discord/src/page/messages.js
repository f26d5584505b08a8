import { messageElement } from "./components.js";

/** What each element of the list was drawn from. */
const drawnFrom = new WeakMap();
/** How far the list was scrolled for the reader. Whoever has scrolled up since then is left there. */
let scrolledTo = 0;

/** Lets the list move to the next message that comes, wherever the reader is. */
export function followMessages() {
  scrolledTo = 0;
}

/** Shows the last message; of one that is too long, its beginning, where the buttons are. */
function showLatest(list) {
  const top = list.lastElementChild?.getBoundingClientRect().top ?? Infinity;
  list.scrollTop = Math.min(list.scrollHeight, list.scrollTop + top - list.getBoundingClientRect().top);
  scrolledTo = list.scrollTop;
}

/** Draws only the messages that have changed, so that no button vanishes under a click. */
export function drawMessages(list, messages, context) {
  const follows = list.scrollTop > Math.min(scrolledTo, list.scrollHeight - list.clientHeight) - 80;
  const wanted = new Set(messages.map(({ wire }) => `message-${wire.id}`));
  for (const gone of [...list.children].filter(({ id }) => !wanted.has(id))) gone.remove();
  for (const [at, message] of messages.entries()) {
    const thread = context.channels.find(({ id }) => id === message.wire.thread?.id);
    const [source, old] = [JSON.stringify([context.as, message, thread]), list.children[at]];
    if (old !== undefined && drawnFrom.get(old) === source) continue;
    const element = messageElement(message, context);
    drawnFrom.set(element, source);
    if (old === undefined) list.append(element);
    else old.replaceWith(element);
    if (!follows) continue;
    showLatest(list);
    // Pictures have no height before they are loaded.
    for (const picture of element.querySelectorAll("img")) picture.addEventListener("load", () => showLatest(list));
  }
}
