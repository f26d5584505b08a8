import { createDomainRecord, deleteDomainRecord, getDomainRecords, getDomains } from "@linode/api-v4";
import { z } from "zod";
import type { Cloud, DomainRecord } from "../core/cluster/cloud.ts";
import { OpsError } from "../core/util/errors.ts";
import type { LinodeClient } from "./client.ts";

const zoneSchema = z.object({
  id: z.number(),
  domain: z.string(),
  type: z.string(),
  status: z.string().nullish(),
  ttl_sec: z.number().nullish(),
});
const recordSchema = z.object({
  id: z.number(),
  type: z.string(),
  name: z.string(),
  target: z.string(),
  ttl_sec: z.number().nullish(),
});
type Zone = z.infer<typeof zoneSchema>;

/** Seconds for which resolvers remember a record that Nonet adds: the least that Linode has. */
const shortTtlSeconds = 300;
/** The TTL of a zone that sets none: 24 hours, by Linode's guide to its DNS Manager. */
const defaultTtlSeconds = 86_400;

/** The zone that a name is in: the one with the longest name. Linode does not serve a disabled one. */
async function findZone(client: LinodeClient, name: string): Promise<Zone | undefined> {
  const zones = await client.all("list the domains", zoneSchema, getDomains);
  return zones
    .filter(({ status }) => status !== "disabled")
    .filter(({ domain, type }) => type === "master" && `.${name.toLowerCase()}`.endsWith(`.${domain.toLowerCase()}`))
    .toSorted((a, b) => b.domain.length - a.domain.length)[0];
}

/** `shop` for `shop.example.org` in the zone `example.org`, and nothing for the zone itself. */
const nameIn = ({ domain }: Zone, name: string): string =>
  name.toLowerCase().slice(0, -domain.length).replace(/\.$/, "");

async function listRecords(client: LinodeClient, zone: Zone, name: string) {
  const records = await client.all(`list the records of ${zone.domain}`, recordSchema, (params) =>
    getDomainRecords(zone.id, params),
  );
  return records.filter((record) => record.name.toLowerCase() === nameIn(zone, name)).toSorted((a, b) => a.id - b.id);
}

async function findRecord(client: LinodeClient, name: string, { type, value }: DomainRecord) {
  const zone = await findZone(client, name);
  if (zone === undefined) throw new OpsError({ code: "cloud_no_zone", message: `Linode has no zone for ${name}.` });
  const records = await listRecords(client, zone, name);
  return { zone, known: records.find((record) => record.type === type && record.target === value) };
}

/** See `Cloud.domainRecords`. */
export async function readDomainRecords(client: LinodeClient, name: string): Promise<Required<DomainRecord>[] | null> {
  const zone = await findZone(client, name);
  if (zone === undefined) return null;
  return (await listRecords(client, zone, name)).map(({ type, target: value, ttl_sec: own }) => {
    // Linode shows a TTL that is not set as 0.
    const ttlSeconds = [own, zone.ttl_sec].find((seconds) => (seconds ?? 0) > 0) ?? defaultTtlSeconds;
    return { type, value, ttlSeconds };
  });
}

/** See `Cloud.addDomainRecord`. */
export async function addRecord(client: LinodeClient, name: string, record: Parameters<Cloud["addDomainRecord"]>[1]) {
  const { zone, known } = await findRecord(client, name, record);
  if (known !== undefined) return;
  const sent = {
    type: record.type,
    name: nameIn(zone, name),
    target: record.value,
    ttl_sec: record.ttlSeconds ?? shortTtlSeconds,
  };
  const isAdded = async () => (await findRecord(client, name, record)).known !== undefined;
  await client.send(`add a record for ${name}`, () => createDomainRecord(zone.id, sent), isAdded);
}

/** See `Cloud.removeDomainRecord`. */
export async function removeRecord(client: LinodeClient, name: string, record: DomainRecord): Promise<void> {
  const { zone, known } = await findRecord(client, name, record);
  if (known === undefined) return;
  const isGone = async () => (await findRecord(client, name, record)).known === undefined;
  await client.send(`delete a record of ${name}`, () => deleteDomainRecord(zone.id, known.id), isGone);
}
