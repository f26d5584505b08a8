import { z } from "zod";
import { pathId, readBody } from "../body.ts";
import type { ApiContext, Routes } from "../context.ts";
import { badRequest, notFound } from "../errors.ts";
import { paginate } from "../paging.ts";
import type { NameRecord, ZoneRecord } from "../state.ts";
import { now } from "../store.ts";

/**
 * Linode rounds other times up to one of these. Its specification lists 30 and 120 for zones only; its Terraform provider has
 * them for records too. 0 is shown as it is: in a record it stands for the zone's time, and in a zone for 86400.
 */
const times = [
  0, 30, 120, 300, 3600, 7200, 14_400, 28_800, 57_600, 86_400, 172_800, 345_600, 604_800, 1_209_600, 2_419_200,
];
const ttlField = z
  .int()
  .min(0)
  .transform((seconds) => times.find((time) => time >= seconds) ?? Math.max(...times));

const statusField = z.enum(["active", "disabled"]);
const zoneBody = z.strictObject({
  domain: z.hostname("Invalid domain name"),
  type: z.enum(["master", "slave"]),
  status: statusField.default("active"),
  soa_email: z.email().optional(),
  ttl_sec: ttlField.default(0),
});
const zoneUpdate = z.strictObject({ status: statusField, soa_email: z.email(), ttl_sec: ttlField }).partial();

const nameField = z
  .string()
  .max(100)
  .regex(/^(?:(?:\*|[\w-]{1,63})(?:\.[\w-]{1,63})*)?$/, "Invalid hostname");
const recordBody = z.strictObject({
  type: z.enum(["A", "AAAA", "CAA", "CNAME", "MX", "NS", "PTR", "SRV", "TXT"]),
  name: nameField.default(""),
  target: z.string().min(1),
  ttl_sec: ttlField.default(0),
});
/** The type of a record cannot change, and what is left out stays. */
const recordUpdate = z.strictObject({ name: nameField, target: z.string().min(1), ttl_sec: ttlField }).partial();

function zoneView({ id, domain, type, status, soaEmail, ttl, created, updated = created }: ZoneRecord) {
  return {
    id,
    domain,
    type,
    status,
    soa_email: soaEmail,
    description: "",
    group: "",
    tags: [],
    master_ips: [],
    axfr_ips: [],
    ttl_sec: ttl,
    refresh_sec: 0,
    retry_sec: 0,
    expire_sec: 0,
    created,
    updated,
  };
}

function recordView({ id, type, name, target, ttl, created, updated = created }: NameRecord) {
  return {
    id,
    type,
    name,
    target,
    ttl_sec: ttl,
    priority: 0,
    weight: 0,
    port: 0,
    service: null,
    protocol: null,
    tag: null,
    created,
    updated,
  };
}

function zoneOf({ store }: ApiContext, id: number): ZoneRecord {
  const zone = store.state.domains.find((one) => one.id === id);
  if (zone === undefined) throw notFound();
  return zone;
}

function findRecord({ records }: ZoneRecord, id: number): NameRecord {
  const record = records.find((one) => one.id === id);
  if (record === undefined) throw notFound();
  return record;
}

/** A whole name is taken for the part before the zone. */
function shortenName({ domain }: ZoneRecord, name: string): string {
  return `.${name}`.endsWith(`.${domain}`) ? name.slice(0, -domain.length - 1) : name;
}

function checkRecord(
  others: readonly NameRecord[],
  { type, name, target }: Pick<NameRecord, "type" | "name" | "target">,
): void {
  if (type === "A" && !z.ipv4().safeParse(target).success) throw badRequest("Invalid IPv4 address", "target");
  if (type === "AAAA" && !z.ipv6().safeParse(target).success) throw badRequest("Invalid IPv6 address", "target");
  const same = others.filter((record) => record.name.toLowerCase() === name.toLowerCase());
  // A name with a CNAME has nothing else (RFC 1034, 3.6.2).
  if (type === "CNAME" ? same.length > 0 : same.some((record) => record.type === "CNAME"))
    throw badRequest("Hostname conflicts with an existing record", "name");
}

/** Zones and their records. */
export const domainRoutes: Routes = (app, context) => {
  const { state } = context.store;
  app.get("/domains", (c) =>
    c.json(paginate(state.domains.map(zoneView), c.req.query(), c.req.header("X-Filter"), ["domain", "group", "tags"])),
  );
  app.post("/domains", async (c) => {
    const { domain, type, status, soa_email: soaEmail, ttl_sec: ttl } = await readBody(c, zoneBody);
    if (type === "master" && soaEmail === undefined)
      throw badRequest("SOA_Email required for master domains", "soa_email");
    if (state.domains.some((one) => one.domain === domain)) throw badRequest("DNS zone already exists.", "domain");
    const zone = {
      id: context.store.nextId("domain"),
      domain,
      type,
      status,
      soaEmail: soaEmail ?? "",
      ttl,
      created: now(),
      records: [],
    };
    state.domains.push(zone);
    return c.json(zoneView(zone));
  });
  app.get("/domains/:id", (c) => c.json(zoneView(zoneOf(context, pathId(c, "id")))));
  app.put("/domains/:id", async (c) => {
    const zone = zoneOf(context, pathId(c, "id"));
    const sent = await readBody(c, zoneUpdate);
    const { status = zone.status, soa_email: soaEmail = zone.soaEmail, ttl_sec: ttl = zone.ttl } = sent;
    return c.json(zoneView(Object.assign(zone, { status, soaEmail, ttl, updated: now() })));
  });
  app.get("/domains/:id/records", (c) => {
    const { records } = zoneOf(context, pathId(c, "id"));
    return c.json(
      paginate(records.map(recordView), c.req.query(), c.req.header("X-Filter"), ["name", "type", "target"]),
    );
  });
  app.post("/domains/:id/records", async (c) => {
    const zone = zoneOf(context, pathId(c, "id"));
    const sent = await readBody(c, recordBody);
    const name = shortenName(zone, sent.name);
    checkRecord(zone.records, { ...sent, name });
    const record = {
      id: context.store.nextId("record"),
      type: sent.type,
      name,
      target: sent.target,
      ttl: sent.ttl_sec,
      created: now(),
    };
    zone.records.push(record);
    return c.json(recordView(record));
  });
  app.get("/domains/:id/records/:record", (c) =>
    c.json(recordView(findRecord(zoneOf(context, pathId(c, "id")), pathId(c, "record")))),
  );
  app.put("/domains/:id/records/:record", async (c) => {
    const zone = zoneOf(context, pathId(c, "id"));
    const record = findRecord(zone, pathId(c, "record"));
    const sent = await readBody(c, recordUpdate);
    const { name = record.name, target = record.target, ttl_sec: ttl = record.ttl } = sent;
    const changed = { ...record, name: shortenName(zone, name), target, ttl, updated: now() };
    checkRecord(
      zone.records.filter((other) => other !== record),
      changed,
    );
    return c.json(recordView(Object.assign(record, changed)));
  });
  app.delete("/domains/:id/records/:record", (c) => {
    const zone = zoneOf(context, pathId(c, "id"));
    const record = findRecord(zone, pathId(c, "record"));
    zone.records = zone.records.filter((other) => other !== record);
    return c.json({});
  });
};
