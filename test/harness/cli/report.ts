import { isIP } from "node:net";

/** The IP addresses in a bug report, found by other means than those that hide them. */
export const listAddresses = (report: string): string[] =>
  [/[\d.]+/g, /[\da-f:]+/gi]
    .flatMap((characters) => report.match(characters) ?? [])
    .flatMap((word) => [word, word.slice(0, -1)])
    .filter((word) => isIP(word) !== 0);
