import type { z } from "zod";
import type { Audit } from "../run/audit.ts";
import type { LatestRuns, RunHistory, RunView } from "../run/run-events.ts";
import type { Lock } from "../cards/run-queue-position.ts";
import type { Notice } from "../monitoring/notice.ts";
import type { PersonAccess } from "./person.ts";
import { forInput, type Access, type Playbook, type Result } from "../run/playbook.ts";
import type { Caller } from "./caller.ts";
import type { Services } from "../run/services.ts";
import type { BreakGlassReview } from "../run/approval.ts";
import type { Mute } from "../monitoring/monitoring.ts";
import type { Moment } from "../util/moment.ts";
import type { Release } from "./release.ts";
import type { AgentAccess } from "./agent-access.ts";
import type { Plain } from "../util/text.ts";

export type { Access };
export { clusterOptions } from "./option.ts";

/** Secrets of people's one-time codes. */
export interface OneTimeCodes {
  /** Creates a person's secret; returns its URL for authenticator apps. @throws OpsError `enrolled`. */
  enroll(person: string): Promise<string>;
  /** Returns whether there was one. */
  forget(person: string): Promise<boolean>;
}

/** The person's sign-ins to the web console. */
export interface SignInActions {
  /** Returns a link that signs in once. @throws OpsError `no_web_console` or `signed_in`. */
  link(): Promise<string>;
  /** Ends all sessions; returns how many there were. */
  endAll(): Promise<number>;
}

/** What the code of a command works with, under the rights of the person who uses it. */
export interface CommandContext {
  /** Name of the person. */
  readonly actor: string;
  readonly via: Caller["via"];
  readonly services: Services;
  readonly reviews: ReviewActions;
  readonly notices: NoticeActions;
  readonly codes: OneTimeCodes;
  readonly signIns: SignInActions;
  /** Makes an agent's token; its earlier one stops working. @throws OpsError `unknown_agent` or `no_web_console`. */
  readonly issueAgentToken: (agent: string) => Promise<AgentAccess>;
  readonly audit: Audit;
  /** Everybody with an entry in the configuration. */
  readonly people: () => Promise<readonly PersonAccess[]>;
  /** Starts a run, or joins an unfinished one of the same playbook and input. */
  start<I extends object>(playbook: Playbook<I>, input: I): Promise<CommandResult>;
  readonly runs: RunActions;
  /** The commands that the person can use here. */
  readonly commands: readonly Command[];
  readonly release: Release;
}

/** Runs and locks. Every method checks the person's rights, and returns a run only as far as the person may see it. */
export interface RunActions {
  /** Of all clusters for `null`. */
  latest(cluster: string | null): Promise<LatestRuns>;
  /** See `BotEngine.history`. `since` is read in the person's time zone. @throws OpsError `bad_time` */
  history(cluster: string | null, since: string): Promise<RunHistory & { readonly since: Moment }>;
  /**
   * Finds a run by the beginning of its id.
   * @throws OpsError `no_such_run`, `ambiguous_run`, or a denial if the person has no right to this purpose.
   */
  find(id: string, purpose: "see" | "stop" | "repeat"): Promise<RunView>;
  /** Whether the person would see the details of such a run. */
  maySeeDetails<I extends object>(playbook: Playbook<I>, input: I): boolean;
  cancel(run: RunView): Promise<"at once" | "at the next safe point">;
  /** Starts a run with the same playbook and input; `link` says that it resumes that run. */
  repeat(run: RunView, link: boolean): Promise<CommandResult>;
  /** Locks a cluster or, `null`, all. Returns the lock that exists already, if there is one. */
  lock(cluster: string | null, reason: string): Promise<Lock | undefined>;
  /** Returns the lock that was removed; `undefined` if there is none. */
  unlock(cluster: string | null, reason: string | null): Promise<Lock | undefined>;
}

/** Notices and mutes. `null` stands for all clusters. The texts of these notices are strings. */
export interface NoticeActions {
  /** Not acknowledged yet, oldest first. */
  open(cluster: string | null): Promise<readonly Plain<Notice>[]>;
  /** Alerts that somebody takes care of, oldest first. */
  taken(cluster: string | null): Promise<readonly Plain<Notice>[]>;
  /** See `Notices.closedChannels`. */
  closedChannels(): Promise<readonly Plain<Notice>[]>;
  /** Says who would not notice an alarm, now or in the coming night, and why; one sentence each. */
  unreached(): Promise<readonly string[]>;
  /**
   * Finds a notice by the beginning of its id, and acknowledges it.
   * @throws OpsError `no_such_notice`, `ambiguous_notice`, `not_open`, `own_review`, or a denial.
   */
  acknowledge(id: string): Promise<Plain<Notice>>;
  mutes(cluster: string | null): Promise<readonly Mute[]>;
  /** Mutes alerts for a time; replaces a mute of the same alerts. */
  mute(mute: Pick<Mute, "cluster" | "about" | "reason">, milliseconds: number): Promise<Mute>;
  /** Returns the mute that was removed; `undefined` if there is none. */
  unmute(cluster: string, about: string | null): Promise<Mute | undefined>;
}

