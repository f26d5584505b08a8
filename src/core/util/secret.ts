import { z } from "zod";

/** Stands in output where a secret was. */
export const secretMask = "••••";

/** A token or key as a service gives it. Quotes of a word processor or invisible characters could not even be sent. */
export const Token = z.string().regex(/^[!-~]+$/, {
  error: ({ input }) => {
    const odd = /[^!-~]/u.exec(String(input))?.[0] ?? "";
    const code = `U+${odd.codePointAt(0)?.toString(16).toUpperCase().padStart(4, "0")}`;
    return `has a character that is not valid in a token: ${/[\p{L}\p{N}\p{P}\p{S}]/u.test(odd) ? odd : code}`;
  },
});

/**
 * A secret value. Appears as dots when it is printed, logged or serialized. Only `src/ssh`, `src/cloud`, the chat adapters
 * and the store's encryption may call `reveal`.
 */
export class Secret<T> {
  readonly #value: T;

  constructor(value: T) {
    this.#value = value;
  }

  reveal(): T {
    return this.#value;
  }

  toString(): string {
    return secretMask;
  }

  toJSON(): string {
    return secretMask;
  }

  [Symbol.for("nodejs.util.inspect.custom")](): string {
    return secretMask;
  }
}

/** Text that may be secret. */
export type MaybeSecret = string | Secret<string>;

/** The plain text of a `MaybeSecret`. */
export function reveal(text: MaybeSecret): string {
  return text instanceof Secret ? text.reveal() : text;
}

/**
 * Replaces secrets in captured output by dots. Keys of several lines are matched line by line, which also finds excerpts
 * and keys with escaped line breaks.
 */
export function scrub(output: string, secrets: Iterable<string>): string {
  let clean = output;
  // The longest first: one secret may be the beginning of another.
  for (const secret of [...secrets].flatMap(withLines).toSorted((a, b) => b.length - a.length)) {
    if (secret.length >= minLength) clean = clean.replaceAll(secret, secretMask);
  }
  return clean;
}

/** Shorter texts are not replaced: they may be ordinary words. */
const minLength = 6;

/**
 * How sure it is that a text is secret, the least first: any `setting` of a site, a `credential` among those settings, or a `key` of
 * Nonet's own.
 */
const secrecies = ["setting", "credential", "key"] as const;
export type Secrecy = (typeof secrecies)[number];

/** Secrets of many clusters, indexed so that the time to scrub a text does not depend on their number. */
export class KnownSecrets {
  readonly #all = new Map<string, Secrecy>();
  /** Secrets and their lines, by the first `minLength` characters. */
  readonly #byPrefix = new Map<string, Map<string, Secrecy>>();

  add(secret: string, secrecy: Secrecy = "key"): void {
    if (isAsSecret(this.#all.get(secret), secrecy)) return;
    this.#all.set(secret, secrecy);
    for (const text of withLines(secret)) {
      const alike = this.#byPrefix.getOrInsertComputed(text.slice(0, minLength), () => new Map());
      if (!isAsSecret(alike.get(text), secrecy)) alike.set(text, secrecy);
    }
  }

  /** Leaves those as they are of which `isShown` says so. */
  scrub(output: string, isShown: (text: string, secrecy: Secrecy) => boolean = () => false): string {
    const found = new Map<string, Secrecy>();
    for (let start = 0; start + minLength <= output.length; start += 1) {
      for (const [text, secrecy] of this.#byPrefix.get(output.slice(start, start + minLength)) ?? [])
        if (output.startsWith(text, start)) found.set(text, secrecy);
    }
    if (found.size === 0) return output;
    const hidden = found.entries().flatMap(([text, secrecy]) => (isShown(text, secrecy) ? [] : [text]));
    return scrub(output, hidden);
  }
}

const isAsSecret = (known: Secrecy | undefined, other: Secrecy): boolean =>
  known !== undefined && secrecies.indexOf(known) >= secrecies.indexOf(other);

/** A secret and, if it has several lines, each of at least 16 characters that is not a PEM header. */
function withLines(secret: string): string[] {
  const lines = secret.split("\n");
  if (lines.length === 1) return lines;
  return [secret, ...lines.filter((line) => line.length >= 16 && !line.startsWith("-----"))];
}
