import type { CardAction } from "./action.ts";
import type { Drawing } from "../cards/drawing.ts";
import type { Caller, Identity } from "./caller.ts";
import type { Card } from "../cards/card.ts";
import type { Command } from "./command.ts";
import type { RunView } from "../run/run-events.ts";
import type { Lock } from "../cards/run-queue-position.ts";
import type { Option } from "./option.ts";
import type { ChannelRef } from "../run/notifier.ts";
import type { ClusterHealth } from "../monitoring/health.ts";
import type { BackupSummary } from "../monitoring/monitoring.ts";
import type { Notice } from "../monitoring/notice.ts";
import type { PlainResult } from "../run/playbook.ts";
import type { AuditPage, AuditQuery } from "../run/audit.ts";
import type { Failure } from "../util/errors.ts";
import type { ListedSite, SiteAction } from "./site-actions.ts";
import type { SiteChange, SiteRef, SiteView } from "./site-view.ts";

/**
 * The result of a command or button: an answer, which is for the whole channel if `shared`, else only for the caller; or a
 * run, whose card the engine posts there.
 */
export type SubmitResult =
  | {
      readonly kind: "answer";
      readonly card: Card;
      readonly result: PlainResult;
      readonly shared: boolean;
      /** The mistake that this answer explains. */
      readonly failure?: Failure;
    }
  | {
      readonly kind: "run";
      readonly runId: string;
      readonly known?: KnownRun;
      /** Whether the run ends with the output of a program, which the chat then sends to the caller alone. */
      readonly hasProgramOutput?: boolean;
      /** If the typed command had secrets: the same command with references to the vault in their place. */
      readonly lineWithoutSecrets?: string;
    };

/** A run that existed before somebody asked for it: its command line, and who asked when and what it waits for. */
export interface KnownRun {
  readonly title: string;
  readonly standing: string;
}

/** A run's card; `result` is `null` until the run has ended. */
export interface RunState {
  readonly card: Card;
  readonly result: PlainResult | null;
}

/** The message a button was pressed under, by the platform's own ids. */
export interface MessageRef {
  readonly channelRef: ChannelRef;
  readonly messageId: string;
}

/** The web console. It shows each run and notice as a page, whose message id is the id of that run or notice. */
export const webChannel: ChannelRef = "web";

/** What a person filled in, by the name of the field or option. */
export type FormValues = Readonly<Record<string, string>>;

/** Asks for the options of a command. */
export interface CommandForm {
  /** Without the slash. */
  readonly command: string;
  readonly summary: string;
  readonly options: readonly Option[];
}

/** A possible value of an option. */
export interface Suggestion {
  readonly value: string;
  readonly label: string;
}

/** Everything that is open and that the caller may see. */
export interface Overview {
  readonly clusters: readonly string[];
  /** By cluster. A role for a site sees that site, although its cluster is not among `clusters`. */
  readonly sites: ReadonlyMap<string, readonly ListedSite[]>;
  /** Unfinished, oldest first. */
  readonly runs: readonly RunView[];
  /** The last finished ones, newest first. */
  readonly ended: readonly RunView[];
  readonly locks: readonly Lock[];
  /** Those that nobody has acknowledged, then the alerts that somebody takes care of; oldest first. */
  readonly notices: readonly Notice[];
}

/** What the caller may see of one site, and do with it. */
export interface SiteOverview {
  /** `null` if it does not exist, or the caller may not see it. */
  readonly site: ListedSite | null;
  readonly actions: readonly SiteAction[];
  /** Its changes: the unfinished ones, then the last finished ones, newest first. */
  readonly runs: readonly RunView[];
  /** Whether the caller has the right to `BotApi.getSite`. */
  readonly mayConfigure: boolean;
}

/** The health of a cluster by monitoring, or by a `/cluster status` that is newer. */
export interface LastStatus {
  readonly health: ClusterHealth;
  /** `null` before the first check. */
  readonly drawing: Drawing | null;
  /** The run that checked it; `null` for monitoring. */
  readonly runId: string | null;
  /** As monitoring saw them last; `null` without backups. */
  readonly backups: BackupSummary | null;
}

