// @module-tag ci
import { expect, test } from "vitest";
import { Blueprint } from "#core/cluster/cluster.ts";
import { builtStage } from "#test/integration/main/cluster-harness.ts";

const shop = { name: "shop", domains: ["shop.example.org"] };
const harness = await builtStage(null, (blueprint) => Blueprint.parse({ ...blueprint, sites: [shop] }));

async function expectListed(...webs: string[]): Promise<void> {
  const machines = await Promise.all(
    webs.map(async (web) => harness.send("GET", `/linode/instances/${(await harness.machine(web)).id}`)),
  );
  const addresses = machines as { ipv4: string[]; ipv6: string }[];
  const all = [...addresses.map(({ ipv4 }) => ipv4[0]), ...addresses.map(({ ipv6 }) => ipv6.replace("/128", ""))];
  for (const command of ["/site status demo", "/site status demo shop"]) {
    const { result } = await harness.type(command);
    expect(result.text?.split("\n")).toContain(`Outgoing connections to other services come from: ${all.join(", ")}`);
  }
}

async function readQuestions(command: string): Promise<string> {
  const { result, asked } = await harness.type(command);
  expect(result.ok, result.verdict).toBe(true);
  return JSON.stringify(asked);
}

test(
  "the status lists the addresses of calls, and the plans that change them say so",
  { timeout: 240_000 },
  async () => {
    await expectListed("web1", "web2");
    expect(await readQuestions("/cluster scale demo web 3")).toContain("will come from new addresses, those of web3.");
    await expectListed("web1", "web2", "web3");
    expect(await readQuestions("/cluster scale demo web 2")).toContain("no longer come from the addresses of web3.");
    expect(await readQuestions("/node replace demo web2")).not.toContain("Outgoing requests from the sites");
    await expectListed("web1", "web2");
    expect(await readQuestions("/cluster destroy demo")).not.toContain("Outgoing requests from the sites");
  },
);
