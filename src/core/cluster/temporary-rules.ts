import { toSingleLine, formatDateTime } from "../util/format.ts";
import { z } from "zod";
import { Opening } from "../settings/firewall.ts";

/** Who ordered something for a while, and why. Times are milliseconds since 1970. */
const Order = z.object({ by: z.string(), reason: z.string(), since: z.number(), until: z.number().nullable() });

/** That a node is out of service. Without `until`, it stays so until somebody rejoins it. */
export const Drain = Order.extend({
  /** Id of the run that took it out for its own work. Absent where a person drained it. */
  run: z.string().optional(),
  /** That run has ended without returning it. The store sets this when it reads, so no kind of ending can miss it. */
  isLeftOut: z.literal(true).optional(),
  /** It has missed a change of the configuration, so only a rejoin may return it. */
  isOutdated: z.literal(true).optional(),
});
export type Drain = z.infer<typeof Drain>;

/** A firewall rule that was ordered in chat. The kernel ignores it from `until` on, so its end needs no bot. */
export const TemporaryRule = z.discriminatedUnion("kind", [
  Order.extend({ kind: z.literal("block"), network: z.string() }),
  /** `isClosed` if it was ended early. An opening that has ended stays for a while, to refuse the connections that it let in. */
  Order.extend({ kind: z.literal("open"), opening: Opening, isClosed: z.literal(true).optional() }),
  /** Load balancers do not connect to this web server. The store derives it from the state of the node. */
  Order.extend({ kind: z.literal("drain"), node: z.string() }),
]);
export type TemporaryRule = z.infer<typeof TemporaryRule>;

/** Stands for `until` in a plan: a duration counts from the start of the run, which no plan knows. */
export const plannedEnd = Date.UTC(2038, 0, 1);

export const hasEnded = ({ until }: Pick<Drain, "until">, now: number): boolean => until !== null && until <= now;

export const withoutDrainRule = (rules: readonly TemporaryRule[], node: string): TemporaryRule[] =>
  rules.filter((rule) => rule.kind !== "drain" || rule.node !== node);

/** `by alice until 2026-01-01 14:05 UTC: new disk`. */
export const describeOrder = ({ by, until, reason }: Drain): string =>
  `by ${by} ${until === null ? "until further notice" : `until ${formatDateTime(until)}`}: ${toSingleLine(reason)}`;