/** Reviews of break-glass approvals. */
export interface ReviewActions {
  /** Oldest first. */
  open(): Promise<readonly BreakGlassReview[]>;
  /**
   * Under the rights of the person who uses the command.
   * @throws OpsError `no_such_review`, `own_review`, or a denial.
   */
  acknowledge(id: string): Promise<BreakGlassReview>;
}

/** A run, whose card shows the result, or the result itself. */
export type CommandResult =
  | {
      readonly kind: "run";
      readonly runId: string;
      /** Whether the run existed before: whoever asks is told how it stands, and where its card is. */
      readonly joined?: boolean;
    }
  | { readonly kind: "result"; readonly result: Result };

interface CommandText {
  /** `cluster build`, without the slash. */
  readonly name: string;
  readonly summary: string;
  readonly access: Access;
  /** Whether it shows or makes a secret or a sign-in. Agents cannot use it then. */
  readonly hasSecrets?: boolean;
}

/**
 * What a command changes, and so who hears of it.
 * - `nothing`, `own account`: only the caller. Agents can use only commands that declare `nothing`.
 * - `card`: a run or a notice, whose card shows it.
 * - `cluster`, `all clusters`: what Nonet does with those that the options name, or with all. Their channels get the verdict.
 */
export type ChangeScope = "nothing" | "own account" | "card" | "cluster" | "all clusters";

/** What a command with code of its own says about its change. Of a playbook, the risk tells. */
interface ChangeDeclaration<I> {
  /** Without it, the answer to a command for operators or admins is shown where it was typed, and nowhere else. */
  readonly changes?: ChangeScope | ((input: I) => ChangeScope);
  /** The people whose decision the change overrules, who are mentioned. It is asked before the change. */
  overrules?(context: CommandContext, input: I): Promise<readonly string[]>;
}

/** What a command does: start a playbook with its options as input, or run code of its own. */
type CommandAction =
  | { readonly playbook: Playbook; readonly run?: undefined }
  | {
      readonly playbook?: undefined;
      run(context: CommandContext, input: object): Promise<CommandResult>;
    };

/**
 * A slash command. Positional words fill the options in the order of `input`; `key=value` and `--key value` name them;
 * an option called `to` can be written as `to VALUE`. The last option can be `freeText`, which takes the rest of the line, as a `ProgramLine` does.
 */
export type Command = CommandText &
  ChangeDeclaration<object> &
  CommandAction & {
    readonly input: z.ZodType<object> & { readonly shape: Record<string, z.ZodType> };
    /** Name of the playbook it starts: who may use the command may confirm the reversible runs it started. */
    readonly starts?: string;
    /** A further name for it in rules of roles: its own, where it is typed by its qualified one and no other command has that. */
    readonly grantedAs?: string;
  };

/** Declares the command that starts a playbook, whose input becomes its options. */
export function command<S extends z.ZodRawShape>(
  declaration: CommandText & {
    readonly playbook: Omit<Playbook<z.infer<z.ZodObject<S>>>, "input"> & { readonly input: z.ZodObject<S> };
  },
): Command;
/** Declares a command with code of its own. */
export function command<S extends z.ZodRawShape>(
  declaration: CommandText &
    ChangeDeclaration<z.infer<z.ZodObject<S>>> & {
      readonly input: z.ZodObject<S>;
      run(context: CommandContext, input: z.infer<z.ZodObject<S>>): Promise<CommandResult>;
    },
): Command;
export function command(declaration: CommandText & { readonly playbook?: { name: string; input: unknown } }): Command {
  const { playbook } = declaration;
  return { ...(playbook && { input: playbook.input, starts: playbook.name }), ...declaration } as unknown as Command;
}

/** What a command changes with this input. */
export function findChangeScope({ playbook, changes, access }: Command, input: object): ChangeScope {
  if (playbook !== undefined) return forInput(playbook, input).risk === "read" ? "nothing" : "card";
  if (changes !== undefined) return typeof changes === "function" ? changes(input) : changes;
  // Such an answer may hold what its author never meant for other channels.
  return access === "anyone" || access === "viewer" ? "nothing" : "card";
}

/** The result of a command that started no run. */
export const respond = (result: Result): CommandResult => ({ kind: "result", result });
