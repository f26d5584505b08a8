import { z } from "zod";
import { ignoreNotFound } from "./errors.ts";
import { pageSchema } from "./schemas.ts";

interface CollectionPage<T> {
  readonly data: readonly T[];
  readonly pages: number;
  /** How many items all pages have together. */
  readonly results?: number | undefined;
}

/** Zod compiles each schema at its first use, which takes longer than reading a page. */
const pageSchemas = new WeakMap<z.ZodType, z.ZodType>();

/** The schema of a page of these items. */
export function getPageSchema<T>(item: z.ZodType<T>): z.ZodType<CollectionPage<T>> {
  const schema = pageSchemas.get(item) ?? pageSchema.extend({ data: z.array(item) });
  pageSchemas.set(item, schema);
  return schema as z.ZodType<CollectionPage<T>>;
}

/** A collection that never rests, as in a large and busy account, is taken as it comes after so many new starts. */
const mostRestarts = 5;

/**
 * All items of a collection. Begins again when their number changes meanwhile: items then move from one page to another,
 * so that one would be missed or read twice, and the last page may be gone.
 */
export async function readPages<T>(
  read: (page: number) => Promise<CollectionPage<T>>,
  restartsLeft = mostRestarts,
): Promise<T[]> {
  const first = await read(1);
  const items = [...first.data];
  const mayRestart = restartsLeft > 0;
  for (let page = 2, { pages } = first; page <= pages; page += 1) {
    const next = await (mayRestart ? read(page).catch(ignoreNotFound) : read(page));
    if (next === null || (mayRestart && next.results !== first.results)) return readPages(read, restartsLeft - 1);
    ({ pages } = next);
    items.push(...next.data);
  }
  return items;
}
