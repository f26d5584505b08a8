import { z } from "zod";

/**
 * What a change costs on a node that serves. During a `pause`, requests wait or the pair has less redundancy; in an `outage`, the node
 * cannot serve. A change that has neither costs nothing.
 */
export const Disruption = z.enum(["pause", "outage"]);
export type Disruption = z.infer<typeof Disruption>;

/** The worst of these; `undefined` if none costs anything. */
export const findWorstDisruption = (all: readonly (Disruption | undefined)[]): Disruption | undefined =>
  Disruption.options.findLast((disruption) => all.includes(disruption));
