import type { ListedSite, SiteAction } from "./site-actions.ts";
import type { Card } from "../cards/card.ts";
import type { Health } from "../monitoring/health.ts";
import type { AuditPage } from "../run/audit.ts";
import type { Failure, RefusedField } from "../util/errors.ts";
import type { Text } from "../util/text.ts";

/** Data between the bot and the page. Times are milliseconds since 1970. */

/** Why a request or a run has failed. */
export interface Problem {
  /** The whole error, for a page that has none of its fields. */
  readonly text: string;
  readonly fields: readonly Required<RefusedField>[];
}

/** A run in short: its checklist has only running and failed steps; questions are complete. */
export interface RunSummary {
  readonly id: string;
  readonly actor: string;
  readonly card: Card;
  readonly problem: Problem | null;
  /** Finished steps, and all steps known so far. */
  readonly done: number;
  readonly steps: number;
}

/** The answer to a sign-in. */
export interface SignedIn {
  readonly name: string;
  /** The half of the session's token that is not in the cookie. Each request needs it as the parameter `key`. */
  readonly key: string;
}

/** URL of a picture (`?theme=dark` for dark mode) and its description. */
export interface PictureRef {
  readonly src: string;
  readonly alt: string;
  /** Whether it draws the steps of a run instead of a result. */
  readonly isTimeline?: boolean;
}

/** A cluster with the result of its last check. */
export interface ClusterSummary {
  readonly name: string;
  readonly health: Health;
  /** By the name of the node. */
  readonly nodes: Readonly<Record<string, Health>>;
  /** The run that checked it; `null` for monitoring. */
  readonly runId: string | null;
  /** `null` before the first check. */
  readonly picture: PictureRef | null;
  /** `null` without backups. */
  readonly backups: { readonly ok: boolean; readonly text: Text } | null;
}

/** An unacknowledged notice. */
export interface NoticeSummary {
  readonly id: string;
  readonly card: Card;
}

/** What the page of a site shows live. */
export interface SitePage {
  /** `null` if it does not exist, or the person may not see it. */
  readonly site: ListedSite | null;
  readonly actions: readonly SiteAction[];
  /** Its changes, as in `PageState`. */
  readonly runs: readonly RunSummary[];
  readonly ended: readonly RunSummary[];
  /** Whether the person may see and change its settings. */
  readonly mayConfigure: boolean;
}

/** Everything a page shows, limited to what the signed-in person may see. */
export interface PageState {
  /** Name of the signed-in person. */
  readonly name: string;
  readonly clusters: readonly ClusterSummary[];
  readonly sites: readonly ListedSite[];
  readonly mayReadAudit: boolean;
  /** Unfinished runs, oldest first. */
  readonly runs: readonly RunSummary[];
  /** The latest finished runs, newest first. */
  readonly ended: readonly RunSummary[];
  readonly locks: readonly Text[];
  readonly notices: readonly NoticeSummary[];
  /** The run that the page shows; `null` on other pages. */
  readonly run: { readonly card: Card; readonly picture: PictureRef | null; readonly problem: Problem | null } | null;
  /** The site that the page shows; `null` on other pages. */
  readonly sitePage: SitePage | null;
  /** Why the run cannot be shown. */
  readonly problem: Failure | null;
}

/** Events of the stream: the state (with an id), a heartbeat, or the reason for its end. */
export interface Events {
  readonly state: { readonly now: number; readonly state: PageState };
  readonly beat: { readonly now: number };
  readonly over: { readonly why: "signed-out" | "stopping" };
}

/** The result of a command or button; `null` when the card itself shows it. */
export type ActionResult =
  // `problem` is set if the answer refuses the command.
  | { readonly kind: "answer"; readonly card: Card; readonly problem: Problem | null }
  | { readonly kind: "run"; readonly runId: string; readonly lineWithoutSecrets?: string }
  | null;

/** Completions of a command line; each `value` replaces the text from position `from`. */
export interface Completion {
  readonly from: number;
  readonly items: readonly { readonly value: string; readonly label: string; readonly about: string }[];
}

/** The head of the audit log, or the result of its verification. */
export interface AuditState {
  readonly verdict: string;
  readonly ok: boolean;
  /** Whether all records were checked; otherwise `verdict` only names the newest. */
  readonly verified: boolean;
}

/** A record of the audit log, for a table. */
export interface AuditRow {
  readonly seq: number;
  readonly at: string;
  readonly kind: string;
  readonly actor: string;
  readonly cluster: string;
  /** The run that it is about. */
  readonly runId: string | null;
  readonly details: string;
}

/** A page of the audit log. */
export interface AuditRows extends Omit<AuditPage, "records"> {
  readonly rows: readonly AuditRow[];
}
