import { parseArgs, type ParseArgsOptionsConfig } from "node:util";
import { badUsage, formatCommandLine } from "#core/command/command-line.ts";
import { findNearest } from "#core/command/words.ts";
import { OpsError } from "#core/util/errors.ts";
import { programs, type Program } from "./programs.ts";

const helpFlag = { "--help": "shows this" };

/** What `nonet --help` prints. */
export function describePrograms(): string {
  const summaries = Object.entries(programs).map(([name, { summary }]) => [name, summary] as const);
  return `Nonet builds and runs a nine-node high-availability web cluster on Linode.

Usage: ${formatCommandLine("PROGRAM", "[OPTIONS]")}
${alignColumns(summaries)}

${formatCommandLine("PROGRAM", "--help")} explains a program and shows examples. --version prints version and commit.
A slash command can stand for the program: ${formatCommandLine("run", "'/cluster status prod'")}

Exit codes: 0 all is well, 1 it failed or the result is not ok, 2 Nonet was called wrongly.
`;
}

/** What `nonet NAME --help` prints. */
export function describeProgram(name: string): string {
  const { summary, operands = "", flags = {}, examples } = findProgram(name);
  const shown = Object.entries(examples).map(([text, effect]) => [formatCommandLine(name, text), effect] as const);
  const usage = Object.keys(flags).map((flag) => `[${flag}]`);
  return `${formatCommandLine(name)} ${summary}.

Usage: ${formatCommandLine(name, [operands, ...usage].join(" ").trim())}
${alignColumns(Object.entries({ ...flags, ...helpFlag }))}

Examples:
${alignColumns(shown)}
`;
}

function alignColumns(rows: readonly (readonly [string, string])[]): string {
  const width = Math.max(...rows.map(([first]) => first.length));
  return rows.map(([first, second]) => `  ${first.padEnd(width)}  ${second}`).join("\n");
}

/** @throws OpsError if there is no such program. */
function findProgram(name: string): Program {
  const program = Object.hasOwn(programs, name) ? programs[name] : undefined;
  if (program === undefined) throw unknownProgram(name, []);
  return program;
}

/** Says which program or which of the `commands` was probably meant. */
export function unknownProgram(name: string, commands: readonly string[]): OpsError {
  const names = Object.keys(programs);
  const [near] = findNearest(name, [...names, ...commands]);
  return new OpsError({
    code: badUsage,
    message: `There is no program or command “${name}”.${near === undefined ? "" : ` Did you mean ${near}?`}`,
    hint: `Programs: ${names.join(", ")}. ${formatCommandLine("help")} explains them.`,
  });
}

/** What a program was called with, as far as it matters before it runs. */
export interface CheckedArguments {
  readonly asksForHelp: boolean;
  readonly operands: readonly string[];
}

/**
 * Checks arguments before the program runs.
 * @throws OpsError with the nearest flag if there is no such flag, a value is missing, or there is a word too many.
 */
export function checkArguments(name: string, args: readonly string[]): CheckedArguments {
  const { operands, flags = {} } = findProgram(name);
  const options: ParseArgsOptionsConfig = { help: { type: "boolean", short: "h" } };
  for (const flag of Object.keys(flags)) {
    options[flag.slice(2).split(" ", 1)[0] ?? ""] = { type: flag.includes(" ") ? "string" : "boolean" };
  }
  const settings = { args: [...args], options, allowPositionals: true };
  const { tokens } = parseArgs({ ...settings, strict: false, tokens: true });
  const explain = `${formatCommandLine(name, "--help")} shows its options.`;
  for (const token of tokens) {
    if (token.kind === "option" && !Object.hasOwn(options, token.name)) {
      const [near] = findNearest(token.name, Object.keys(options));
      const guess = near === undefined ? "" : ` Did you mean --${near}?`;
      const message = `${formatCommandLine(name)} has no option ${token.rawName}.${guess}`;
      throw new OpsError({ code: badUsage, message, hint: explain });
    }
    if (token.kind === "positional" && operands === undefined) {
      const message = `${formatCommandLine(name)} takes only options, not “${token.value}”.`;
      throw new OpsError({ code: badUsage, message, hint: explain });
    }
  }
  try {
    const { values, positionals } = parseArgs(settings);
    return { asksForHelp: values["help"] === true, operands: positionals };
  } catch (error) {
    // Only a value can still be missing, or given to a flag that takes none.
    const message = error instanceof Error ? `${error.message.split("\n", 1)[0]}.`.replace("..", ".") : String(error);
    throw new OpsError({ code: badUsage, message, hint: explain });
  }
}
