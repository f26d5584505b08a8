import type { Notice } from "./notice.ts";
import { toPlain } from "../util/text.ts";

const partNames = [
  /** The title of the card, short and without the cluster. The notice keeps its full title for lists and scripts. */
  "headline",
  /** The same, once it is over. */
  "all-clear",
  /** What visitors get, as a sentence. */
  "visitors",
  /** Its severity now; the notice keeps the worst that it has had. */
  "level",
  "diff",
  /** Said in place of “Resolved.” */
  "outcome",
  /** Why it has ended although its problem may not have: `alice drained db2`. */
  "closed because",
] as const;

/** The facts of a notice that have a place of their own on its card. */
export type CardParts = Readonly<Partial<Record<(typeof partNames)[number], string | undefined>>>;

export const writeCardParts = (parts: CardParts): Notice["facts"] =>
  Object.entries(parts).flatMap(([name, value]) => (value ? [[name, value] as const] : []));

/** Of two with the same name, the later one counts. */
export const readCardParts = ({ facts }: Pick<Notice, "facts">): CardParts => Object.fromEntries(toPlain(facts));

export const isCardPart = (name: string): boolean => partNames.some((part) => part === name);
