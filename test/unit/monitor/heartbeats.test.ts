import { expect, it } from "vitest";
import type { Services } from "#core/run/services.ts";
import { HeartbeatMonitor } from "#monitor/heartbeats.ts";
import { aCluster } from "#test/harness/fixtures/cluster.ts";

const cluster = aCluster();
const settled = () => new Promise((resolve) => setImmediate(resolve));

/** Nodes that answer until they are told to hang, and a clock that stands still until it is set. */
function pinged() {
  const [asked, stopped, hanging] = [[] as string[], [] as string[], new Map<string, () => void>()];
  const hangs = new Set<string>();
  let time = 0;
  const clock = { now: () => time, monotonic: () => time };
  const fleet = (_cluster: string, { name }: { readonly name: string }) => ({
    ping: () => {
      asked.push(name);
      if (!hangs.has(name)) return Promise.resolve();
      return new Promise<void>((_, reject) => hanging.set(name, () => reject(new Error("no answer in time"))));
    },
  });
  const services = { clock, connect: fleet } as unknown as Services;
  const heartbeats = new HeartbeatMonitor(services, new AbortController().signal, (name) => stopped.push(name));
  const pingAt = async (now: number) => {
    time = now;
    asked.length = 0;
    heartbeats.ping();
    await settled();
    return asked.length;
  };
  return { heartbeats, pingAt, asked, stopped, hangs, hanging };
}

it("feels every two seconds who answered the last look, and nobody twice at once", async () => {
  const { heartbeats, pingAt, asked, hangs } = pinged();
  heartbeats.follow(cluster, ["web1"]);
  expect(await pingAt(1999)).toBe(0);
  hangs.add("db1");
  expect(await pingAt(2000)).toBe(8);
  expect(asked).not.toContain("web1");
  expect(await pingAt(2001)).toBe(0);
  expect(await pingAt(4000)).toBe(7);
  expect(asked).not.toContain("db1");
  heartbeats.forget("demo");
  expect(await pingAt(9000)).toBe(0);
});

it("says once that a node has stopped, and nothing of one that was asked anew meanwhile", async () => {
  const { heartbeats, pingAt, stopped, hangs, hanging } = pinged();
  heartbeats.follow(cluster, []);
  hangs.add("lb1").add("lb2");
  await pingAt(2000);
  hanging.get("lb1")?.();
  await settled();
  expect([stopped, heartbeats.stopped("demo")]).toEqual([["demo"], ["lb1"]]);
  await pingAt(9000);
  expect(stopped).toEqual(["demo"]);
  heartbeats.follow(cluster, ["lb1"]);
  hanging.get("lb2")?.();
  await settled();
  expect([stopped, heartbeats.stopped("demo")]).toEqual([["demo"], []]);
});
