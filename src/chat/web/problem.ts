import type { Problem } from "#core/command/web-protocol.ts";
import { describeFailure, type Failure } from "#core/util/errors.ts";

/** A failure as the page shows it: as a whole, and with a text for each field that it is about. */
export function toProblem(failure: Failure): Problem {
  const text = describeFailure(failure);
  return { text, fields: (failure.fields ?? []).map(({ name, problem = text }) => ({ name, problem })) };
}
