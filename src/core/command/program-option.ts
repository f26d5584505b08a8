import { z } from "zod";
import { CommandName } from "../settings/hosted-site.ts";
import { toFailure } from "../util/errors.ts";
import { joinWithOr } from "../util/format.ts";
import { describeHiddenCharacter } from "../util/hidden-character.ts";
import { isProgramLine, programs, readProgram } from "./program-line.ts";

/** The advice for a line that is neither a name nor a program. It does not quote the line, which may hold a password. */
export const programAdvice = `give the name of one of the site's commands, or ${joinWithOr(programs)} and its arguments`;

function findProblem(line: string): string | null {
  try {
    if (readProgram(line) !== undefined) return describeHiddenCharacter(line);
    return CommandName.safeParse(line).success ? null : programAdvice;
  } catch (error) {
    return toFailure(error).message;
  }
}

/**
 * An option that takes the name of a declared command, or a program and its words to the end of the line. A program is any code:
 * it also needs the right `programRight`, and agents are refused.
 */
export const ProgramLine = z
  .string()
  .superRefine((line, context) => {
    const message = findProblem(line);
    if (message !== null) context.addIssue({ code: "custom", message });
  })
  .describe("a command's name, or artisan, wp, drush, php or sql and arguments; prefix “write” to allow changes")
  .meta({ examples: ["artisan migrate:status"] });

/** The right that running a program needs besides. Whoever may deploy a site can already run any code there. */
export const programRight = "site deploy";

/** The value for `{secret}` in a `ProgramLine`. People give this option only as `secret=VALUE`, and no playbook receives the value. */
export const SecretText = z
  .string()
  .max(2000)
  .refine((text) => !text.includes("\0"), "a secret cannot contain a NUL character")
  .describe("a password or key, which takes the place of {secret} in the command and is shown nowhere");

/** The part of a command that declares its options. */
interface Declaration {
  readonly input: { readonly shape: Record<string, z.ZodType> };
}

const findOption = ({ input }: Declaration, type: z.ZodType): string | undefined =>
  Object.entries(input.shape).find(
    ([, schema]) => (schema instanceof z.ZodOptional ? schema.unwrap() : schema) === type,
  )?.[0];

/** The name of a command's option of the type `ProgramLine`. */
export const findProgramOption = (command: Declaration): string | undefined => findOption(command, ProgramLine);

/** The name of a command's option of the type `SecretText`. */
export const findSecretOption = (command: Declaration): string | undefined => findOption(command, SecretText);

/** The program and its words in this input; `undefined` if it runs none. */
export function findProgramLine(command: Declaration, input: unknown): string | undefined {
  const option = findProgramOption(command);
  const line: unknown = option === undefined ? undefined : Reflect.get(Object(input), option);
  return typeof line === "string" && isProgramLine(line) ? line : undefined;
}

/** Whether this input runs a program, and not a declared command. */
export const runsProgram = (command: Declaration, input: unknown): boolean =>
  findProgramLine(command, input) !== undefined;
