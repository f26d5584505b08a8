import { expect, onTestFinished, test, vi } from "vitest";
import { hourMs } from "#core/util/time-units.ts";
import { createMonotonicClock } from "#engine/clock.ts";

test("the monotonic clock ignores a date that is set, and counts the time for which the machine was suspended", () => {
  vi.useFakeTimers({ toFake: ["Date", "performance"] });
  onTestFinished(() => void vi.useRealTimers());
  let suspendedMs = 0;
  const monotonic = createMonotonicClock(() => (performance.now() + suspendedMs) / 1000);
  const start = monotonic();

  for (const jumpMs of [-hourMs, 2 * hourMs]) {
    vi.setSystemTime(Date.now() + jumpMs);
    vi.advanceTimersByTime(500);
    monotonic();
  }
  expect(monotonic() - start).toBe(1000);

  suspendedMs = 8 * hourMs;
  vi.setSystemTime(Date.now() + suspendedMs);
  expect(monotonic() - start).toBe(1000 + 8 * hourMs);
});
