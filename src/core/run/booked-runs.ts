import { formatStartTime } from "../command/start-time.ts";
import type { BookedRun } from "./run-results.ts";

/** `/failover lb prod by alice, on Friday 2027-01-01 02:00 UTC`. */
export const describeBookedRun = ({ command, actor, startTime, isApproved }: BookedRun): string =>
  `${command} by ${actor}, on ${formatStartTime(startTime)}${isApproved ? "" : " (not approved yet)"}`;

/** For `--json`. */
export const bookedRunToJson = ({ startTime, ...run }: BookedRun) => ({
  ...run,
  at: new Date(startTime.at).toISOString(),
});
