import { isDeepStrictEqual } from "node:util";
import type { Harness } from "../harness/lab/cluster.ts";
import { onNode } from "../harness/lab/on-nodes.ts";
import { compareIpv4 } from "../packages/lab/src/api/network.ts";
import { roles } from "../src/core/cluster/cluster.ts";
import { recover, waitUntilInSync } from "../harness/lab/faults/recover.ts";
import { runOnStage } from "../harness/lab/stage.ts";
import { report, waitUntil } from "../harness/lab/open-lab.ts";

/**
 * `npm run trial -- addresses`: in the lab, where DHCP would give lb1 the floating address as its own, the balancer fails over and all
 * nine nodes restart. A line of JSON says whether each has its address as before, without a lease, and can resolve names.
 */
const readNetwork = `ip -oneline -4 address show dev eth0 | grep -oE 'inet [0-9.]+|dynamic'
pgrep --list-name 'dhclient|dhcpcd'
getent hosts mirror.lab.test >/dev/null && echo resolves`;

/** The nodes whose network is not as the inventory says, with what they report. */
async function findDeviations(harness: Harness): Promise<string[]> {
  const { stateDir, names } = harness;
  const found = roles.flatMap(names).map(async (name) => {
    const output = await onNode(stateDir, name, ["sh", "-c", readNetwork]).catch(String);
    const lines = output.trim().split("\n");
    return isDeepStrictEqual(lines, [`inet ${harness.node(name).ipv4.address}`, "resolves"])
      ? []
      : [`${name}: ${lines.join(", ")}`];
  });
  return (await Promise.all(found)).flat();
}

async function restartAll(harness: Harness): Promise<void> {
  const nodes = roles.flatMap(harness.names).map((name) => harness.node(name));
  // Each writes the lab's one file of faults.
  for (const node of nodes) await harness.inject(`${node.name}:power`);
  for (const node of nodes) await harness.heal(node);
  report("all nodes restart");
  await waitUntil(600, async () => (await findDeviations(harness)).length === 0);
  await waitUntilInSync(harness, 180);
}

async function checkAddresses(harness: Harness): Promise<void> {
  const own = harness.node("lb1").ipv4.address;
  const before = await findDeviations(harness);
  await harness.type("/failover lb demo");
  await restartAll(harness);
  const { status, commands } = await recover(harness);
  const after = await findDeviations(harness);
  const { status: page } = await fetch(`http://${harness.address}/`);
  const isLower = compareIpv4(harness.address, own) < 0;
  const ok = isLower && before.length + after.length === 0 && status === "consistent" && page === 200;
  const result = { ok, own, floating: harness.address, before, after, status, commands, page };
  console.log(JSON.stringify({ trial: "addresses", ...result, at: new Date() }));
  if (!ok) process.exitCode = 1;
}

// Writers would not outlast the restart of their web server, so all happens before they start.
await runOnStage(() => Promise.resolve(), { prepare: checkAddresses });
