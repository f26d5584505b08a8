import { badUsage, formatCommandLine } from "#core/command/command-line.ts";
import { OpsError } from "#core/util/errors.ts";
import type { Command } from "#core/command/command.ts";
import { optionsOf } from "#core/command/option.ts";
import { loadConfig } from "#config/config.ts";
import { loadCommands } from "#config/registry/load-commands.ts";
import { demoStateDirs, stateDirOf } from "#config/state-dir.ts";

/** Each shell asks `nonet completion list -- WORDS` what can stand where the last word is. */
const scripts: Readonly<Record<string, string>> = {
  bash: `_nonet() {
  local IFS=$'\\n'
  COMPREPLY=($("\${COMP_WORDS[0]}" completion list -- "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null))
}
complete -o default -F _nonet nonet`,
  zsh: `#compdef nonet
_nonet() {
  local -a found
  found=(\${(f)"$("\${words[1]}" completion list -- "\${(@)words[2,CURRENT]}" 2>/dev/null)"})
  if (( $#found )); then compadd -a found; else _files; fi
}
if [ "$funcstack[1]" = _nonet ]; then _nonet; else compdef _nonet nonet; fi`,
  fish: `complete -c nonet -f -a '(nonet completion list -- (commandline -opc)[2..-1] "$(commandline -ct)" 2>/dev/null)'`,
};

/** The part of the table of programs that is read here; importing it would make a cycle. */
type Programs = Readonly<Record<string, { readonly flags?: Readonly<Record<string, string>> }>>;

/** `nonet completion SHELL` prints the script for a shell. */
export async function main(args: readonly string[], programs: Programs): Promise<number> {
  const [shell = "", , ...words] = args;
  const script = shell === "list" ? (await listWords(words, programs)).join("\n") : scripts[shell];
  if (script === undefined) {
    const message = shell === "" ? "Which shell?" : `There is no completion for “${shell}”.`;
    const hint = `Choose one of ${Object.keys(scripts).join(", ")}: ${formatCommandLine("completion", "bash")}`;
    throw new OpsError({ code: badUsage, message, hint });
  }
  if (script !== "") console.log(script);
  return 0;
}

/** What can stand where the last word is, which may be incomplete. */
async function listWords(words: readonly string[], programs: Programs): Promise<string[]> {
  const typed = words.at(-1) ?? "";
  const [name = "", ...before] = words.slice(0, -1);
  const program = Object.hasOwn(programs, name) ? programs[name] : undefined;
  const flags = Object.keys({ ...(program ?? programs["run"])?.flags, "--help": "" }).map(
    (flag) => flag.split(" ", 1)[0] ?? "",
  );
  const candidates = async () => {
    if (words.length < 2) return [...Object.keys(programs), "help", ...(await followWords([]))];
    if (typed.startsWith("-")) return flags;
    if (name === "completion") return before.length === 0 ? Object.keys(scripts) : [];
    if (name === "help") return [...(before.length === 0 ? Object.keys(programs) : []), ...(await followWords(before))];
    return program === undefined || name === "run" ? followWords(name === "run" ? before : [name, ...before]) : [];
  };
  return [...new Set(await candidates())]
    .filter((word) => word.startsWith(typed.replace(/^\//, "")))
    .map((word) => (typed.startsWith("/") ? `/${word}` : word));
}

/** What follows these words of a slash command: the next word of its name, a cluster, or a choice. */
async function followWords(words: readonly string[]): Promise<readonly string[]> {
  const given = words.filter((word) => !word.startsWith("-")).map((word) => word.replace(/^\//, ""));
  const commands = await loadCommands();
  const isBegun = ({ name }: Command) => given.every((word, at) => name.split(" ")[at] === word);
  const next = commands.filter(isBegun).flatMap(({ name }) => name.split(" ")[given.length] ?? []);
  const command = commands.find(({ name }) => name.split(" ").every((word, at) => word === given[at]));
  if (command === undefined) return next;
  const option = optionsOf(command)[given.length - command.name.split(" ").length];
  return [...next, ...(option?.about === "cluster" ? await listClusters() : (option?.choices ?? []))];
}

/** The clusters of the configuration, and that of a demo. */
async function listClusters(): Promise<string[]> {
  const { clusters } = await loadConfig(process.env);
  const demos = await demoStateDirs({ stateDir: stateDirOf(process.env) });
  return [...clusters.map(({ name }) => name), ...(demos.length === 0 ? [] : ["demo"])];
}
