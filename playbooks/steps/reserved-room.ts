import { OpsError } from "#core/util/errors.ts";

/**
 * For a need that fits by itself. What the other runs have written so far counts twice, which errs on the safe side.
 * @param taken what they have reserved
 * @throws OpsError `no_room`
 */
export function refuseReservedRoom(where: string, need: number, free: number, taken = 0): void {
  if (need === 0 || need + taken <= free) return;
  throw new OpsError({
    code: "no_room",
    message: `There is room on ${where} for this run, but not while the current runs for other sites are in progress.`,
    state: "Nothing was changed.",
    hint: "Run the command again when those runs have ended; /runs list shows them.",
  });
}
