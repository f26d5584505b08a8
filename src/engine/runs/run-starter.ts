import { z } from "zod";
import { nameCommand } from "#core/cards/run-queue-position.ts";
import type { ChannelRef } from "#core/command/channel-ref.ts";
import { formatCommand } from "#core/command/options.ts";
import type { BotEngine } from "#core/run/bot-engine.ts";
import { OpsError } from "#core/util/errors.ts";
import type { Json } from "#core/util/json.ts";
import { hasMask } from "#core/run/masking.ts";
import { secretMask } from "#core/util/secret.ts";
import { forInput, type Playbook } from "#core/run/playbook.ts";
import type { Runs, RunRequest } from "./runs.ts";
import { findBuiltIn } from "#core/command/built-in-names.ts";
import { plainMessages } from "#core/util/schema-messages.ts";

export interface RunStarter extends Pick<BotEngine, "start" | "repeat"> {
  /** What runs of this playbook of Nonet are called: an extension may have its name. */
  getBuiltInName(playbook: string): string;
  /** `start` for a playbook that only reads. Does nothing if a run with this key was ever started. */
  startOnce<I extends object>(
    key: string,
    playbook: Playbook<I>,
    input: I,
    actor: string,
    channelRefs: readonly ChannelRef[],
  ): Promise<void>;
}

export function createRunStarter(runs: Runs, playbooks: readonly Playbook[], now: () => number): RunStarter {
  // A run finds its code by name, and an extension may have the one that a playbook of Nonet is declared with.
  const findRegistered = (declared: Playbook): Playbook => {
    const builtIn = findBuiltIn(playbooks, declared.name);
    return builtIn?.run === declared.run ? { ...declared, name: builtIn.name } : declared;
  };
  return {
    getBuiltInName: (name) => findBuiltIn(playbooks, name)?.name ?? name,
    start: async (declared, input, actor, channelRefs = [], startTime?, agent?) => {
      const playbook = findRegistered(declared);
      return runs.admit(
        { ...toRequest(playbook, input, actor, null), ...(startTime && { startTime }), ...(agent && { agent }) },
        channelRefs,
        playbook,
      );
    },
    startOnce: async (key, declared, input, actor, channelRefs) =>
      runs.admitOnce(key, toRequest(findRegistered(declared), input, actor, null), channelRefs),
    repeat: async (view, actor, isResume, channelRefs = []) => {
      const playbook = playbooks.find(({ name }) => name === view.playbook);
      if (playbook === undefined) throw noSuchPlaybook(view.playbook);
      const { startTime } = view;
      const request = toRequest(playbook, await runs.readInput(view.id), actor, isResume ? view.id : null);
      return runs.admit({ ...request, ...(startTime && startTime.at > now() && { startTime }) }, channelRefs, playbook);
    },
  };
}

/** @throws OpsError `bad_input` */
function toRequest(playbook: Playbook, input: unknown, actor: string, resumes: string | null): RunRequest {
  const parsed = playbook.input.safeParse(input, plainMessages);
  if (!parsed.success) {
    const problems = parsed.error.issues.map(({ path, message }) => `${path.join(".") || "input"}: ${message}`);
    throw new OpsError({ code: "bad_input", message: `${problems.join("; ")}.` });
  }
  refuseMasks(parsed.data);
  const chosen = forInput(playbook, parsed.data);
  const { name, version, risk } = chosen;
  const json: Json = JSON.parse(JSON.stringify(parsed.data));
  const request = {
    playbook: name,
    version,
    risk,
    cluster: playbook.cluster(parsed.data),
    input: json,
    actor,
    resumes,
    ...(chosen.scope && { scope: chosen.scope(parsed.data) }),
  };
  if (!(playbook.input instanceof z.ZodObject)) return request;
  const command = { name: nameCommand(request), input: playbook.input };
  return { ...request, commandLine: formatCommand(command, listChosenOptions(playbook.input, parsed.data)) };
}

/** A command that was copied from a card may have lost a secret there. @throws OpsError `bad_input` */
function refuseMasks(input: object): void {
  const [option] = Object.entries(input).find(([, value]) => hasMask(value)) ?? [];
  if (option === undefined) return;
  throw new OpsError({
    code: "bad_input",
    message: `${option} contains ${secretMask}, which Nonet shows in place of a secret.`,
    state: "Nothing was started.",
    hint: "Type the real value instead.",
  });
}

/** The options that people would type: words and numbers that differ from their defaults. */
function listChosenOptions({ shape }: z.ZodObject, input: object): Record<string, string> {
  const chosen = Object.entries(input).flatMap(([option, value]: [string, unknown]) => {
    const schema = shape[option];
    const isDefault = schema !== undefined && z.safeParse(schema, undefined).data === value;
    return !isDefault && (typeof value === "string" || typeof value === "number")
      ? [[option, String(value)] as const]
      : [];
  });
  return Object.fromEntries(chosen);
}

function noSuchPlaybook(name: string): OpsError {
  return new OpsError({
    code: "no_such_playbook",
    message: `This version of Nonet has no playbook ${name}.`,
    state: "Nothing was started.",
    hint: "Type the command that now does this; the help lists all commands.",
  });
}
