import { AsyncLocalStorage } from "node:async_hooks";
import { z } from "zod";
import { badRequest, notFound } from "./errors.ts";
import type { ApiError } from "./errors.ts";

type Fields = Readonly<Record<string, unknown>>;

/** A page of a collection as the API answers it. */
export interface Page<T> {
  readonly data: readonly T[];
  readonly page: number;
  readonly pages: number;
  readonly results: number;
}

/** How a collection is spread over its pages. */
export interface PageLayout {
  /** The items that show, in the order that they have where the request asks for none. */
  readonly arrange: <T extends object>(items: readonly T[]) => T[];
  /** The first page ends after so many items at the latest. */
  readonly firstPageSize: number;
}

/** The layout for the request that is being answered, if a seed varies it. */
export const pageLayouts = new AsyncLocalStorage<PageLayout>();

const filterError = (reason: string): ApiError => badRequest(reason, "X-Filter");

/** Values at a dotted path; an array stands for each of its elements. */
function valuesAt(item: unknown, path: string): unknown[] {
  let values: unknown[] = [item];
  for (const part of path.split(".")) {
    values = values.flatMap((value) => {
      const next: unknown = typeof value === "object" && value !== null ? Reflect.get(value, part) : undefined;
      return Array.isArray(next) ? next : [next];
    });
  }
  return values;
}

function compare(left: unknown, right: unknown): number {
  if (typeof left === "number" && typeof right === "number") return left - right;
  const a = String(left).toLowerCase();
  const b = String(right).toLowerCase();
  return a < b ? -1 : a > b ? 1 : 0;
}

function equal(left: unknown, right: unknown): boolean {
  return left === right || (typeof left === "string" && typeof right === "string" && compare(left, right) === 0);
}

function testOperator(operator: string, values: readonly unknown[], want: unknown): boolean {
  switch (operator) {
    case "+gt":
      return values.some((value) => compare(value, want) > 0);
    case "+gte":
      return values.some((value) => compare(value, want) >= 0);
    case "+lt":
      return values.some((value) => compare(value, want) < 0);
    case "+lte":
      return values.some((value) => compare(value, want) <= 0);
    case "+neq":
      return values.every((value) => !equal(value, want));
    case "+contains":
      return values.some((value) => String(value).toLowerCase().includes(String(want).toLowerCase()));
    default:
      throw filterError(`Unknown operator ${operator}`);
  }
}

function matches(item: Fields, filter: Fields, filterable: ReadonlySet<string>): boolean {
  return Object.entries(filter).every(([key, want]) => {
    if (key === "+order" || key === "+order_by") return true;
    if (key === "+and" || key === "+or") {
      const parts = z.array(z.record(z.string(), z.unknown())).safeParse(want);
      if (!parts.success) throw filterError(`${key} must be a list of filters`);
      const results = parts.data.map((part) => matches(item, part, filterable));
      return key === "+and" ? results.every(Boolean) : results.some(Boolean);
    }
    if (!filterable.has(key)) throw filterError(`Cannot filter on ${key}`);
    const values = valuesAt(item, key);
    if (Array.isArray(want)) throw filterError(`${key} filter must be a string or dict`);
    if (typeof want !== "object" || want === null) return values.some((value) => equal(value, want));
    return Object.entries(want).every(([operator, operand]) => testOperator(operator, values, operand));
  });
}

function parseFilter(header: string | undefined): Fields {
  if (header === undefined || header === "") return {};
  try {
    return z.record(z.string(), z.unknown()).parse(JSON.parse(header));
  } catch {
    throw filterError("Invalid JSON");
  }
}

function pageNumber(text: string | undefined, field: string, fallback: number, max: number, min: number): number {
  if (text === undefined) return fallback;
  const value = /^\d+$/.test(text) ? Number(text) : Number.NaN;
  if (value >= min && value <= max) return value;
  throw badRequest(max === Infinity ? "Must be a positive integer" : `Must be ${String(min)}-${String(max)}`, field);
}

/**
 * One page of `items` after the `X-Filter` header: pages count from 1, `page_size` is 25 to 500 and 100 by default, a
 * page behind the last is not found. Only the fields in `filterable` may be filtered or ordered by.
 */
export function paginate<T extends object>(
  items: readonly T[],
  query: { page?: string | undefined; page_size?: string | undefined },
  filterHeader: string | undefined,
  filterable: readonly string[],
): Page<T> {
  const filter = parseFilter(filterHeader);
  const allowed = new Set(filterable);
  // An empty collection refuses a wrong filter as well.
  matches({}, filter, allowed);
  const matching = items.filter((item) => matches(Object.fromEntries(Object.entries(item)), filter, allowed));
  const layout = pageLayouts.getStore();
  const kept = layout?.arrange(matching) ?? matching;
  const orderBy = filter["+order_by"];
  if (orderBy !== undefined) {
    if (typeof orderBy !== "string" || !allowed.has(orderBy))
      throw filterError(`Cannot order by ${JSON.stringify(orderBy)}`);
    const sign = filter["+order"] === "desc" ? -1 : 1;
    kept.sort((a, b) => sign * compare(valuesAt(a, orderBy)[0], valuesAt(b, orderBy)[0]));
  }
  const size = pageNumber(query.page_size, "page_size", 100, 500, 25);
  const page = pageNumber(query.page, "page", 1, Infinity, 1);
  const lacking = Math.max(0, size - (layout?.firstPageSize ?? size));
  const pages = Math.max(1, Math.ceil((kept.length + lacking) / size));
  if (page > pages) throw notFound();
  const end = page * size - lacking;
  return { data: kept.slice(Math.max(0, end - size), end), page, pages, results: kept.length };
}
