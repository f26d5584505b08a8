import { afterEach, beforeEach, expect, it } from "vitest";
import { defaultFirewall } from "#packages/lab/src/api/routes/firewalls.ts";
import { at, publicKey, startBench } from "#packages/lab/test/api/harness.ts";
import type { Bench } from "#packages/lab/test/api/harness.ts";
import { createMachine } from "#playbooks/steps/machines/create.ts";
import { clusterTag, nodePlan, type Inventory, type OperatingSystem } from "#core/cluster/cluster.ts";
import type { Run } from "#core/run/playbook.ts";
import { Secret } from "#core/util/secret.ts";
import { plainText } from "#core/util/text.ts";
import { aCluster } from "#test/harness/fixtures/cluster.ts";
import { cloudOn } from "../cloud/cloud.ts";

const { blueprint } = aCluster();
const web1 = nodePlan(blueprint, "web", 1);
const key = { publicKey, privateKey: new Secret("private key") };

let bench: Bench;
let inventory: Inventory | undefined;
beforeEach(async () => {
  bench = await startBench();
  inventory = undefined;
});
afterEach(() => bench.close());

/** Creates web1, or adopts the machine that is there. Returns the sentence of the step. */
async function create({ answers = true, os }: { answers?: boolean; os?: OperatingSystem } = {}): Promise<string> {
  const { signal } = new AbortController();
  let said = "";
  const run: unknown = {
    services: {
      cloud: cloudOn(bench),
      snapshots: { last: () => Promise.resolve(undefined) },
      clusters: {
        blueprint: () => Promise.resolve(blueprint),
        configured: () => Promise.resolve(blueprint),
        inventory: () => Promise.resolve(inventory),
        saveInventory: (next: Inventory) => Promise.resolve(void (inventory = next)),
      },
      vault: { hostKey: () => Promise.resolve(key), botKey: () => Promise.resolve(key) },
      connect: () => ({ ping: () => (answers ? Promise.resolve() : Promise.reject(new Error("It is silent."))) }),
    },
    step: async (_name: unknown, work: Parameters<Run["step"]>[1]) => {
      const { sentence, value } = await work({
        services: (run as Run).services,
        signal,
        shutdownSignal: signal,
        report: () => undefined,
      });
      said = plainText(sentence);
      return value;
    },
  };
  await createMachine(run as Run, { ...blueprint, os }, web1);
  return said;
}

const machine = () => inventory?.nodes["web1"]?.linodeId ?? 0;
const path = () => `/v4/linode/instances/${machine()}/firewalls`;
const countFirewalls = async () => at((await bench.raw("GET", path())).body, "results");

it("creates a machine without the account's default firewall", async () => {
  expect(await create()).toBe(`demo-web1 was created (Linode ${machine()}, ${web1.region}).`);
  expect(await countFirewalls()).toBe(0);
});

it("gives a machine its SSH host key when it creates it", async () => {
  await create();
  const userData = bench.hypervisor.machines.get(machine())?.userData;
  expect(userData).toContain(JSON.stringify({ ed25519_private: "private key", ed25519_public: publicKey }));
});

it("removes the default firewall from a machine of an earlier attempt, and says so once", async () => {
  const { region, type } = web1;
  await bench.raw("POST", "/v4/linode/instances", { label: "demo-web1", region, type, tags: [clusterTag("demo")] });
  expect(await create()).toContain("Linode's firewall in front of it (default-firewall) was removed");
  expect(await countFirewalls()).toBe(0);
  expect(await create()).toBe(`demo-web1 exists (Linode ${machine()}, ${region}).`);
});

it("leaves the firewall of a node that is set up and answers, and removes the one that hides it", async () => {
  await create();
  const node = inventory?.nodes["web1"];
  if (inventory === undefined || node === undefined) throw new Error("web1 is not in the inventory");
  inventory = { ...inventory, nodes: { web1: { ...node, sshPort: 322 } } };
  await bench.raw("PUT", path(), { firewall_ids: [defaultFirewall] });
  expect(await create()).not.toContain("firewall");
  expect(await countFirewalls()).toBe(1);
  expect(await create({ answers: false })).toContain("was removed");
  expect(await countFirewalls()).toBe(0);
});

it("creates a machine with the operating system of the blueprint, and notes it", async () => {
  await create({ os: "debian13" });
  expect(inventory?.nodes["web1"]?.os).toBe("debian13");
  expect(at((await bench.raw("GET", `/v4/linode/instances/${machine()}`)).body, "image")).toBe("linode/debian13");
});

it("keeps the address of a machine that has got a lower one since, and does not guess that of an unknown one", async () => {
  await create();
  const before = inventory;
  await bench.raw("POST", `/v4/linode/instances/${machine()}/ips`, { type: "ipv4", public: true });
  await create();
  expect(inventory).toEqual(before);
  inventory = undefined;
  await expect(create()).rejects.toThrow("neither the inventory nor Linode says which is its own");
});
