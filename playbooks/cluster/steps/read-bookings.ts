import { z } from "zod";
import { shortId } from "#core/cards/run-summary.ts";
import { bookedRunToJson, describeBookedRun } from "#core/run/booked-runs.ts";
import { BookedRun } from "#core/run/run-results.ts";
import type { Services } from "#core/run/services.ts";
import { endSentence } from "#core/util/format.ts";
import { plainText } from "#core/util/text.ts";
import { ReturnDelay, returnDelay } from "#features/nights/records.ts";
import { BookedReturn, describeReturn, listBookedReturns } from "#features/nights/temporary-servers.ts";

const maxNamedRuns = 3;

/** What will happen to a cluster by itself. A return that is overdue has a `delay`. */
export const Bookings = z.object({
  runs: z.array(BookedRun),
  returns: z.array(BookedReturn.extend({ delay: ReturnDelay.nullable() })),
});
type Bookings = z.infer<typeof Bookings>;

export async function readBookings(services: Services, name: string): Promise<Bookings> {
  const now = services.clock.now();
  const returns = await listBookedReturns(services, name);
  const delay = await returnDelay.read(services.snapshots, name);
  return {
    runs: await services.runResults.listBooked(name, now),
    returns: returns.map((booked) => ({ ...booked, delay: booked.until.at <= now ? delay : null })),
  };
}

/** Lines of a status. */
export function describeBookings({ runs, returns }: Bookings): string[] {
  const more = runs.length - maxNamedRuns;
  return [
    ...runs.slice(0, maxNamedRuns).map((run) => `Scheduled: ${describeBookedRun(run)} (run ${shortId(run.id)}).`),
    ...(more > 0 ? [`Scheduled: ${more} more; /runs list shows them.`] : []),
    ...returns.map(({ delay, ...booked }) =>
      endSentence(
        delay === null
          ? `Scheduled: ${plainText(describeReturn(booked))}`
          : `Delayed: ${plainText(describeReturn(booked))}, because ${delay.why}`,
      ),
    ),
  ];
}

export const bookingsToJson = ({ runs, returns }: Bookings) => ({
  runs: runs.map(bookedRunToJson),
  returns: returns.map(({ nodes, web, until, delay }) => ({
    nodes,
    web,
    at: new Date(until.at).toISOString(),
    delay: delay?.code ?? null,
  })),
});
