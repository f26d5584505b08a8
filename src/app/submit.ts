import { isDeepStrictEqual } from "node:util";
import { clustersOf } from "#auth/evaluate.ts";
import type { FormValues, SubmitResult } from "#core/command/bot-api.ts";
import { findNamed } from "#core/command/built-in-names.ts";
import type { Caller } from "#core/command/caller.ts";
import { findChangeScope, type Command, type CommandResult } from "#core/command/command.ts";
import { checkInputLength } from "#core/command/input-limit.ts";
import { MistakeError } from "#core/command/mistake-error.ts";
import { unknownCommandError } from "#core/command/mistake.ts";
import { formatCommand, normalizeOptions } from "#core/command/options.ts";
import { findAliased, findCommand, readOptions } from "#core/command/parser.ts";
import type { AuditedRequest } from "#core/command/request.ts";
import { canRunLater, meansNow, startOption } from "#core/command/start-time.ts";
import { forInput } from "#core/run/playbook.ts";
import type { StartTime } from "#core/run/run-events.ts";
import { attempt } from "#core/util/attempt.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { plainText } from "#core/util/text.ts";
import { createCommandContext, startRun } from "./command-context.ts";
import { addStartTime, readCommandInput } from "./command-input.ts";
import type { BotApiContext } from "./context.ts";
import { checkInput } from "./input-check.ts";
import type { TypedCommand } from "./known-names.ts";
import { askPrivately, getMistakeContext } from "./mistakes.ts";
import { pinTimes } from "./pin-times.ts";
import type { ApiRequest } from "./request-audit.ts";
import { hideSecretOptions, keepSecrets } from "./secret-options.ts";
import { announceChange, findAudience } from "./show-change.ts";
import { readStartTime } from "./start-time.ts";
import { qualifySuggestions, renderAnswer, showRun, formatAnswerTitle } from "./submit-result.ts";
import { splitStartTime } from "./time-or-value.ts";

/** A command with the input that its caller is allowed to give it. */
interface AllowedCall {
  readonly command: Command;
  readonly input: object;
  readonly caller: Caller;
  /** The caller's name in the audit log. */
  readonly actor: string;
}

/** The result of a command, and whether the whole channel sees it. */
type Outcome = CommandResult & { readonly isShared?: boolean };

/** See `BotApi.submit`. */
export async function submitText(context: BotApiContext, text: string, request: ApiRequest): Promise<SubmitResult> {
  const { caller } = request;
  checkInputLength([text]);
  const parsed = attempt(() => findCommand(text, context.commands));
  if (parsed === undefined) throw await unknownCommandError(text, await getMistakeContext(context, caller));
  const { command } = parsed;
  admitCaller(context, command, request);
  const { rest, time } = await splitStartTime({ ...parsed, context, caller });
  const read = (clusters: readonly string[]) => normalizeOptions(command, readOptions({ command, rest }, clusters));
  const line = text.slice(0, text.length - parsed.rest.length) + rest;
  return useCommand(context, { command, caller, line: time === undefined ? text : line, read }, request, time);
}

/** See `BotApi.submitForm`. */
export async function submitForm(
  context: BotApiContext,
  name: string,
  values: FormValues,
  request: ApiRequest,
): Promise<SubmitResult> {
  checkInputLength([name, ...Object.entries(values).flat()]);
  const command = findNamed(context.commands, name) ?? findAliased(context.commands, name);
  if (command === undefined) throw new OpsError({ code: "unknown_command", message: `There is no command /${name}.` });
  admitCaller(context, command, request);
  const { [startOption.name]: time, ...others } = values;
  const own = canRunLater(command) ? others : values;
  const read = () => normalizeOptions(command, own);
  const typed = { command, caller: request.caller, line: formatCommand(command, own), read };
  return useCommand(context, typed, request, canRunLater(command) && time !== "" ? time : undefined);
}

/** Rights are checked before the options are read, too: errors about those are only for people who may use the command. */
function admitCaller({ allow }: BotApiContext, command: Command, request: ApiRequest): void {
  request.audited = { kind: "call", cluster: null, data: { command: command.name }, understood: false };
  allow(request.caller, { kind: "use", command, input: null });
}

