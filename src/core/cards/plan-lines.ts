import type { Plan } from "../plan.ts";

/** Formats the changes of a plan, one line each: deletions first, so that they are not overlooked. */
export function formatPlan({ creates, changes, deletes }: Plan): string[] {
  const price = (usd: number | null) => (usd === null ? "" : `, ${formatPrice(usd)}`);
  return [
    ...deletes.map(
      ({ node, label, id, monthlyUsd }) => `- delete ${node} (${label}, machine ${id}${price(monthlyUsd)})`,
    ),
    ...creates.map(
      ({ node, label, type, region, monthlyUsd }) =>
        `+ create ${node} (${label}, ${type} in ${region}${price(monthlyUsd)})`,
    ),
    ...changes.flatMap(({ node, operation, key, changes: fields }) =>
      fields.map(({ field, have, want }) => `~ ${node}: ${operation} ${key}: ${field} ${have ?? "nothing"} → ${want}`),
    ),
  ];
}

/** `$24.00 a month`. */
export const formatPrice = (usd: number | null): string => (usd === null ? "unknown" : `$${usd.toFixed(2)} a month`);
