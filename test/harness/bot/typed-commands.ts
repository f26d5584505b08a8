import { answerMistake } from "#app/mistakes.ts";
import type { BotApiContext } from "#app/context.ts";
import { submitText } from "#app/submit.ts";
import type { Caller } from "#core/command/caller.ts";
import { Blueprint } from "#core/cluster/cluster.ts";
import { formatCommand } from "#core/command/options.ts";
import type { Command } from "#core/command/command.ts";
import { describeFailure, toFailure } from "#core/util/errors.ts";
import { toPlain } from "#core/util/text.ts";
import { commands as builtIn } from "#config/registry/registry.ts";

/** What comes of a typed line. */
export interface TypedOutcome {
  /** The command that is carried out, as Nonet would write it; `null` after a mistake. */
  readonly runs: string | null;
  /** The private answer to a mistake. */
  readonly answer: string;
  /** The commands of its buttons. */
  readonly buttons: readonly string[];
  /** The entries of the help that it lists: command and summary. */
  readonly entries?: readonly (readonly string[])[];
}

interface Setting {
  /** The sites of each cluster. */
  readonly clusters?: Readonly<Record<string, readonly string[]>>;
  /** The clusters that the person has rights on; all by default. */
  readonly allowed?: readonly string[];
  readonly via?: Caller["via"];
  readonly commands?: readonly Command[];
}

/** Types a line as an admin, up to where its command would be carried out. Needs no store and no engine. */
export async function typeLine(line: string, setting: Setting = {}): Promise<TypedOutcome> {
  const { clusters = { prod: ["shop", "blog"] }, via = "slack", commands = builtIn } = setting;
  const { allowed = Object.keys(clusters) } = setting;
  const blueprint = async (name: string) =>
    Blueprint.parse({
      name,
      operators: ["192.0.2.1/32"],
      regions: { cluster: "eu-central", admin: "fr-par" },
      sites: clusters[name]?.map((site) => ({ name: site, domains: [`${site}.example.org`] })),
    });
  const reached = new Error("the command is carried out");
  let runs: string | null = null;
  const context = {
    commands,
    commandsFor: () => commands,
    may: (_caller: Caller, { input }: { input: { cluster?: string } }) => allowed.includes(input.cluster ?? ""),
    allow(_caller: Caller, { command, input }: { command: Command; input: object | null }) {
      if (input === null) return "alice";
      runs = formatCommand(
        command,
        Object.fromEntries(Object.entries(input).map(([key, value]) => [key, String(value)])),
      );
      throw reached;
    },
    engine: { latest: async () => ({ runs: [] }) },
    services: {
      clusters: { list: async () => Object.keys(clusters), blueprint, inventory: async () => undefined },
      vault: {
        archiveAddresses: { hide: async (_cluster: string, address: string) => address.replace(/\?.*/, "?hidden") },
      },
    },
  } as unknown as BotApiContext;
  const caller = { via, id: "U1", channel: "C1" };
  try {
    const request = { caller, title: "Command", runId: null, audited: null };
    const submitted = await submitText(context, line, request).catch((error: unknown) => answerMistake(error, caller));
    if (submitted.kind === "run" || submitted.shared) throw new TypeError("others see the answer");
    const buttons = submitted.card.actions.map(({ id }) => id.replace("command:", ""));
    const { verdict, table } = toPlain(submitted.card);
    return { runs, answer: verdict, buttons, ...(table && { entries: table.rows }) };
  } catch (error) {
    const failure = toFailure(error);
    if (error !== reached && failure.code === "internal") throw error;
    return { runs, answer: error === reached ? "" : describeFailure(failure), buttons: [] };
  }
}
