import type { MaybeSecret } from "../util/secret.ts";

declare const scriptBrand: unique symbol;

/**
 * A shell script that is safe to run. Only the `sh` tag creates one, and it quotes every interpolated value, so data can
 * never become syntax.
 */
export type Script = string & { readonly [scriptBrand]: true };

/** Quotes a value as one POSIX shell word. */
export function quote(value: string): string {
  if (value.includes("\0")) throw new TypeError("a shell word cannot contain a NUL byte");
  return /^[A-Za-z0-9_./:=@%+,-]+$/.test(value) ? value : `'${value.replaceAll("'", `'\\''`)}'`;
}

type Value = string | number | Script | { readonly script: Script } | readonly string[];

/**
 * Builds a `Script`. Strings and numbers are quoted, arrays become quoted words; `includeScript` inserts another script.
 *
 * @example sh`systemctl restart ${unit}`
 */
export function sh(text: TemplateStringsArray, ...values: readonly Value[]): Script {
  let script = "";
  text.raw.forEach((literal, index) => {
    script += literal.includes("\\") ? literal.replaceAll("\\`", "`").replaceAll("\\${", "${") : literal;
    if (index < values.length) script += render(values[index] as Value);
  });
  return script as Script;
}

/** Marks a script so that `sh` inserts it unquoted. */
export function includeScript(script: Script): { readonly script: Script } {
  return { script };
}

/** Joins scripts with line breaks. */
export function joinScripts(scripts: readonly Script[]): Script {
  return scripts.join("\n") as Script;
}

function render(value: Value): string {
  if (typeof value === "string") return quote(value);
  if (typeof value === "number") return String(value);
  if ("script" in value) return value.script;
  return value.map(quote).join(" ");
}

/** One change to a node. Operations return them; a `Target` executes them in order and stops at the first failure. */
export type Action =
  /** Runs a script. Secrets go into `stdin`, never onto a command line. */
  | { readonly kind: "run"; readonly script: Script; readonly stdin?: MaybeSecret }
  /** Writes a file: temporary name, checksum, owner and mode, then atomic rename. */
  | {
      readonly kind: "write";
      readonly path: string;
      readonly content: MaybeSecret;
      readonly mode: string;
      readonly owner: string;
      readonly group: string;
    }
  /** Fails, and so stops the actions after it, unless a new SSH connection to this port works. */
  | { readonly kind: "prove"; readonly port: number };

/** Creates a `run` action. */
export function runScript(script: Script, stdin?: MaybeSecret): Action {
  return stdin === undefined ? { kind: "run", script } : { kind: "run", script, stdin };
}

/** Programs that take the place of the usual ones for Nonet alone. */
export const ownProgramsFolder = "/usr/lib/nonet/bin";

/** `PATH` of all that Nonet runs on nodes. */
export const searchPath = `${ownProgramsFolder}:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin`;
