import { z } from "zod";
import { pathId, readBody } from "../body.ts";
import type { ApiContext, Routes } from "../context.ts";
import { badRequest, notFound } from "../errors.ts";
import { paginate } from "../paging.ts";
import type { NameRecord, ZoneRecord } from "../state.ts";
import { now } from "../store.ts";

/** Linode rounds other times up to one of these. */
const times = [300, 3600, 7200, 14_400, 28_800, 57_600, 86_400, 172_800, 345_600, 604_800, 1_209_600, 2_419_200];

const zoneBody = z.strictObject({
  domain: z.hostname("Invalid domain name"),
  type: z.enum(["master", "slave"]),
  status: z.enum(["active", "disabled"]).default("active"),
  soa_email: z.email().optional(),
});
const recordBody = z.strictObject({
  type: z.enum(["A", "AAAA", "CAA", "CNAME", "MX", "NS", "PTR", "SRV", "TXT"]),
  name: z
    .string()
    .max(100)
    .regex(/^(?:(?:\*|[\w-]{1,63})(?:\.[\w-]{1,63})*)?$/, "Invalid hostname")
    .default(""),
  target: z.string().min(1),
  ttl_sec: z.int().min(0).default(0),
});

function zoneView({ id, domain, type, status, soaEmail, created }: ZoneRecord) {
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
    ttl_sec: 0,
    refresh_sec: 0,
    retry_sec: 0,
    expire_sec: 0,
    created,
    updated: created,
  };
}

function recordView({ id, type, name, target, ttl, created }: NameRecord) {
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
    updated: created,
  };
}

function zoneOf({ store }: ApiContext, id: number): ZoneRecord {
  const zone = store.state.domains.find((one) => one.id === id);
  if (zone === undefined) throw notFound();
  return zone;
}

function checkRecord({ records }: ZoneRecord, { type, name, target }: z.infer<typeof recordBody>): void {
  if (type === "A" && !z.ipv4().safeParse(target).success) throw badRequest("Invalid IPv4 address", "target");
  if (type === "AAAA" && !z.ipv6().safeParse(target).success) throw badRequest("Invalid IPv6 address", "target");
  const same = records.filter((record) => record.name.toLowerCase() === name.toLowerCase());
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
    const { domain, type, status, soa_email: soaEmail } = await readBody(c, zoneBody);
    if (type === "master" && soaEmail === undefined)
      throw badRequest("SOA_Email required for master domains", "soa_email");
    if (state.domains.some((one) => one.domain === domain)) throw badRequest("DNS zone already exists.", "domain");
    const zone = {
      id: context.store.nextId("domain"),
      domain,
      type,
      status,
      soaEmail: soaEmail ?? "",
      created: now(),
      records: [],
    };
    state.domains.push(zone);
    return c.json(zoneView(zone));
  });
  app.get("/domains/:id", (c) => c.json(zoneView(zoneOf(context, pathId(c, "id")))));
  app.get("/domains/:id/records", (c) => {
    const { records } = zoneOf(context, pathId(c, "id"));
    return c.json(
      paginate(records.map(recordView), c.req.query(), c.req.header("X-Filter"), ["name", "type", "target"]),
    );
  });
  app.post("/domains/:id/records", async (c) => {
    const zone = zoneOf(context, pathId(c, "id"));
    const sent = await readBody(c, recordBody);
    // A whole name is taken for the part before the zone.
    const name = sent.name.endsWith(zone.domain)
      ? sent.name.slice(0, -zone.domain.length).replace(/\.$/, "")
      : sent.name;
    checkRecord(zone, { ...sent, name });
    const ttl = sent.ttl_sec === 0 ? 0 : (times.find((time) => time >= sent.ttl_sec) ?? times.at(-1) ?? 0);
    const record = {
      id: context.store.nextId("record"),
      type: sent.type,
      name,
      target: sent.target,
      ttl,
      created: now(),
    };
    zone.records.push(record);
    return c.json(recordView(record));
  });
  app.delete("/domains/:id/records/:record", (c) => {
    const zone = zoneOf(context, pathId(c, "id"));
    const at = zone.records.findIndex(({ id }) => id === pathId(c, "record"));
    if (at < 0) throw notFound();
    zone.records.splice(at, 1);
    return c.json({});
  });
};
