import { dirname, join } from "node:path";
import { parseArgs } from "node:util";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { endSentence, joinWithAnd } from "#core/util/format.ts";
import { readLogin } from "#config/state-dir.ts";
import type { Choices } from "./choices.ts";
import { editConfigFile } from "./config-file.ts";
import { findDestination, type Destination } from "./destination.ts";
import { openInterview } from "./interview.ts";
import { askLinodeTokens } from "./linode.ts";
import { saveFiles } from "./save.ts";
import type { Setup } from "./setup.ts";
import { openTerminal, type Terminal } from "./terminal.ts";

const text = { type: "string" } as const;
const options = {
  name: text,
  region: text,
  "admin-region": text,
  size: text,
  domain: text,
  certificates: text,
  backups: text,
  operators: text,
  chat: text,
  "slack-channel": text,
  "discord-server": text,
  "discord-channel": text,
  person: { type: "string", multiple: true },
  timezone: text,
  "break-glass": text,
} as const;

/** Beside the configuration file, whose first line leads editors to it. */
const schemaName = "nonet.schema.json";

/**
 * `nonet init`: asks how to set Nonet up, checks each answer with the service it is about, and writes `nonet.yaml` and `.env`.
 * Options answer questions; the variables of `.env` answer those for secrets. 2 if nobody can be asked for a missing answer.
 */
export async function main(args: readonly string[]): Promise<number> {
  const terminal = openTerminal(() => {
    console.log("\nNothing was changed.");
    process.exit(130);
  });
  try {
    console.log(await initialize(args, findDestination(process.env), terminal));
    return 0;
  } finally {
    terminal?.close();
  }
}

/** Asks, and writes the files. Returns what was written, and what to do next. */
export async function initialize(
  args: readonly string[],
  destination: Destination,
  terminal: Terminal | null,
): Promise<string> {
  const { person = [], ...values } = parseArgs({ args: [...args], options }).values;
  const { env, warning } = destination;
  const config = await editConfigFile(env);
  const given = Object.fromEntries(Object.entries(values).map(([name, value]) => [`--${name}`, value]));
  const setup: Setup = { interview: openInterview(terminal, given), env, login: readLogin(), config, secrets: {} };
  if (warning !== undefined) setup.interview.warn(warning);
  const choices = await ask(setup, person);
  const { writeChoices } = await import("./write-choices.ts");
  writeChoices(config, choices);
  const text = config.toString();
  const files = [{ path: config.path, text, mode: 0o644 }, ...destination.listSecretFiles(setup.secrets)];
  if (text.includes(`$schema=${schemaName}`)) {
    const { schemaText } = await import("#config/schema-text.ts");
    files.push({ path: join(dirname(config.path), schemaName), text: schemaText(), mode: 0o644 });
  }
  await saveFiles(files, ([written = ""]) => checkConfig(setup, written));
  return `Wrote ${joinWithAnd(files.map(({ path }) => path))}. ${destination.describeNext(choices.cluster.name)}`;
}

/** @throws OpsError if Nonet would not start with the configuration in the file `written`. */
async function checkConfig({ env, secrets, config }: Setup, written: string): Promise<void> {
  const { loadConfig } = await import("#config/config.ts");
  try {
    await loadConfig({ ...env, ...secrets, NONET_CONFIG: written });
  } catch (error) {
    const { code, message } = toFailure(error);
    const hint = "Correct this, then answer again.";
    throw new OpsError({
      code,
      message: endSentence(message.replaceAll(written, config.path)),
      state: "Nothing was changed.",
      hint,
    });
  }
}

/** Asks everything. */
async function ask(setup: Setup, people: readonly string[]): Promise<Choices> {
  const { interview, config } = setup;
  interview.say(
    `Answer these questions to set up Nonet. ${config.path} and the tokens are saved at the end. Enter accepts the default in [ ]. Ctrl-C leaves everything as it is.\n`,
  );
  const context = { signal: new AbortController().signal, report: (line: string) => interview.say(`  · ${line}`) };
  const linode = await askLinodeTokens(setup, context);
  // Loaded only now, so that the first question comes at once.
  const { askCluster } = await import("./cluster.ts");
  const cluster = await askCluster(setup, linode, context);
  const { askChats } = await import("./chat.ts");
  const { askPeople } = await import("./people.ts");
  const chats = await askChats(setup);
  return { cluster, chats: chats.flatMap(({ choices }) => choices ?? []), ...(await askPeople(setup, chats, people)) };
}
