import { vi } from "vitest";

/** Waits until an assertion holds. */
export const eventually = <T>(check: () => T | Promise<T>): Promise<T> =>
  vi.waitFor(check, { timeout: 50_000, interval: 100 });
