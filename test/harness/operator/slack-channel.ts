import { shapesIn, textOf, walk, type Shape } from "#packages/fake-slack/src/shape.ts";
import type { FakeSlack } from "#packages/fake-slack/src/slack.ts";
import type { FakeMessage } from "#packages/fake-slack/src/workspace.ts";
import {
  createMessage,
  fillForm,
  inheritSigns,
  limitWait,
  type Button,
  type Channel,
  type Message,
} from "./channel.ts";

const ops = "C0OPS";
const users = { alice: "U0ALICE", bob: "U0BOB" };

const listParts = (value: unknown): Shape[] => [...walk(value)].map(([part]) => part);

const readText = (block: Shape): string =>
  listParts(block)
    .map(
      (part) =>
        textOf(part, "text") ??
        textOf(part, "fallback") ??
        (part.type === "user" ? `<@${textOf(part, "user_id")}>` : ""),
    )
    .join(block.type === "rich_text" ? "" : " ");

const readButton = (element: Shape): Button => ({
  id: textOf(element, "action_id") ?? "",
  label: textOf(element.text, "text") ?? "",
  style: element.style === "primary" || element.style === "danger" ? element.style : "plain",
});

/** By the blocks, which each edit replaces. */
const known = new WeakMap<object, Message>();

function readMessage({ ts, text, blocks }: FakeMessage): Message {
  const parse = () => {
    const texts = blocks.filter(({ type }) => type !== "actions").map((block) => readText(block).trim());
    const buttons = blocks.flatMap(({ type, elements }) => (type === "actions" ? shapesIn(elements) : []));
    return createMessage(ts, blocks.length === 0 ? text : texts.join("\n"), buttons.map(readButton));
  };
  const message = known.get(blocks) ?? parse();
  known.set(blocks, message);
  return message;
}

const hasForm = ({ view }: { readonly view: object }): boolean => "submit" in view;

export function viewSlackChannel(slack: FakeSlack): Channel {
  const waitFor = limitWait((isMet) => slack.until(isMet));
  /** A long answer comes as a modal without a form, which stays open until the person's next press. */
  const modalAnswers = new Map<string, Message>();
  function readModals(): Message[] {
    for (const { modal } of Object.values(users).map((user) => slack.as(user))) {
      if (modal === null || hasForm(modal)) continue;
      const text = shapesIn(modal.view.blocks).map(readText).join("\n");
      modalAnswers.set(modal.id, createMessage(`modal ${modal.id}`, text, []));
    }
    return [...modalAnswers.values()];
  }
  return {
    waitFor,
    watch: (listener) => void slack.workspace.onChange(listener),
    read: () => inheritSigns(slack.messages(ops).map(readMessage)),
    readAnswers: () => [
      ...slack.workspace.messages.filter(({ onlyFor }) => onlyFor !== null).map(readMessage),
      ...readModals(),
    ],
    hasMentioned({ id }) {
      const all = [id, ...slack.thread(id).map(({ ts }) => ts)];
      return slack.workspace.pings.some(({ ts, edited }) => !edited && all.includes(ts));
    },
    async press(name, { id }, button) {
      const [person, message] = [slack.as(users[name]), slack.workspace.find(ops, id)];
      if (message === undefined) throw new Error(`the message ${id} is gone`);
      if (person.modal !== null && !hasForm(person.modal)) await person.closes(person.modal);
      const { length } = slack.workspace.messages;
      const versions = message.versions.length;
      await person.in(ops).clicks(message, button.id);
      const isAnswered = () => slack.workspace.messages.length > length || message.versions.length > versions;
      await waitFor(3, () => person.modal !== null || isAnswered());
      const { modal } = person;
      if (modal !== null && hasForm(modal))
        await person.submits(modal, fillForm(listParts(modal.view).map((part) => part.action_id)));
    },
    async type(command, options = {}) {
      const line = [command, ...Object.values(options)].join(" ");
      await slack.as(users.alice).in(ops).types(line);
    },
  };
}