/** @param time the start time as it was typed */
async function useCommand(
  context: BotApiContext,
  typed: TypedCommand,
  request: ApiRequest,
  time?: string,
): Promise<SubmitResult> {
  const { given, question } = await readCommandInput(context, typed, time);
  if (question !== undefined) return askPrivately(formatAnswerTitle(typed), question);

  const hidden = await hideSecretOptions(context, typed.command, given);
  const { input } = hidden;
  const call = authorize(context, typed, input, request);
  const startTime = await findStartTime(context, call, time);
  await keepSecrets(context, call.command, hidden, call.actor);
  const pinned = await pinTimes(context, call.command, input, call.actor);
  const outcome = await carryOut(context, { ...call, input: pinned }, startTime, request);

  if (outcome.kind !== "run") return renderAnswer(context, typed, outcome, call.actor);
  const shown = await showRun(context, typed, outcome, call);
  if (shown.kind !== "run" || isDeepStrictEqual(given, input)) return shown;
  const values = Object.fromEntries(Object.entries(input).map(([name, value]) => [name, String(value)]));
  return { ...shown, lineWithoutSecrets: addStartTime(call.command, formatCommand(call.command, values), time) };
}

/** Checks the caller's rights for this input. The audit record is prepared first, so that a refusal has the input too. */
function authorize(
  { allow }: BotApiContext,
  { command, caller }: TypedCommand,
  input: object,
  request: ApiRequest,
): AllowedCall {
  request.audited = toAuditedCommand(command, input);
  const actor = allow(caller, { kind: "use", command, input });
  return { command, input, caller, actor };
}

/** When a scheduled command starts; `undefined` for one that starts now. */
async function findStartTime(
  context: BotApiContext,
  { command, input, actor }: AllowedCall,
  time: string | undefined,
): Promise<StartTime | undefined> {
  if (time === undefined || meansNow(time)) return undefined;
  if (findChangeScope(command, input) === "nothing") {
    throw new OpsError({
      code: "nothing_to_schedule",
      message: "This command is read-only, so it cannot be scheduled.",
      state: "Nothing was started.",
      hint: "Leave out the time to run the command now.",
    });
  }
  return readStartTime(context, time, actor, command.playbook?.cluster(input) ?? null);
}

/** Records an allowed call in the audit log, and then starts its playbook or runs its code. */
async function carryOut(
  context: BotApiContext,
  call: AllowedCall,
  startTime: StartTime | undefined,
  request: ApiRequest,
): Promise<Outcome> {
  const { command, input, caller, actor } = call;
  try {
    if (command.playbook !== undefined) await checkInput(context, forInput(command.playbook, input), input);
    await recordCall(context, call, request);
    if (command.playbook === undefined) return await runAtOnce(context, command, call);
    return await startRun(context, forInput(command.playbook, input), input, { caller, actor, startTime });
  } catch (error) {
    if (!(error instanceof MistakeError)) throw error;
    throw new MistakeError(qualifySuggestions(context, command, { ...toFailure(error), next: error.next }));
  }
}

/** Writes the audit record. With a full disk people can still read, but a change that cannot be recorded is not made. */
async function recordCall(context: BotApiContext, { command, input }: AllowedCall, request: ApiRequest): Promise<void> {
  await context.requestAudit.record(request).catch((error: unknown) => {
    if (!isExemptFromRecord(command, input)) throw error;
  });
}

/** Runs the code of a command that has no playbook, and announces what it has changed. */
async function runAtOnce(
  context: BotApiContext,
  command: Exclude<Command, { readonly playbook: object }>,
  { input, caller, actor }: AllowedCall,
): Promise<Outcome> {
  const commandContext = createCommandContext(context, command, caller, actor);
  const { isShared, ...audience } = await findAudience(context, caller, { command, input, context: commandContext });
  const outcome = await command.run(commandContext, input);
  if (outcome.kind === "run") return outcome;
  // The announcement names only the clusters: other options may hold what is not for everybody.
  const action = ["used", `/${command.name}`, ...(clustersOf({ kind: "use", command, input }) ?? [])].join(" ");
  await announceChange(context, { ...audience, actor, action, text: plainText(outcome.result.verdict) });
  return { ...outcome, isShared };
}

/**
 * Whether a command may run without an audit record: one that viewers may use and that changes no cluster. Runs and
 * notices record their own changes.
 */
const isExemptFromRecord = (command: Command, input: object): boolean =>
  ["anyone", "viewer"].includes(command.access) &&
  !["cluster", "all clusters"].includes(findChangeScope(command, input));

function toAuditedCommand(command: Command, input: object): AuditedRequest {
  const [cluster = null, ...more] = clustersOf({ kind: "use", command, input }) ?? [];
  const data = { command: command.name, input: JSON.parse(JSON.stringify(input)) };
  return { kind: "call", cluster: more.length === 0 ? cluster : null, data, understood: true };
}
