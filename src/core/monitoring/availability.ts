export const spanStates = ["up", "down", "paused"] as const;
export type SpanState = (typeof spanStates)[number];

/** A period in which all checks of a site had the same result. Times are milliseconds since 1970. */
export interface Span {
  /** Stays the same while the span grows. */
  readonly id: string;
  readonly site: string;
  readonly from: number;
  readonly to: number;
  readonly state: SpanState;
  /** How the checks failed: `status 502`, `no connection`. */
  readonly detail: string;
  /** Time between two checks. */
  readonly intervalMs: number;
}

/** The last line that was read from the admin node's log of spans. */
export interface LogPosition {
  readonly file: string;
  readonly line: number;
}
