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

/** Secrets of many clusters, indexed so that the time to scrub a text does not depend on their number. */
export class KnownSecrets {
  readonly #all = new Set<string>();
  /** Secrets and their lines, by the first `minLength` characters. */
  readonly #byPrefix = new Map<string, string[]>();

  add(secret: string): void {
    if (this.#all.has(secret)) return;
    this.#all.add(secret);
    for (const text of withLines(secret)) {
      const prefix = text.slice(0, minLength);
      const others = this.#byPrefix.get(prefix);
      if (others === undefined) this.#byPrefix.set(prefix, [text]);
      else others.push(text);
    }
  }

  scrub(output: string): string {
    const candidates = new Set<string>();
    for (let start = 0; start + minLength <= output.length; start += 1) {
      for (const secret of this.#byPrefix.get(output.slice(start, start + minLength)) ?? []) candidates.add(secret);
    }
    return candidates.size === 0 ? output : scrub(output, candidates);
  }
}

/** A secret and, if it has several lines, each of at least 16 characters that is not a PEM header. */
function withLines(secret: string): string[] {
  const lines = secret.split("\n");
  if (lines.length === 1) return lines;
  return [secret, ...lines.filter((line) => line.length >= 16 && !line.startsWith("-----"))];
}
