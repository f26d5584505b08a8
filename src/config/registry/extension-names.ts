import { qualifyName } from "#core/command/built-in-names.ts";
import type { Command } from "#core/command/command.ts";
import { OpsError } from "#core/util/errors.ts";
import type { NoticeInput } from "#core/monitoring/notice.ts";
import type { Playbook } from "#core/run/playbook.ts";

/** Commands and playbooks. */
export interface Declarations {
  readonly commands: readonly Command[];
  readonly playbooks: readonly Playbook[];
}

/**
 * Rights, the web console and the store look these up by name. No extension could ever have one of them, which is why the
 * lists must not grow: look other names up with `findBuiltIn`.
 */
const reservedNames: Readonly<Record<keyof Declarations, readonly string[]>> = {
  commands: [
    "audit export",
    "audit head",
    "audit verify",
    "cluster build",
    "cluster status",
    "help",
    "notices ack",
    "notices list",
    "reviews ack",
    "runs list",
    "runs resume",
    "runs retry",
    "runs show",
  ],
  playbooks: ["build", "destroy", "status"],
};

/**
 * These have always run beside an extension's command that is called like their first word: `/mail test` beside `/mail`. Any later
 * one would take lines away from such an extension, so this list must not grow either.
 */
const establishedCommands: Readonly<Record<string, string>> = {
  access: "list",
  audit: "export head verify",
  backup: "disable enable settle sheet status test undelete",
  cluster: "build delete-copies destroy drill export grow list plan rekey report restore scale status upgrade",
  console: "leave link",
  failover: "db lb nfs",
  inspect: "all drbd failover iptables logs nagios node pacemaker replication",
  mail: "delete list send test",
  nights: "allow skip status stop",
  node: "confirm-dead reboot rejoin replace",
  notices: "ack list mute unmute",
  repair: "firewall",
  reviews: "ack list",
  runs: "cancel details list resume retry show",
  site: "add change copy deploy export import logs pause remove restore resume rollback run status throttle workers",
  totp: "enroll forget",
  watch: "status",
};

/** Whether its line is one of an extension's command with an option: `/service restart` of `/service`. */
function isShadowed({ name }: Command, extension: Declarations): boolean {
  const [first = "", second] = name.split(" ");
  if (second === undefined || establishedCommands[first]?.split(" ").includes(second) === true) return false;
  return hasName(extension.commands, first) && !hasName(extension.commands, name);
}

/**
 * Nonet's commands and playbooks, then those of the extension. Where both have a name, Nonet's gets its qualified one.
 * @throws OpsError `bad_extension`
 */
export function addExtension(builtIn: Declarations, extension: Declarations): Declarations {
  checkNames("commands", builtIn, extension);
  checkNames("playbooks", builtIn, extension);
  const chooseName = (kind: keyof Declarations, name: string) =>
    hasName(extension[kind], name) ? qualifyName(name) : name;
  const playbooks = builtIn.playbooks.map((playbook) => ({
    ...playbook,
    name: chooseName("playbooks", playbook.name),
  }));
  const commands = builtIn.commands.map((command) => ({
    ...command,
    name: chooseName("commands", command.name),
    ...(isShadowed(command, extension) && { name: qualifyName(command.name), grantedAs: command.name }),
    ...(command.starts !== undefined && { starts: chooseName("playbooks", command.starts) }),
  }));
  return { commands: [...commands, ...extension.commands], playbooks: [...playbooks, ...extension.playbooks] };
}

const hasName = (all: readonly { readonly name: string }[], name: string): boolean =>
  all.some((one) => one.name === name);

function checkNames(kind: keyof Declarations, builtIn: Declarations, extension: Declarations): void {
  const names = extension[kind].map(({ name }) => name);
  const reserved = [...reservedNames[kind], ...builtIn[kind].map(({ name }) => qualifyName(name))];
  const refused = names.find((name, at) => reserved.includes(name) || names.indexOf(name) !== at);
  if (refused === undefined) return;
  const why = reserved.includes(refused) ? "Nonet itself depends on that name" : "both are in your extension";
  throw new OpsError({
    code: "bad_extension",
    message: `Two ${kind} are called “${refused}”, and ${why}.`,
    hint: "Rename the one in your own folder.",
  });
}

/** One notice for each name that both Nonet and the extension have. */
export function listNameNotices(builtIn: Declarations, extension: Declarations): NoticeInput[] {
  const listShared = (kind: keyof Declarations) =>
    extension[kind].map(({ name }) => name).filter((name) => hasName(builtIn[kind], name));
  const shadowed = builtIn.commands.filter((command) => isShadowed(command, extension));
  const commands = [...listShared("commands"), ...shadowed.map(({ name }) => name)];
  return [...new Set([...commands, ...listShared("playbooks")])].map((name) => ({
    topic: "watch",
    key: `extension name:${name}`,
    severity: "warning",
    cluster: null,
    title: `Your extension and Nonet both have “${name}”`,
    text: commands.includes(name)
      ? `/${name} runs your extension's command. When Nonet's messages or manual mention that command, type /${qualifyName(name)} instead, or rename yours.`
      : `Both playbooks work. Runs of the built-in playbook are called “${qualifyName(name)}” until you rename yours.`,
  }));
}

/**
 * The commands for Discord, where no word can be both a command and the first word of others: beside an extension's `/backup`,
 * Nonet's are offered by their qualified names.
 */
export function separateFirstWords(commands: readonly Command[], custom: readonly Command[]): Command[] {
  const collides = (name: string) =>
    custom.some((other) => name.startsWith(`${other.name} `) || other.name.startsWith(`${name} `));
  return commands.map((command) =>
    !custom.includes(command) && collides(command.name) ? { ...command, name: qualifyName(command.name) } : command,
  );
}
