import type { CardAction } from "../command/action.ts";
import type { Drawing } from "./drawing.ts";
import type { Table } from "./table.ts";
import type { Text, Plain } from "../util/text.ts";

/** State of a card or of a step. A plan that nobody has approved is `dropped`: nothing went wrong. */
export type CardState = "waiting" | "running" | "asking" | "done" | "failed" | "dropped";

/** An entry of the checklist. Times are milliseconds since 1970. */
export interface CardStep {
  readonly title: string;
  /** The node that it works on, if it is exactly one. */
  readonly node?: string;
  readonly state: CardState;
  /** Progress while it runs, then its outcome. */
  readonly sentence: Text;
  readonly startedAt: number | null;
  readonly endedAt: number | null;
  /** Typical duration in milliseconds. */
  readonly usualMs: number | null;
}

/** An open approval: answered with buttons in chat, with text in the console. */
export interface CardQuestion {
  /** Identifies the approval; stays the same while its text changes. */
  readonly id: string;
  /** Effect, fields and notes as one paragraph, for lists and notifications. */
  readonly text: Text;
  /** What is asked, in one sentence. */
  readonly effect: Text;
  /** Impact, cost, who approves, and until when. */
  readonly fields: readonly (readonly [label: string, value: Text])[];
  /** Further sentences; may be empty. */
  readonly notes: Text;
  /** The changes of the plan by meaning, a line each. */
  readonly changes: readonly string[];
  /** What the decision does not need, a line each. Chats have it in the thread. */
  readonly explanation?: readonly string[];
  /** Differences from the plan that was approved before, line by line. */
  readonly details: readonly string[];
  /** The text that approves it: `yes`, or the cluster's name if data will be deleted. */
  readonly approveWith: string;
}

/** The message for one run, notice or result, which each chat adapter renders in its own way. */
export interface Card {
  readonly title: string;
  readonly state: CardState;
  /** Shown instead of the symbol of its state. */
  readonly sign?: "alarm" | "information";
  /** Whether visitors suffer, one sentence. It stands above the verdict, and takes its emphasis. */
  readonly impact?: Text;
  /** The result, one line; empty at first. */
  readonly verdict: Text;
  /** What is needed now, and from whom, one line; `null` where the verdict or an open question says it. */
  readonly nextStep: Text | null;
  readonly facts: readonly (readonly [name: string, value: Text])[];
  readonly checklist: readonly CardStep[];
  readonly question: CardQuestion | null;
  readonly table: Table | null;
  readonly text: string | null;
  /** Planned or completed changes, one line each, beginning with `+ `, `- `, `~ ` or two spaces; see `formatHunks`. */
  readonly diff: readonly string[];
  /** Rendered by the adapter; as text where pictures cannot be shown. */
  readonly picture: Drawing | null;
  readonly actions: readonly CardAction[];
  readonly startedAt: number | null;
  readonly endedAt: number | null;
  /** When a run in progress ends if it takes as long as usual. */
  readonly expectedEndAt: number | null;
}

/** A card as terminals get it. */
export type PlainCard = Plain<Card>;

/** The base of cards that show only a few things. */
export const emptyCard: Card = {
  title: "",
  state: "done",
  verdict: "",
  nextStep: null,
  facts: [],
  checklist: [],
  question: null,
  table: null,
  text: null,
  diff: [],
  picture: null,
  actions: [],
  startedAt: null,
  endedAt: null,
  expectedEndAt: null,
};
