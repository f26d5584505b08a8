import { minJumpMs } from "#core/util/clock-jumps.ts";
import type { Store } from "./store.ts";

/**
 * Watches the store's own clock, by which leases end. In PostgreSQL that is the server's. The returned function tells whether the clock has
 * jumped since the function was last called.
 */
export function watchStoreClock(store: Store): () => Promise<boolean> {
  /** The store's time minus this process's monotonic time, as a range, because the answer takes a while. */
  let last: { readonly least: number; readonly most: number } | undefined;
  return async () => {
    const askedAt = performance.now();
    const date = Number((await store.get(`select ${store.now} as now`))?.["now"]);
    const offset = { least: date - performance.now(), most: date - askedAt };
    const { least, most } = last ?? offset;
    last = offset;
    return offset.least - most >= minJumpMs || least - offset.most >= minJumpMs;
  };
}
