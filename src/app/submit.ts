import { clustersOf } from "../auth/evaluate.ts";
import type { FormValues, SubmitResult } from "../core/bot-api.ts";
import type { AuditedRequest } from "../core/request.ts";
import { formatCommand, normalizeOptions, validateOptions, type OptionValues } from "../core/command-options.ts";
import { findCommand, readOptions } from "../core/command-parser.ts";
import type { Command } from "../core/command.ts";
import type { Card } from "../core/cards/card.ts";
import { commandLineOf } from "../core/cards/run-queue-position.ts";
import { describeStanding } from "../core/cards/run-standing.ts";
import { OpsError } from "../core/errors.ts";
import type { Result } from "../core/playbook.ts";
import { createCommandContext, getOwnChannels, startRun } from "./command-context.ts";
import type { BotApiContext } from "./context.ts";
import { chooseNames } from "./known-names.ts";
import type { ApiRequest } from "./request-audit.ts";
import { resultCard } from "./results.ts";
import { findNamed, toBuiltInLine } from "../core/built-in-names.ts";

/** Commands that change nothing. */
const readAccess: ReadonlySet<Command["access"]> = new Set(["anyone", "viewer"]);

/** See `BotApi.submit`. */
export async function submitText(context: BotApiContext, text: string, request: ApiRequest): Promise<SubmitResult> {
  const parsed = findCommand(text, context.commands, () => context.commandsFor(request.caller));
  const { command } = parsed;
  const read = (clusters: readonly string[]) => normalizeOptions(command, readOptions(parsed, clusters));
  return useCommand(context, command, text, read, request);
}

/** See `BotApi.submitForm`. */
export async function submitForm(
  context: BotApiContext,
  name: string,
  values: FormValues,
  request: ApiRequest,
): Promise<SubmitResult> {
  const command = findNamed(context.commands, name);
  if (command === undefined) throw new OpsError({ code: "unknown_command", message: `There is no command /${name}.` });
  return useCommand(context, command, formatCommand(command, values), () => normalizeOptions(command, values), request);
}

async function useCommand(
  context: BotApiContext,
  command: Command,
  title: string,
  read: (clusters: readonly string[]) => OptionValues,
  request: ApiRequest,
): Promise<SubmitResult> {
  const { allow, engine, requestAudit } = context;
  const { caller } = request;
  const isRead = readAccess.has(command.access);
  // Checked twice, because errors about options are only for people who may use the command.
  request.audited = { kind: "call", cluster: null, data: { command: command.name }, understood: false };
  allow(caller, { kind: "use", command, input: null });
  const { options, question } = await chooseNames(context, command, caller, read);
  if (question !== undefined) {
    const card: Card = { ...resultCard(title, question), state: "asking" };
    return { kind: "answer", card, result: question, shared: false };
  }
  const input = await hideAddress(context, validateOptions(command, options));
  request.audited = toAuditedCommand(command, input);
  const actor = allow(caller, { kind: "use", command, input });
  // With a full disk people can still read; a change that cannot be recorded is not made.
  await requestAudit.record(request).catch((error: unknown) => {
    if (!isRead) throw error;
  });
  const result =
    command.playbook === undefined
      ? await command.run(createCommandContext(context, command, caller, actor), input)
      : await startRun(context, command.playbook, input, caller, actor);
  if (result.kind === "result") {
    const answer = qualifySuggestions(context, command, result.result);
    return { kind: "answer", card: resultCard(title, answer), result: answer, shared: !isRead };
  }
  const { runId, joined = false } = result;
  for (const channelRef of getOwnChannels(caller)) await engine.placements.show(runId, channelRef);
  const run = joined ? await engine.view(runId) : undefined;
  if (run === undefined) return { kind: "run", runId };
  const standing = describeStanding(run, actor, context.services.clock.now());
  return { kind: "run", runId, known: { title: commandLineOf(run), standing } };
}

/** What a command of Nonet suggests is a command of Nonet, also where an extension has its name. */
function qualifySuggestions({ commands, extension }: BotApiContext, command: Command, result: Result): Result {
  if (result.next === undefined || extension?.commands.includes(command) === true) return result;
  return { ...result, next: result.next.map((next) => ({ ...next, command: toBuiltInLine(commands, next.command) })) };
}

/** An archive's address may let everybody fetch a whole site, so neither runs nor the audit log have all of it. */
async function hideAddress<I extends object>({ services }: BotApiContext, input: I): Promise<I> {
  const { cluster, from } = { cluster: undefined, from: undefined, ...input } as Readonly<Record<string, unknown>>;
  if (typeof cluster !== "string" || typeof from !== "string") return input;
  return { ...input, from: await services.vault.archiveAddresses.hide(cluster, from) };
}

function toAuditedCommand(command: Command, input: object): AuditedRequest {
  const [cluster = null, ...more] = clustersOf({ kind: "use", command, input }) ?? [];
  const data = { command: command.name, input: JSON.parse(JSON.stringify(input)) };
  return { kind: "call", cluster: more.length === 0 ? cluster : null, data, understood: true };
}
