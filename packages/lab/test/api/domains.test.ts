import { afterEach, beforeEach, expect, test } from "vitest";
import { at, idOf, startBench, type Bench } from "./harness.ts";

let bench: Bench;
let zone: string;
beforeEach(async () => {
  bench = await startBench();
  const body = { domain: "example.org", type: "master", soa_email: "ops@example.org", ttl_sec: 900 };
  zone = `/v4/domains/${idOf(await bench.raw("POST", "/v4/domains", body))}`;
});
afterEach(() => bench.close());

const www = { type: "A", name: "www", target: "192.0.2.1" };
const addRecord = async (body: object) => `${zone}/records/${idOf(await bench.raw("POST", `${zone}/records`, body))}`;

test("a zone has a time to live, and a record without its own shows 0", async () => {
  expect(at((await bench.raw("GET", zone)).body, "ttl_sec")).toBe(3600);
  expect(at((await bench.raw("GET", await addRecord(www))).body, "ttl_sec")).toBe(0);
});

test("times to live are rounded up to those that Linode allows", async () => {
  const record = await addRecord({ ...www, ttl_sec: 300 });
  for (const path of [zone, record]) {
    const shown = [];
    for (const seconds of [1, 60, 300, 301, 9_999_999, 0])
      shown.push(at((await bench.raw("PUT", path, { ttl_sec: seconds })).body, "ttl_sec"));
    expect(shown).toEqual([30, 120, 300, 3600, 2_419_200, 0]);
  }
});

test("an update of a record keeps what it leaves out", async () => {
  const record = await addRecord({ ...www, ttl_sec: 3600 });
  await bench.raw("PUT", record, { target: "192.0.2.2" });
  expect((await bench.raw("GET", record)).body).toMatchObject({ ...www, target: "192.0.2.2", ttl_sec: 3600 });
  expect(at((await bench.raw("PUT", record, { name: "shop.example.org" })).body, "name")).toBe("shop");
  expect(at((await bench.raw("PUT", record, { name: "example.org" })).body, "name")).toBe("");
});

test("a wrong update is refused, and changes nothing", async () => {
  const record = await addRecord(www);
  const alias = await addRecord({ type: "CNAME", name: "blog", target: "example.net" });
  expect((await bench.raw("PUT", alias, { target: "example.com" })).status).toBe(200);
  for (const body of [{ target: "2001:db8::1" }, { name: "blog" }, { type: "AAAA" }, { ttl_sec: -1 }]) {
    const refused = await bench.raw("PUT", record, body);
    expect([refused.status, at(refused.body, "errors.0.field")]).toEqual([400, Object.keys(body)[0]]);
  }
  expect((await bench.raw("GET", record)).body).toMatchObject(www);
  expect((await bench.raw("PUT", `${zone}/records/1`, {})).status).toBe(404);
});