/** The API that all adapters use: console, Slack, Discord, web console and MCP server. Errors are worded for the caller. */
export interface BotApi {
  /** A person's name in the configuration; `null` for a stranger. */
  nameOf(identity: Identity): string | null;
  /** Whether the chat of this account still lets the person in; `true` for accounts of no chat. */
  isMember(identity: Identity): Promise<boolean>;
  /** The agent that this token belongs to; `undefined` unless the configuration lists it and its person, whom a chat still lets in. */
  identifyAgent(token: string): Promise<Caller | undefined>;
  /** Records that a chat vouches for somebody whom the bot does not let in, such as a guest. Never rejects. */
  recordDenial(caller: Caller, reason: string): Promise<void>;
  /** The commands that the caller can use, for help and completion. */
  commandsFor(caller: Caller): readonly Command[];
  /** Runs a command as it was typed. Where there are buttons, a mistake that they can mend is an answer. @throws OpsError */
  submit(text: string, caller: Caller): Promise<SubmitResult>;
  /** Runs a command whose options were filled in one by one. @throws OpsError */
  submitForm(name: string, values: FormValues, caller: Caller): Promise<SubmitResult>;
  /** The form for a command that was typed without its required options; else `undefined`. */
  formFor(text: string, caller: Caller): CommandForm | undefined;
  /** Possible values of an option, best first. `given` are the other options so far. */
  complete(
    question: { readonly command: string; readonly option: string; readonly typed: string; readonly given: FormValues },
    caller: Caller,
  ): Promise<readonly Suggestion[]>;
  /** The button as it is now, with the fields to ask for. @throws OpsError `stale_button` when the message lacks it. */
  findButton(id: string, messageRef: MessageRef): Promise<CardAction>;
  /** Does what a button stands for; `undefined` when its card shows the result. @throws OpsError */
  press(id: string, messageRef: MessageRef, values: FormValues, caller: Caller): Promise<SubmitResult | undefined>;
  getOverview(caller: Caller): Promise<Overview>;
  getSiteOverview(ref: SiteRef, caller: Caller): Promise<SiteOverview>;
  /** The buttons that apply to a site, and that the caller may use there. `submitForm` runs them. */
  listSiteActions(site: ListedSite, caller: Caller): readonly SiteAction[];
  /** `undefined` when there is none that the caller may see. */
  getLastStatus(cluster: string, caller: Caller): Promise<LastStatus | undefined>;
  /** What the caller may see of a run. @throws OpsError `no_such_run`, or a denial. */
  getRun(runId: string, caller: Caller): Promise<RunView>;
  /** For who may deploy the site. @throws OpsError `unknown_site`, or a denial. */
  getSite(ref: SiteRef, caller: Caller): Promise<SiteView>;
  /** The next release is given the changed settings. @throws OpsError `bad_settings`, `unknown_site`, or a denial. */
  changeSite(ref: SiteRef, change: SiteChange, caller: Caller): Promise<SiteView>;
  /** A page of the audit log, for who may use `/audit export`. The request is audited as that command. @throws OpsError a denial. */
  searchAudit(query: AuditQuery, caller: Caller): Promise<AuditPage>;
  /** The id of the message that shows the card of a run in this channel; `null` while there is none. */
  findCard(runId: string, channelRef: ChannelRef): Promise<string | null>;
  /** The same once the card was sent again, in a new message where the old one was deleted. */
  renewCard(runId: string, channelRef: ChannelRef): Promise<string | null>;
  /** Calls back after every event of any run; returns how to unsubscribe. */
  watch(onChange: () => void): () => void;
  /** Calls back with what the caller may see of a run, now and after every change; returns how to unsubscribe. */
  follow(runId: string, listener: (state: RunState) => void, caller: Caller): () => void;
  /** What the caller may see of a notice; `undefined` for nothing. */
  viewNotice(notice: Notice, caller: Caller): Promise<Notice | undefined>;
  /** Answers the approval that a run waits for, with typed text. @throws OpsError */
  answer(runId: string, caller: Caller, text: string): Promise<void>;
  /** Cancels a run, or rejects the plan it waits with. @throws OpsError */
  cancel(runId: string, caller: Caller): Promise<void>;
}
