// @module-tag ci
import { expect, test } from "vitest";
import { databaseVariables } from "#cluster/database/ops/facts/database-variables.ts";
import { databaseState } from "#cluster/database/ops/facts/database.ts";
import { firewallState } from "#cluster/firewall/ops/facts/firewall.ts";
import { pairStatus } from "#cluster/pair/ops/facts/pacemaker-status.ts";
import type { Fact } from "#core/cluster/fact.ts";
import { builtStage } from "../main/cluster-harness.ts";

const harness = await builtStage();

/** From now on a node reports a fact with these members changed. */
async function tell<T>(node: string, fact: Fact<T>, change: object): Promise<void> {
  const [value] = await (await harness.node(node)).read([fact], { signal: AbortSignal.timeout(10_000) });
  const script = harness.script();
  script.factsByNode = { ...script.factsByNode, [node]: { [fact.name]: { ...value, ...change } } };
}

test("a failover refuses a standby that had a replication filter, and a rejoin asks to copy the data", async () => {
  await tell("db2", databaseState, { wasFiltered: true });
  const refused = await harness.type("/failover db demo");
  expect(refused.result.verdict).toContain(
    "db2 cannot take over, because it may lack rows: a replication filter or an unfinished repair has skipped some rows.",
  );
  const declined = await harness.type("/node rejoin demo db2", ["yes", "no"]);
  expect(JSON.stringify(declined.asked[1])).toContain("a replication filter on db2 may have skipped rows");
  expect(declined.result).toMatchObject({
    ok: false,
    verdict: expect.stringContaining("db2 is running, but cannot take over"),
  });
});

test("the plan of a failover names the settings that it would change", async () => {
  await tell("db1", databaseVariables, { sql_mode: { value: "", origin: "SQL" } });
  const { asked } = await harness.type("/failover db demo", ["no"]);
  expect(JSON.stringify(asked[0])).toContain("Careful: a failover would change sql_mode.");
  expect(JSON.stringify(asked[0])).not.toContain("All checks passed");
});

test("a failover refuses a standby that a constraint bans, and names the constraint", async () => {
  for (const lb of ["lb1", "lb2"])
    await tell(lb, pairStatus, { bans: [{ id: "cli-ban-vip-on-lb2", resource: "vip", node: "lb2" }] });
  const { result } = await harness.type("/failover lb demo");
  expect(result.verdict).toContain("lb2 cannot take over: the constraint cli-ban-vip-on-lb2 keeps vip off it.");
  const { asked } = await harness.type("/node rejoin demo lb2", ["no"]);
  expect(JSON.stringify(asked[0])).toContain("Clears what prevents Pacemaker from using lb2: constraints.");
});

test("a standby where a resource has failed too often cannot take over, also when no failure is listed", async () => {
  for (const db of ["db1", "db2"]) await tell(db, pairStatus, { exhausted: [{ resource: "mariadb", node: "db2" }] });
  const { result } = await harness.type("/failover db demo");
  expect(result.verdict).toContain("db2 cannot take over: mariadb has failed there too often.");
  const { asked } = await harness.type("/node rejoin demo db2", ["no"]);
  expect(JSON.stringify(asked[0])).toContain("Clears what prevents Pacemaker from using db2: failed actions.");
});

test("a build whose last inspection does not pass says neither that all checks passed nor that nothing is needed", async () => {
  await tell("web1", firewallState({ v4: "", v6: "" }), { lacksLoader: true });
  const { card } = await harness.type("/cluster build demo");
  expect(card.verdict).toContain("but its last inspection did not pass");
  expect(card.nextStep).toContain("check the firewall with /inspect all demo");
});

test("a first build does not say that the firewall was consistent before", async () => {
  await tell("web1", firewallState({ v4: "", v6: "" }), { lacksLoader: true });
  await harness.type("/cluster destroy demo");
  const { result } = await harness.type("/cluster build demo");
  expect(result.text).toContain("Firewall: degraded");
  expect(result.text).not.toMatch(/before this run|as before/i);
});
