/** Which web servers Nonet may delete by itself: those added for load, and those booked until a time. */
import { z } from "zod";
import type { Blueprint } from "#core/cluster/blueprint.ts";
import { asStartTime } from "#core/command/start-time.ts";
import type { Services } from "#core/run/services.ts";
import { addedServers, BookedServer, bookedServers } from "./records.ts";
import { compose, type Text } from "#core/util/text.ts";

type Stores = Pick<Services, "snapshots" | "clusters">;

export const nameWeb = ({ index }: Pick<BookedServer, "index">): string => `web${index}`;

export const readConfiguredCount = async ({ clusters }: Stores, name: string): Promise<number | null> =>
  (await clusters.configured(name))?.nodes.web.count ?? null;

/** The booked servers that exist, ascending. A new number in nonet.yaml is the later decision, and overrules their bookings. */
export async function readBookedServers(
  stores: Stores,
  name: string,
): Promise<Record<"booked" | "overruled", BookedServer[]>> {
  const stored = (await bookedServers.read(stores.snapshots, name)) ?? [];
  if (stored.length === 0) return { booked: [], overruled: [] };

  const [count, inventory] = await Promise.all([readConfiguredCount(stores, name), stores.clusters.inventory(name)]);
  const existing = stored.filter((server) => inventory?.nodes[nameWeb(server)] !== undefined);
  return {
    booked: existing.filter(({ configured }) => configured === count).toSorted((a, b) => a.index - b.index),
    overruled: stored.filter(({ configured }) => configured !== count),
  };
}

/** How many of the applied web servers stay for good. Servers leave from the highest number down, so all below a permanent one do. */
export async function countPermanentServers(stores: Stores, { name, nodes }: Blueprint): Promise<number> {
  const { snapshots, clusters } = stores;
  const newest = (await clusters.blueprint(name))?.nodes.web ?? nodes.web;
  // An edit of nonet.yaml that waits for a build.
  if (newest.count !== nodes.web.count) return Math.max(newest.count, nodes.web.count);

  const { booked } = await readBookedServers(stores, name);
  const added = newest.max === undefined ? [] : ((await addedServers.read(snapshots, name)) ?? []);
  const inventory = await clusters.inventory(name);
  const configured = (await readConfiguredCount(stores, name)) ?? Infinity;
  const isBooked = (index: number) => booked.some((server) => server.index === index);
  const isAdded = (index: number) =>
    index > configured && added.some(({ linodeId }) => linodeId === inventory?.nodes[nameWeb({ index })]?.linodeId);

  let { count } = nodes.web;
  while (isBooked(count) || isAdded(count)) count -= 1;
  return count;
}

/** Stores bookings, in place of earlier ones of these servers. */
export async function saveBookings(stores: Stores, name: string, servers: readonly BookedServer[]): Promise<void> {
  const { booked } = await readBookedServers(stores, name);
  const others = booked.filter(({ index }) => servers.every((server) => server.index !== index));
  await bookedServers.write(stores.snapshots, name, [...others, ...servers]);
}

export async function forgetBookings({ snapshots }: Stores, name: string, nodes: readonly string[]): Promise<void> {
  const stored = (await bookedServers.read(snapshots, name)) ?? [];
  const kept = stored.filter((server) => !nodes.includes(nameWeb(server)));
  if (kept.length < stored.length) await bookedServers.write(snapshots, name, kept);
}

export async function makeServersPermanent({ snapshots }: Stores, name: string): Promise<void> {
  await addedServers.write(snapshots, name, []);
  await bookedServers.write(snapshots, name, []);
}

/** Servers whose time ends together, and how many web servers remain then. */
export const BookedReturn = z.object({ nodes: z.array(z.string()), web: z.int(), until: BookedServer.shape.until });
export type BookedReturn = z.infer<typeof BookedReturn>;

/** The next first. */
export function groupReturns(servers: readonly Pick<BookedServer, "index" | "until">[]): BookedReturn[] {
  const ends = new Map(servers.map(({ until }) => [until.at, until]));
  return [...ends.values()]
    .toSorted((a, b) => a.at - b.at)
    .map((until) => {
      const group = servers.filter((server) => server.until.at === until.at);
      return { nodes: group.map(nameWeb), web: Math.min(...group.map(({ index }) => index)) - 1, until };
    });
}

export const listBookedReturns = async (stores: Stores, name: string): Promise<BookedReturn[]> =>
  groupReturns((await readBookedServers(stores, name)).booked);

/** When the next booked servers leave; `null` without any. */
export const readBookedEnd = async (stores: Stores, name: string): Promise<number | null> =>
  (await listBookedReturns(stores, name))[0]?.until.at ?? null;

/** `the return to 4 web servers on Monday 2027-01-04 08:00 UTC`. */
export const describeReturn = ({ web, until }: BookedReturn): Text =>
  compose`the return to ${web} web servers on ${asStartTime(until)}`;
