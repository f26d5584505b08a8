import { expect, test } from "vitest";
import { waitForNewMachine, waitForSsh } from "#playbooks/steps/machines/wait-for-ssh.ts";
import { OpsError } from "#core/util/errors.ts";
import { minuteMs } from "#core/util/time-units.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import type { Services } from "#core/run/services.ts";
import { aCluster, theNode } from "#test/harness/fixtures/cluster.ts";

const cluster = aCluster();

/** Waits for a machine that answers after `bootMs`. Its clock moves on while somebody sleeps. */
async function wait(bootMs: number, printedAt?: (now: number) => string[], waitFor = waitForSsh) {
  let now = 0;
  const reports: string[] = [];
  const power: string[] = [];
  const unreachable = new OpsError({ code: "unreachable", message: "Nothing answers on port 22." });
  const services = {
    clock: { now: () => now, monotonic: () => now, sleep: async (ms: number) => void (now += ms) },
    connect: () => ({ read: () => (now < bootMs ? Promise.reject(unreachable) : Promise.resolve([true])) }),
    cloud: {
      ...(printedAt === undefined ? {} : { readConsole: async () => printedAt(now).join("\n") }),
      shutdown: async (id: number) => void power.push(`off ${id}`),
      boot: async (id: number) => void power.push(`on ${id}`),
    },
  } as unknown as Services;
  const { signal } = new AbortController();
  const context: PlanContext = {
    services,
    signal,
    shutdownSignal: signal,
    report: (sentence) => void reports.push(sentence),
  };
  const failure = await waitFor(context, cluster, theNode(cluster, "nfs1")).catch((error: unknown) => error);
  return { failure, reports, power, minutes: Math.round(now / minuteMs) };
}

const units = ["Mounted /boot", "Found device eth0", "Started cron", "Reached target Network", "Started ssh"];

test("a machine that still boots is waited for, however long it takes", async () => {
  const { failure, reports, minutes } = await wait(22 * minuteMs, (now) => units.slice(0, now / (4 * minuteMs)));
  expect(failure).toBeUndefined();
  expect(minutes).toBe(22);
  expect(reports).toContain("waiting for SSH: Nothing answers on port 22. Last console line: Found device eth0");
});

test("a boot that stands still is given up after five minutes, with what the machine printed last", async () => {
  const { failure, minutes } = await wait(Infinity, (now) => units.slice(0, Math.min(2, now / (4 * minuteMs))));
  expect(minutes).toBe(8 + 5);
  expect(failure).toMatchObject({
    code: "unreachable",
    message:
      "It does not answer over SSH, and its boot has made no progress for 5 minutes (Nothing answers on port 22.).",
    output: "Mounted /boot\nFound device eth0",
  });
});

test("a machine that starts over and over makes no progress", async () => {
  const { minutes } = await wait(Infinity, (now) =>
    Array.from({ length: Math.ceil((now + 1) / minuteMs) }, (_, boot) => `[${boot}.51] Kernel panic - not syncing`),
  );
  expect(minutes).toBe(5);
});

test("where the provider shows no console, five minutes of silence are the end", async () => {
  const { failure, minutes } = await wait(Infinity);
  expect(minutes).toBe(5);
  expect(failure).toMatchObject({ code: "unreachable" });
  expect(failure).toHaveProperty("output", undefined);
});

test("a new machine whose first boot stands still is restarted once", async () => {
  const { linodeId } = theNode(cluster, "nfs1");
  const restart = [`off ${linodeId}`, `on ${linodeId}`];
  const well = await wait(6 * minuteMs, undefined, waitForNewMachine);
  expect(well).toMatchObject({ failure: undefined, minutes: 6, power: restart });
  expect(well.reports).toContain("restarting the machine, because its first boot has stalled");
  const broken = await wait(Infinity, undefined, waitForNewMachine);
  expect(broken).toMatchObject({ failure: { code: "unreachable" }, minutes: 10, power: restart });
  expect((await wait(Infinity)).power).toEqual([]);
});
