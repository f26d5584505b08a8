// @module-tag ci
import { mkdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { faultApi } from "#packages/lab/src/faults.ts";
import { openBot, type Bot, type NodeAccess } from "#bot/bot.ts";
import { submit } from "#chat/console/client.ts";
import { liveConfig } from "#config/reload.ts";
import { machineOwner, socketPath } from "#config/state-dir.ts";
import type { PlainCard } from "#core/cards/card.ts";
import { Blueprint } from "#core/cluster/cluster.ts";
import { benchConfig, openBench, type Bench } from "#test/harness/bot/linode-process.ts";
import { quickAccess } from "#test/harness/bot/quick-environment.ts";

/** Only creates the machines, as a command does that cannot wait for a ticket. */
const extension = `import { ClusterName, playbook, z } from "nonet";
import { createMachines } from "${join(import.meta.dirname, "../../../playbooks/steps/machines/create.ts")}";
export const hurry = playbook({
  name: "hurry", summary: "Create machines", access: "operator", risk: "reversible", input: z.object({ cluster: ClusterName }),
  plan: async () => ({ summary: "Creates machines." }),
  async run(run, { cluster }) {
    await createMachines(run, await run.services.clusters.blueprint(cluster), { floatingAddress: "optional" });
    return { ok: true, verdict: "Created." };
  },
});`;

/** Simulated domains would resolve to each new address at once, and leave people no record to change. */
const accessWithoutDns: NodeAccess = async (...given) => {
  const access = await quickAccess(...given);
  const connect: typeof access.connect = (cluster, node) => {
    const target = access.connect(cluster, node);
    const read: typeof target.read = async (facts, options) => {
      const answers: readonly unknown[] = await target.read(facts, options);
      return facts.map(({ name }, at) => (name === "domain addresses" ? [] : answers[at])) as never;
    };
    return { ...target, read };
  };
  return { ...access, connect };
};

let bench: Bench;
let bot: Bot;
let zone: string;
beforeAll(async () => {
  bench = await openBench();
  const extensions = join(dirname(bench.stateDir), "extensions");
  await mkdir(join(extensions, "playbooks"), { recursive: true });
  await writeFile(join(extensions, "playbooks", "hurry.ts"), extension);
  const site = { domains: ["example.org", "example.com"] };
  const clusters = [Blueprint.parse({ name: "demo", operators: ["198.18.254.2/32"], site, declined: ["backups"] })];
  const config = { ...(await benchConfig(bench)), clusters, extensions };
  bot = await openBot(await liveConfig(() => Promise.resolve(config)), accessWithoutDns);
  await faultApi(bench.apiDir, { addressTicket: true });
  const created = await call("POST", "domains", { domain: "example.org", type: "master", soa_email: "a@example.org" });
  zone = `domains/${(created as { id: number }).id}/records`;
});
afterAll(async () => {
  await bot.close();
  await bench.close();
});

async function call(method: string, path: string, body?: object): Promise<unknown> {
  const headers = { Authorization: `Bearer ${bench.token}`, "Content-Type": "application/json" };
  const answer = await fetch(`${bench.apiUrl}/v4/${path}`, {
    method,
    headers,
    ...(body && { body: JSON.stringify(body) }),
  });
  expect(answer.status).toBe(200);
  return answer.json();
}

async function findLb1() {
  const { data } = (await call("GET", "linode/instances")) as { data: { id: number; label: string; ipv4: string[] }[] };
  const lb1 = data.find(({ label }) => label === "demo-lb1");
  if (lb1 === undefined) throw new Error("lb1 does not exist");
  return lb1;
}

const readRecords = async () => ((await call("GET", zone)) as { data: object[] }).data;

/** Types a command and approves its plan. */
async function type(text: string) {
  const asked: PlainCard[] = [];
  const { result, card } = await submit(socketPath(bench.stateDir), text, machineOwner, {
    card: () => undefined,
    ask: (question) => {
      asked.push(question);
      return Promise.resolve(question.question?.approveWith ?? null);
    },
  });
  return { result, card: JSON.stringify(card), asked: JSON.stringify(asked) };
}

async function succeed(text: string) {
  const outcome = await type(text);
  expect(outcome.result.ok, JSON.stringify(outcome.result)).toBe(true);
  return outcome;
}

it("serves at lb1's own address while Linode wants a ticket, and says what is missing", async () => {
  await succeed("/hurry demo");
  const { ipv4 } = await findLb1();
  expect(ipv4).toHaveLength(1);
  await call("POST", zone, { type: "A", target: ipv4[0], ttl_sec: 3600 });
  const built = await succeed("/cluster build demo");
  expect(built.asked).toContain("Asks Linode for the missing floating address");
  expect(built.card).toContain(`Public address: ${ipv4[0]}.`);
  expect(built.card).toContain("Please allow one additional public IPv4 address for demo-lb1");
  expect(await readRecords()).toMatchObject([{ target: ipv4[0] }]);
  const status = await succeed("/cluster status demo");
  expect(status.result.text).toMatch(/note: there is no floating address.*\/cluster build demo/);
  await succeed("/inspect all demo");
}, 120_000);

it.each([
  "/failover lb demo",
  "/node drain demo lb1 for=1h work",
  "/cluster drill demo",
  "/node confirm-dead demo lb1",
])("refuses %s", async (command) => {
  const { result, asked } = await type(command);
  expect(asked).toBe("[]");
  expect(JSON.stringify(result)).toContain("no_floating_address");
});

it("says that a restart of lb1 takes all sites down, and one of lb2 none", async () => {
  for (const command of ["reboot", "replace"])
    expect((await succeed(`/node ${command} demo lb1`)).asked).toContain("All sites are down until lb1 is back");
  expect((await succeed("/node reboot demo lb2")).asked).toContain("No outage expected");
}, 120_000);

it("brings lb1 back when it is off", async () => {
  await call("POST", `linode/instances/${(await findLb1()).id}/shutdown`, {});
  await succeed("/node rejoin demo lb1");
  await succeed("/cluster status demo");
}, 120_000);

it("follows a new lb1 to its own address", async () => {
  await call("DELETE", `linode/instances/${(await findLb1()).id}`);
  const built = await succeed("/cluster build demo");
  const { ipv4 } = await findLb1();
  expect(built.card).toContain(`Public address: ${ipv4[0]}.`);
  expect(await readRecords()).toMatchObject([{ target: ipv4[0], ttl_sec: 3600 }]);
}, 120_000);

it("adds the granted address without a failover, and switches DNS", async () => {
  const [own] = (await findLb1()).ipv4;
  await faultApi(bench.apiDir, {});
  const { result: plan } = await succeed("/cluster plan demo");
  expect(plan.verdict).toContain(`example.org (A ${own}, TTL 1 h)`);
  const built = await succeed("/cluster build demo");
  const floating = (await findLb1()).ipv4.find((address) => address !== own);
  expect(built.asked).toContain("No outage expected");
  expect(built.card).not.toContain("out of service");
  expect(built.card).toContain(`Public address: ${floating}.`);
  expect(built.card).toContain(`These names must point to ${floating}`);
  expect(built.card).toContain("example.com (TTL unknown)");
  expect(await readRecords()).toMatchObject([{ target: floating, ttl_sec: 3600 }]);
  expect((await succeed("/cluster plan demo")).result.table?.rows).toEqual([]);
  expect((await succeed("/cluster status demo")).result.text).not.toContain("no floating address");
  await succeed("/failover lb demo");
}, 120_000);
