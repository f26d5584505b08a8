import { examplesOf } from "./command-examples.ts";
import { usage } from "./command-options.ts";
import { unknownCommand } from "./command-parser.ts";
import { cleanWord } from "./command-words.ts";
import type { Command } from "./command.ts";
import { pluralize } from "./format.ts";
import { optionsOf } from "./option.ts";
import type { Result } from "./playbook.ts";

/** What people use most, in words that fit beside it on a phone. */
const usual: Readonly<Record<string, string>> = {
  "cluster build": "build or repair it",
  "cluster status": "is it healthy?",
  "cluster scale": "more or fewer servers",
  "failover db": "switch the database",
  "failover lb": "switch the balancer",
  "inspect all": "look for problems",
  "inspect logs": "latest log entries",
  "node reboot": "restart a node",
  "runs list": "active and past runs",
  "runs cancel": "stop a run",
};

/**
 * Explains a command, those that begin with a word or, without a topic, the usual ones. `helpCommand` is what people type
 * for more: Slack keeps `/help` for itself.
 * @throws OpsError `unknown_command`, with the nearest name.
 */
export function explainCommands(commands: readonly Command[], topic: string, helpCommand: string): Result {
  const words = topic.split(/\s+/).map(cleanWord);
  const about = commands.find(({ name }) => name.split(" ").every((part, at) => part === words[at]));
  if (about !== undefined) return explainCommand(about);
  const group = commands.filter(({ name }) => name.startsWith(`${words[0]} `));
  if (group.length > 0) return { ok: true, verdict: pluralize(group.length, "command"), table: list(group) };
  if (topic !== "") throw unknownCommand(words, commands);
  const known = Object.entries(usual).filter(([name]) => commands.some((each) => each.name === name));
  const table = { columns: ["command", "does"], rows: known.map(([name, does]) => [`/${name}`, does]) };
  const verdict = `${helpCommand} WORD explains the commands that start with that word.`;
  return { ok: true, verdict, ...(known.length === 0 ? {} : { table }), text: listByFirstWord(commands) };
}

const list = (commands: readonly Command[]) => ({
  columns: ["command", "does"],
  rows: commands.map((each) => [usage(each), each.summary]),
});

/** Lines that fit a terminal of 80 columns, each with the same beginning. */
function wrapList(start: string, items: string): string[] {
  const line = `${start} ${items}`.trim();
  const end = line.length <= 76 ? -1 : line.lastIndexOf(", ", 76);
  return end < 0 ? [line] : [line.slice(0, end), ...wrapList(start, line.slice(end + 2))];
}

/** A line for each first word: `/audit export, head, verify`. */
function listByFirstWord(commands: readonly Command[]): string {
  const groups = Map.groupBy(commands, ({ name }) => name.split(" ")[0]);
  return [...groups]
    .flatMap(([first = "", group]) => {
      const actions = group.map(({ name }) => name.slice(first.length + 1));
      return wrapList(`/${first}`, actions.join(", "));
    })
    .join("\n");
}

function explainCommand(about: Command): Result {
  const rows = optionsOf(about).map(({ name, description, required }) => [
    name,
    description,
    required ? "required" : "optional",
  ]);
  const keys = ["option", "what", "required"];
  const table = rows.length === 0 ? {} : { table: { columns: ["option", "what", ""], keys, rows } };
  const text = `For example:\n${examplesOf(about).join("\n")}`;
  return { ok: true, verdict: `${usage(about)}: ${about.summary}.`, ...table, text };
}
