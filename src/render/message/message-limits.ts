import type { MeasureProse, MeasureText } from "./text.ts";

/** The length limit of a chat message, and how the platform measures text. */
export interface MessageLimits {
  /** Length of all texts of a card together. */
  readonly room: number;
  /** Measures normal text, with its markup escaped. */
  readonly prose: MeasureProse;
  /** Measures text in code blocks. */
  readonly code: MeasureText;
  /** Length of the markup around a line or block. */
  readonly markup: number;
  /** Monospace columns that fit the screen. */
  readonly columns: number;
  /** Rows of a table; the console shows larger ones. */
  readonly rows?: number;
  /** Milliseconds since 1970. */
  readonly now: number;
}
