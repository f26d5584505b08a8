import { ApplicationCommandOptionType as Option } from "discord-api-types/v10";
import type { AnyOption } from "./command-form.ts";
import type { Interaction } from "./interactions.ts";
import type { Person } from "./people.ts";
import { ClientRefusal } from "./refusal.ts";

/** A command without its slash, and what its options are filled in with. */
interface TypedLine {
  readonly command: string;
  readonly values: Readonly<Record<string, string>>;
}

/** Says which words of a line belong into which option, which only the bot's makers know. @throws ClientRefusal */
export type LineReader = (text: string) => TypedLine;

export const refuseLine: LineReader = () => {
  throw new ClientRefusal("There is no such command here, or the bot has not registered it.");
};

/** Sends a command as if its options had been filled in one by one. */
export function typeLine(person: Person, { command, values }: TypedLine): Interaction {
  const [root, ...words] = command.split(" ");
  let options: readonly AnyOption[] = person.commands().find(({ name }) => name === root)?.options ?? [];
  for (const word of words) {
    const next = options.find(({ name }) => name === word);
    options = (next !== undefined && "options" in next ? next.options : undefined) ?? [];
  }
  const filled = Object.entries(values).map(([name, text]) => {
    const type = options.find((option) => option.name === name)?.type;
    if (type === Option.Integer || type === Option.Number) return [name, Number(text)] as const;
    return [name, type === Option.Boolean && /^(true|false)$/.test(text) ? text === "true" : text] as const;
  });
  return person.types(command, Object.fromEntries(filled));
}
