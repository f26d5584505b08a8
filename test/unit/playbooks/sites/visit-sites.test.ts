import { expect, test } from "vitest";
import type { BatchQuery } from "#core/cluster/batch-facts.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { requestAllPages } from "#playbooks/sites/steps/visit-sites.ts";
import { aCluster } from "#test/harness/fixtures/cluster.ts";

const sites = Array.from({ length: 1000 }, (_, at) => ({ domains: [`site${at}.example.org`], check: "/" }));

/** Each round trip takes a second. @param statusAt what all sites answer after so many milliseconds */
async function visit(statusAt: (now: number) => number) {
  let now = 0;
  const trips: number[] = [];
  const read = async ([batch]: readonly { query: readonly BatchQuery[] }[]) => {
    const pages = batch?.query ?? [];
    trips.push(pages.length);
    now += 1000;
    return [pages.map(() => ({ known: true, value: { status: statusAt(now), complaint: null } }))];
  };
  const clock = {
    now: () => now,
    monotonic: () => now,
    sleep: async (milliseconds: number) => void (now += milliseconds),
  };
  const services = { clock, connect: () => ({ read }) };
  const context = { services, signal: new AbortController().signal, report: () => undefined };
  const answers = await requestAllPages(context as unknown as PlanContext, aCluster(), sites);
  return { statuses: sites.map((site) => answers.get(site)?.status), trips };
}

test("all sites are visited, ten at a time, and those that were starting again", async () => {
  const { statuses, trips } = await visit((now) => (now <= 3000 ? 502 : 200));
  expect(new Set(statuses)).toEqual(new Set([200]));
  expect(trips).toEqual(Array.from({ length: 103 }, () => 10));
});

test("sites that keep failing share one period of retries", async () => {
  const { statuses, trips } = await visit(() => 502);
  expect(new Set(statuses)).toEqual(new Set([502]));
  expect(trips.length).toBeLessThanOrEqual(100 + 90);
});
