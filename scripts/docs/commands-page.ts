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
  anyone: "Anyone who is listed in the configuration can run this command.",
  viewer: "Requires the viewer role or higher.",
  operator: "Requires the operator role or higher.",
  admin: "Requires the admin role.",
};

/** A playbook declares its usual risk; each plan may have another. */
const asks: Record<Risk, string> = {
  read: "It changes nothing and needs no approval.",
  reversible: "You confirm the plan yourself, unless its risk is high enough to need a second person's approval.",
  outage: "A second person usually has to approve the plan; the plan says who.",
  dataloss: "A plan that deletes data needs approval from two people, one of whom types the name of the cluster.",
};

/** Commands that do their work although their plan is usually empty. */
const exceptions: Readonly<Record<string, string>> = {
  "mail test": "It sends the mail immediately, and shows a plan only if it would add DNS records.",
};

const lastWords = [
  ["if the last words", "they are read as"],
  ["are quoted, follow `key=` or `--key`, or fill a required option", "the value of that option"],
  ["are a day without a time, and fit an optional value", "the optional value"],
  ["fit both a time and an optional value", "the value if that branch, tag or name exists, or else the time"],
  ["are part of a reason, or of the time to restore to", "part of that value, not a start time"],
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
      `${command.summary}.${aliases.length === 0 ? "" : ` You can also type ${joinWithOr(aliases)}.`}`,
      `For example: ${examplesOf(command).map(code).join(", ")}`,
      describeRights(command),
      ...(options.length === 0 ? [] : [markdownTable([["option", "meaning", "required"], ...options])]),
      ...variantsOf(commands, command).map(
        (variant) => `Variant ${code(usage(variant))}: ${variant.summary}. ${describeRights(variant)}`,
      ),
    ];
    return `${paragraphs.join("\n\n")}\n`;
  });
  return `# Commands

A command can be up to 10,000 characters long.
Type the options in the order shown, or name them with \`key=value\` or \`--key value\`. Put quotes around a value that contains
spaces. Options in brackets are optional. Nonet also understands \`web=4\`, \`web to 4\`, \`on prod\` and a closing “please”.

If you mistype a command, name or value, nothing runs, and only you see the reply. For a typo, swapped words or a synonym, Nonet
offers the corrected command as a button. For any other text, it searches the help and lists up to three commands that you may
run. A question such as \`/backup check\` is never answered with a button that changes something, and no suggested button deletes data.

To allow a role to run a command, list the name in the command's heading on this page. That name also covers the command's aliases,
but a variant must be listed by its own name.

In a shell, \`nonet cluster status prod\` runs one command (in a clone of the repository, use \`bin/nonet\`). If the bot is running,
the command runs in the bot; otherwise it runs on its own. \`--yes\` also approves the plan, \`--as USER\` tests the permissions of
another user of this machine, and \`--help\` explains the command. \`--json\` prints the whole answer as one line of JSON, with
\`ok\`, \`verdict\`, \`table\`, \`text\`, \`diff\` and the command's own data. After an error, the line has \`failure\` with its \`code\`.
[Scripts](scripting.md) describes which output a script can rely on.

| exit code | meaning                                                    |
| --------- | ---------------------------------------------------------- |
| 0         | the command finished, and the result is ok                 |
| 1         | the command failed or was refused, or the result is not ok |
| 2         | usage error: an unknown program, option or word            |

The risk of a plan decides [who approves it](../bot/access.md#approvals). A plan without changes needs no approval.

A command with a plan also takes \`at=TIME\`, to be [approved now and run later](../bot/scheduled-runs.md#approve-now-run-later):
\`at=02:00\`, \`at=tonight\`, \`at="sun 03:00 CET"\`, \`at="2027-01-05 02:00"\`, \`at="in 2 hours"\`. Write dates, weekdays and time zones
as you would for a restore. At the end of a command, you can omit \`at=\`. If the last words could also mean something else, these
rules apply:

${markdownTable(lastWords)}

The plan shows how Nonet read the words. Add \`at=now\` to make sure that no word is read as a start time.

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
