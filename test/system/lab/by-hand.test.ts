// @module-tag full
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { onNode } from "../../harness/lab/on-nodes.ts";
import { openLabInUse, type LabInUse } from "../../harness/lab/in-use/lab-in-use.ts";
import { openSmallLab } from "../../harness/lab/small-lab.ts";
import { findLabObstacle } from "../../../packages/lab/src/host-check.ts";

describe.skipIf((await findLabObstacle()) !== null)("changes by hand in the small lab", () => {
  let lab: LabInUse;
  beforeAll(async () => {
    lab = await openSmallLab(openLabInUse);
  });
  afterAll(() => lab.close());

  const run = (node: string, script: string) => onNode(lab.stateDir, node, ["sh", "-c", script]);
  const ask = async (command: string) => JSON.stringify(await lab.harness.answer(command));

  it("finds nothing on nodes that nobody has touched", async () => {
    for (const command of ["/inspect replication demo", "/inspect iptables demo"])
      expect(await lab.harness.answer(command)).toMatchObject({ ok: true, verdict: "consistent" });
  });

  it("notices a broken file that nginx has not read, and nothing else", async () => {
    await run("lb2", "echo 'oops;' >>/etc/nginx/nginx.conf");
    await expect.poll(() => ask("/watch status demo"), { timeout: 420_000, interval: 5000 }).toContain("last build");
    expect(await ask("/watch status demo")).toContain(
      "lb2 differs from the last build in /etc/nginx/nginx.conf and nginx.service (",
    );
    await run("lb2", "sed -i '$d' /etc/nginx/nginx.conf");
  });

  it("names a firewall that nothing would load", async () => {
    await run("db2", "systemctl disable netfilter-persistent 2>&1");
    expect(await ask("/inspect iptables demo db2")).toContain("db2: no firewall after the next restart");
    await run("db2", "systemctl enable netfilter-persistent 2>&1");
  });

  it("names a constraint that bans the standby, and a rejoin removes it", async () => {
    const { name } = await lab.harness.standby("lb");
    await run(name, `crm_resource --quiet --ban -r vip -N ${name}`);
    expect(await ask("/cluster status demo")).toContain(`the constraint cli-ban-vip-on-${name} keeps vip off it`);
    await lab.harness.type(`/node rejoin demo ${name}`);
    expect(await run(name, "cibadmin -Q -o constraints")).not.toContain("cli-ban");
  });

  it("refuses a standby with a replication filter, and a rejoin brings the skipped rows", async () => {
    const [active, standby] = [(await lab.harness.active("db")).name, (await lab.harness.standby("db")).name];
    await run(standby, `mariadb -e "STOP SLAVE; SET GLOBAL replicate_wild_ignore_table = 'pub.t'; START SLAVE"`);
    await run(
      active,
      "mariadb -e 'CREATE DATABASE pub; CREATE TABLE pub.t (a INT); INSERT INTO pub.t VALUES (1), (2), (3)'",
    );
    // Just after replication was stopped, the reason may be that the standby has been away.
    await expect
      .poll(() => ask("/failover db demo"), { timeout: 60_000, interval: 2000 })
      .toContain("replicate_wild_ignore_table = pub.t");
    await lab.harness.type(`/node rejoin demo ${standby}`);
    expect(await run(standby, "mariadb -Ne 'SELECT COUNT(*) FROM pub.t'")).toBe("3\n");
    expect(await lab.harness.status()).toBe("consistent");
  });
});
