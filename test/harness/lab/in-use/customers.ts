import { randomBytes } from "node:crypto";
import { findPageFailure, sendVisitors, type Visits } from "../visitors.ts";
import { usualSites } from "./sites.ts";

/** The names of the orders that were answered with status 200, by site. */
export type Orders = Map<string, string[]>;

/** Visitors of the usual sites, of whom every second one orders. Returns what ends them. */
export function sendCustomers(
  address: string,
  perSecond: number,
  orders: Orders,
  patienceMs: number,
): () => Promise<Visits> {
  return sendVisitors(perSecond, async (number) => {
    const { name, domains } = usualSites[number % 2 === 0 ? 0 : 1];
    const headers = { host: domains[0] };
    if (number % 4 < 2) return findPageFailure(`https://${address}/`, headers, "GET", patienceMs);

    const order = randomBytes(8).toString("hex");
    const failure = await findPageFailure(`https://${address}/?order=${order}`, headers, "POST", patienceMs);
    if (failure === null) orders.get(name)?.push(order);
    return failure;
  });
}
