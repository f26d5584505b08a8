import { ButtonStyle, ComponentType } from "discord-api-types/v10";
import type { FakeDiscord } from "#packages/fake-discord/src/fake.ts";
import type { MessageRecord } from "#packages/fake-discord/src/messages.ts";
import { ids } from "#packages/fake-discord/src/sample.ts";
import { walk, type Shape } from "#packages/fake-slack/src/shape.ts";
import {
  createMessage,
  fillForm,
  inheritSigns,
  limitWait,
  type Button,
  type Channel,
  type Message,
} from "./channel.ts";

const listParts = (value: unknown): Shape[] => [...walk(value)].map(([part]) => part);

const readButton = ({ custom_id: id, label, style }: Shape): Button => ({
  id: String(id),
  label: String(label),
  style: style === ButtonStyle.Primary ? "primary" : style === ButtonStyle.Danger ? "danger" : "plain",
});

const removeMarkup = (text: string): string =>
  text.replaceAll(/^(?:##|-#|>) |\*\*|```\w*|(?<!\\)`/gm, "").replaceAll(/\\(\W|_)/g, "$1");

/** By the state of a message, which each edit replaces. */
const known = new WeakMap<object, Message>();

function readMessage(record: MessageRecord): Message {
  const parse = () => {
    const buttons = listParts(record.wire.components).filter(({ type }) => type === ComponentType.Button);
    return createMessage(record.id, removeMarkup(record.text).trim(), buttons.map(readButton));
  };
  const message = known.get(record.wire) ?? parse();
  known.set(record.wire, message);
  return message;
}

export function viewDiscordChannel(discord: FakeDiscord): Channel {
  const waitFor = limitWait((isMet) => discord.until(isMet));
  const find = ({ id }: Message): MessageRecord => {
    const record = discord.messages(ids.ops).find((one) => one.id === id);
    if (record === undefined) throw new Error(`the message ${id} is gone`);
    return record;
  };
  return {
    waitFor,
    watch: (listener) => void discord.hub.listen(listener),
    read: () => inheritSigns(discord.messages(ids.ops).map(readMessage)),
    readAnswers: () => [ids.alice, ids.bob].flatMap((user) => discord.ephemeral(user)).map(readMessage),
    hasMentioned(message) {
      const thread = discord.thread(find(message));
      const all = [find(message), ...(thread === undefined ? [] : discord.messages(thread.id))];
      return all.some(({ pings }) => pings.everyone || pings.users.length + pings.roles.length > 0);
    },
    async press(name, message, button) {
      const person = discord.as(ids[name]).in(ids.ops);
      const click = person.clicks(find(message), button.id);
      await waitFor(3, () => click.ack !== null);
      if (click.modal !== null) person.submits(click, fillForm(listParts(click.modal).map((part) => part.custom_id)));
    },
    async type(command, options = {}) {
      const typed = discord.as(ids.alice).in(ids.ops).types(command.slice(1), options);
      await waitFor(3, () => typed.ack !== null);
    },
  };
}
