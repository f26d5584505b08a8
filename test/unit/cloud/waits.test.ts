import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { startBench, token, type Bench } from "#packages/lab/test/api/harness.ts";
import { LinodeClient, requestRaw } from "#cloud/client.ts";
import { waitUntilIdle } from "#cloud/jobs.ts";
import { Secret } from "#core/util/secret.ts";
import { cloudOn, failure, testContext, type TestContext } from "./cloud.ts";

let bench: Bench;
let context: TestContext;
let client: LinodeClient;
beforeEach(async () => {
  bench = await startBench();
  context = testContext();
  client = new LinodeClient({ token: new Secret(token), baseUrl: bench.url, pollMs: 1, jobMs: 180_000 }, context);
  vi.useFakeTimers({ toFake: ["Date", "performance"] });
});
afterEach(async () => {
  vi.useRealTimers();
  await bench.close();
});

const pass = (seconds: number) => vi.advanceTimersByTime(seconds * 1000);
const reply = (body: object, status = 200) => ({ status, body: JSON.stringify(body) });
const replyList = (...data: object[]) => reply({ data, page: 1, pages: 1, results: data.length });
const busy = reply({ errors: [{ reason: "Linode busy." }] }, 400);
const job = { id: 5, action: "disk_resize", status: "started", percent_complete: 40 };
const linode = {
  ...{ id: 7, label: "web1", region: "us-ord", type: null, status: "migrating" },
  ...{ tags: [], ipv4: [], ipv6: null, specs: { disk: 1 } },
};
const boot = () => client.send("boot web1", () => requestRaw("POST", "/linode/instances/7/boot"));

test("a wait is silent for a minute, then says each change, and its end", async () => {
  const statuses = ["a", "b", "c", "c", "d"];
  await client.pollUntil("web1 to boot", (note) => {
    pass(20);
    const status = statuses.shift();
    note(`the status ${status}`);
    return Promise.resolve(status === undefined);
  });
  expect(context.said).toEqual([
    "waiting for web1 to boot (1 minute so far); Linode reports the status c",
    "waiting for web1 to boot (1 minute so far); Linode reports the status d",
    "finished waiting for web1 to boot",
  ]);
});

test.each([
  [[], "the status migrating for web1"],
  [[job], "the job disk_resize as started at 40 %"],
])("a Linode that hangs with the jobs %j is reported with %s", async (jobs, status) => {
  bench.trouble = (_method, path) => {
    pass(30);
    if (path.includes("/events/")) return reply(job);
    return path.includes("/events") ? replyList(...jobs) : reply(linode);
  };
  const error = await failure(waitUntilIdle(client, 7));
  expect(context.said.at(-1)).toContain(`(2 minutes so far); Linode reports ${status}`);
  expect(error).toMatchObject({ code: "cloud_stuck", message: expect.stringContaining(`Linode reports ${status}.`) });
});

test("a change of plan may take hours", async () => {
  const resize = { ...job, action: "linode_resize" };
  const end = Date.now() + 3 * 3_600_000;
  bench.trouble = (_method, path) => {
    const isOver = Date.now() >= end;
    if (path.includes("/events/")) {
      pass(1800);
      return reply(isOver ? { ...resize, status: "finished" } : resize);
    }
    return path.includes("/events") ? replyList(resize) : reply(isOver ? { ...linode, status: "offline" } : linode);
  };
  expect(await waitUntilIdle(client, 7)).toMatchObject({ status: "offline" });
});

test("a busy Linode is reported with the job that is in the way", async () => {
  bench.trouble = (method) => {
    if (method === "GET") return replyList(job);
    pass(60);
    return busy;
  };
  const status = "Linode reports “Linode busy” and the job disk_resize as started at 40 %";
  const message = `Timed out after 3 minutes waiting to boot web1: ${status}.`;
  expect(await failure(boot())).toMatchObject({ code: "cloud_busy", message });
  expect(context.said[0]).toBe(`waiting to boot web1 (1 minute so far); ${status}`);
});

test("waiting for a busy Linode uses up no attempts, and a late retry says what it is for", async () => {
  const answers = [...Array.from({ length: 6 }, () => busy), reply({}, 502)];
  bench.trouble = () => {
    pass(9);
    return answers.shift() ?? reply({});
  };
  await boot();
  expect(context.said).toEqual(["the Linode API is not responding, waiting 1 s to boot web1 (HTTP 502)"]);
});

test.each([
  [replyList(linode, { ...linode, id: "seven" }), "(field data[1].id: expected number, received string)"],
  [{ status: 200, body: "<html>" }, "(body: expected object, received string)"],
  [reply({ errors: [{ field: "page_size", reason: "Too large" }] }, 400), "(page_size: Too large)"],
  [reply({}, 500), "(HTTP 500)"],
])("an unexpected answer is named with request and field: %#", async (answer, words) => {
  bench.trouble = () => answer;
  const { message } = await failure(cloudOn(bench).listNodes("nonet:demo", context));
  expect(message).toMatch(/GET \/v4(beta)?\/linode\/instances/);
  expect(message).toContain(words);
});
