import { BoundedMap } from "./bounded-map.ts";

/** Milliseconds for which a chat's answer about a person or channel is used. */
const cacheMs = 60_000;
const maxCached = 1000;

/** Caches answers if `isLasting`; concurrent callers share one request. Failures are not cached. */
export function cached<T>(
  monotonic: () => number,
  load: (key: string) => Promise<T>,
  isLasting: (answer: T) => boolean = () => true,
): (key: string) => Promise<T> {
  const answers = new BoundedMap<string, { readonly at: number; readonly answer: Promise<T> }>(maxCached);
  return (key) => {
    const known = answers.get(key);
    if (known !== undefined && monotonic() - known.at < cacheMs) return known.answer;
    const answer = load(key);
    answers.set(key, { at: monotonic(), answer });
    void answer.then(isLasting, () => false).then((keep) => keep || answers.delete(key));
    return answer;
  };
}

/** Repeats the last answer while `load` fails; `first` before there was one. */
export function withLastAnswer<T>(load: (key: string) => Promise<T>, first: T): (key: string) => Promise<T> {
  const answers = new BoundedMap<string, T>(maxCached);
  return async (key) => {
    try {
      const answer = await load(key);
      answers.set(key, answer);
      return answer;
    } catch {
      return answers.get(key) ?? first;
    }
  };
}
