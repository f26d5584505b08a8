import { z } from "zod";
import type { Access, Command } from "#core/command/command.ts";
import { aliasesOf, variantsOf, withoutVariants } from "#core/command/aliases.ts";
import { examplesOf } from "#core/command/examples.ts";
import { usage } from "#core/command/options.ts";
import type { Risk } from "#core/run/risk.ts";
import type { Playbook } from "#core/run/playbook.ts";
import { optionsOf, type Option } from "#core/command/option.ts";
import { markdownTable } from "./markdown-table.ts";
import { joinWithOr } from "#core/util/format.ts";
import type { Declarations } from "#config/registry/extension-names.ts";

const who: Record<Access, string> = {
  anyone: "Everybody whom the configuration names may use it.",
  viewer: "For the role viewer and above.",
  operator: "For the role operator and above.",
  admin: "For the role admin.",
};

/** A playbook declares its usual risk; each plan may have another. */
const asks: Record<Risk, string> = {
  read: "It changes nothing and asks nothing.",
  reversible: "Whoever typed it confirms its plan; a plan with a higher risk needs a second person.",
  outage: "As a rule, a second person approves its plan; the plan says who must.",
  dataloss: "A plan that deletes data needs two people, one of whom types the name of the cluster.",
};

/** Commands that do their work although their plan is usually empty. */
const exceptions: Readonly<Record<string, string>> = {
  "mail test": "It sends at once, and shows a plan only if it would add DNS records.",
};

const lastWords = [
  ["the last words", "are"],
  ["are quoted, follow `key=` or `--key`, or fill a required option", "that value"],
  ["are a day without a time, and fit an optional value", "that value"],
  ["fit both a time and an optional value", "the value if that branch, tag or name exists, or else the time"],
  ["are part of a reason, or of the moment of a restore", "no start time"],
];

function describeApproval({ name, risk, ...playbook }: Playbook): string {
  return exceptions[name] ?? (risk === "read" || "plan" in playbook ? asks[risk] : "It starts without a plan.");
}

/** The page of the documentation about all commands, as Markdown; written from their own declarations. */
export function commandsPage({ commands, playbooks }: Declarations): string {
  const code = (line: string) => `\`${line}\``;
  const describeRights = ({ access, starts }: Command) => {
    const playbook = playbooks.find(({ name }) => name === starts);
    return playbook === undefined ? who[access] : `${who[access]} ${describeApproval(playbook)}`;
  };
  const sections = withoutVariants(commands).map((command) => {
    const options = optionsOf(command).map((option) => optionRow(option, command.input.shape[option.name] ?? z.any()));
    const aliases = aliasesOf(command.name).map((alias) => code(`/${alias}`));
    const paragraphs = [
      `## ${usage(command)}`,
      `${command.summary}.${aliases.length === 0 ? "" : ` Also typed as ${joinWithOr(aliases)}.`}`,
      `For example: ${examplesOf(command).map(code).join(", ")}`,
      describeRights(command),
      ...(options.length === 0 ? [] : [markdownTable([["option", "what", "required"], ...options])]),
      ...variantsOf(commands, command).map(
        (variant) => `Variant ${code(usage(variant))}: ${variant.summary}. ${describeRights(variant)}`,
      ),
    ];
    return `${paragraphs.join("\n\n")}\n`;
  });
  return `# Commands

A command can have 10,000 characters.
Words fill the options in their order; \`key=value\` and \`--key value\` name them. Quotes keep a text with blanks
together. In the usage, an option in brackets may be left out. \`web=4\`, \`web to 4\`, \`on prod\` and a closing “please” are
understood, too.

A mistyped command, name or value starts nothing. Only you see the answer. For a typo, swapped words or a synonym, it offers the
corrected command as a button. For any other text, it searches the help and lists up to three commands that you may use. A
question such as \`/backup check\` is never answered with a button that changes something, and no button deletes data. Roles
name a command as its heading does, whichever alias people type; a variant is granted by its own name.

In a shell, \`nonet cluster status prod\` runs one command, in the bot that is running or, if there is none, by itself
(in a clone: \`bin/nonet\`). \`--yes\` also approves the plan, \`--as USER\` tries the rights of
another user of this machine, and \`--help\` explains the command. \`--json\` prints one line of JSON with the whole answer:
\`ok\`, \`verdict\`, \`table\`, \`text\`, \`diff\` and the command's own data; after an error, \`failure\` with its \`code\`.
[Scripts](scripting.md) says what they can rely on.

| exit code | means                                                        |
| --------- | ------------------------------------------------------------ |
| 0         | it was done, and the result is ok                            |
| 1         | it failed or was refused, or the result is not ok            |
| 2         | Nonet was called wrongly: an unknown program, option or word |

The risk of a plan decides [who approves it](../bot/access.md#approvals). A plan without changes needs no approval.

A command with a plan also takes \`at=TIME\`, to be [approved now and run later](../bot/scheduled-runs.md#approve-now-run-later):
\`at=02:00\`, \`at=tonight\`, \`at="sun 03:00 CET"\`, \`at="2027-01-05 02:00"\`, \`at="in 2 hours"\`. Dates, weekdays and zones are
written as for a restore. At the end of a line, \`at=\` can be left out:

${markdownTable(lastWords)}

The plan says which was taken. \`at=now\` says that no word of the line is a start time.

This page is generated from the files in \`commands/\` and \`playbooks/\`.

${sections.join("\n")}`;
}

function optionRow({ name, required }: Option, schema: z.ZodType): string[] {
  const json = z.toJSONSchema(schema, { io: "input", unrepresentable: "any" });
  const fallback = json.default === undefined ? "no" : `no; default ${JSON.stringify(json.default)}`;
  const isOptional = schema.safeParse(undefined).success;
  const need = required ? "yes" : isOptional ? fallback : "if there are several";
  return [`\`${name}\``, meaning(json), need];
}

/** What may be given, in words: the schema's own description, or what can be told of its type. */
function meaning({ description, enum: words, type, minimum, maximum }: z.core.JSONSchema.JSONSchema): string {
  if (description !== undefined) return description;
  if (words !== undefined) return joinWithOr(words.map(String));
  if (type !== "integer" && type !== "number") return type === "boolean" ? "true or false" : "text";
  // What zod puts in where nothing was said is no limit.
  const limit = (at: number | undefined) =>
    at === undefined || Math.abs(at) === Number.MAX_SAFE_INTEGER ? undefined : at;
  const [from, to] = [limit(minimum), limit(maximum)];
  return ["number", from === undefined ? [] : `from ${from}`, to === undefined ? [] : `to ${to}`].flat().join(" ");
}
