/** A body that differs from a valid one in one place. */
export interface Mutation {
  readonly path: string;
  /** What stands there now; `undefined` when it was removed. */
  readonly value: unknown;
  readonly body: unknown;
}

/** For the name of each field, the values that lie just beyond one of its limits. */
export type Boundaries = ReadonlyMap<string, readonly unknown[]>;

/** Tried everywhere: each type, and malformed ids, URLs and integers. */
const oddValues = [undefined, null, true, -1, 0, 1.5, 2 ** 31, "", "01", "http://[", [], [[]], {}];

/** Replaces, removes or adds one value at a time, at every depth. */
export function* mutate(valid: unknown, boundaries: Boundaries, path = ""): Generator<Mutation> {
  const field = path.split("/").findLast((part) => boundaries.has(part)) ?? "";
  for (const value of [...oddValues, ...(boundaries.get(field) ?? [])]) yield { path, value, body: value };
  if (Array.isArray(valid)) yield* mutateList(valid, boundaries, path);
  else if (typeof valid === "object" && valid !== null) yield* mutateObject(valid, boundaries, path);
}

function* mutateList(valid: readonly unknown[], boundaries: Boundaries, path: string): Generator<Mutation> {
  // A duplicate, and one more than each limit that Discord has for lists.
  for (const length of [2, 4, 6, 11, 26, 41, 101]) {
    const value = Array.from({ length }, () => valid[0]);
    yield { path, value, body: value };
  }
  for (const [index, item] of valid.entries())
    for (const mutation of mutate(item, boundaries, `${path}/${String(index)}`))
      yield { ...mutation, body: valid.with(index, mutation.body ?? null) };
}

function* mutateObject(valid: object, boundaries: Boundaries, path: string): Generator<Mutation> {
  for (const name of new Set([...Object.keys(valid), ...boundaries.keys()])) {
    const others = Object.fromEntries(Object.entries(valid).filter(([other]) => other !== name));
    for (const mutation of mutate(Reflect.get(valid, name), boundaries, `${path}/${name}`))
      yield { ...mutation, body: mutation.body === undefined ? others : { ...others, [name]: mutation.body } };
  }
}

/** The values that just break a keyword of JSON Schema; none when it sets no limit. */
export function exceedLimit(keyword: string, limit: number): unknown[] {
  if (keyword === "maximum" || keyword === "const") return [limit + 1];
  if (keyword === "minimum") return [limit - 1];
  if (keyword === "minLength" && limit > 1) return ["x".repeat(limit - 1)];
  if (keyword === "maxLength") return ["x".repeat(limit + 1), "https://example.com/".padEnd(limit + 1, "x")];
  if (keyword !== "maxProperties") return [];
  return [Object.fromEntries(Array.from({ length: limit + 1 }, (_, index) => [index, "x"]))];
}
