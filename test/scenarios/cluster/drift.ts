import { expect } from "vitest";
import type { LabInUse } from "#test/harness/lab/in-use/lab-in-use.ts";
import { retryAssertion } from "#test/harness/poll-until.ts";
import type { Section } from "../scenario.ts";
import { runOn } from "./steps/shell.ts";

const ask = async (lab: LabInUse, command: string) => JSON.stringify(await lab.harness.answer(command));

export const drift: Section = {
  title: "Changes by hand",
  scenarios: [
    {
      name: "untouched-nodes",
      groups: ["drift"],
      happens: "nobody has touched the nodes",
      holds: "`/inspect replication` and `/inspect iptables` find nothing",
      minutes: 0.2,
      needs: "cluster",
      run: "full",
      async play(lab) {
        for (const command of ["/inspect replication demo", "/inspect iptables demo"])
          expect(await lab.harness.answer(command)).toMatchObject({ ok: true, verdict: "consistent" });
      },
    },
    {
      name: "unread-file",
      groups: ["drift"],
      happens: "a file is broken before nginx has read it",
      holds: "monitoring notices it, and nothing else",
      minutes: 7,
      needs: "cluster",
      run: "by name",
      async play(lab) {
        await runOn(lab, "lb2", "echo 'oops;' >>/etc/nginx/nginx.conf");
        await retryAssertion(
          420,
          async () => expect(await ask(lab, "/watch status demo")).toContain("last build"),
          5000,
        );
        expect(await ask(lab, "/watch status demo")).toContain(
          "lb2 differs from the last build in /etc/nginx/nginx.conf and nginx.service (",
        );
        await runOn(lab, "lb2", "sed -i '$d' /etc/nginx/nginx.conf");
      },
    },
    {
      name: "unloaded-firewall",
      groups: ["drift"],
      happens: "a node would not load its firewall after a restart",
      holds: "`/inspect iptables` reports the problem",
      minutes: 0.2,
      needs: "cluster",
      run: "full",
      async play(lab) {
        await runOn(lab, "db2", "systemctl disable netfilter-persistent 2>&1");
        expect(await ask(lab, "/inspect iptables demo db2")).toContain("db2: no firewall after the next restart");
        await runOn(lab, "db2", "systemctl enable netfilter-persistent 2>&1");
      },
    },
    {
      name: "banned-standby",
      groups: ["drift"],
      happens: "a constraint bans the standby",
      holds: "the status reports the constraint, and a rejoin removes it",
      minutes: 0.4,
      needs: "cluster",
      run: "full",
      async play(lab) {
        const { name } = await lab.harness.standby("lb");
        await runOn(lab, name, `crm_resource --quiet --ban -r vip -N ${name}`);
        expect(await ask(lab, "/cluster status demo")).toContain(
          `the constraint cli-ban-vip-on-${name} keeps vip off it`,
        );
        await lab.harness.type(`/node rejoin demo ${name}`);
        expect(await runOn(lab, name, "cibadmin -Q -o constraints")).not.toContain("cli-ban");
      },
    },
    {
      name: "filtered-standby",
      groups: ["drift"],
      happens: "the standby has a replication filter",
      holds: "a failover is refused, and a rejoin restores the skipped rows",
      minutes: 1,
      needs: "cluster",
      run: "by name",
      async play(lab) {
        const [active, standby] = [(await lab.harness.active("db")).name, (await lab.harness.standby("db")).name];
        await runOn(
          lab,
          standby,
          `mariadb -e "STOP SLAVE; SET GLOBAL replicate_wild_ignore_table = 'pub.t'; START SLAVE"`,
        );
        await runOn(
          lab,
          active,
          "mariadb -e 'CREATE DATABASE pub; CREATE TABLE pub.t (a INT); INSERT INTO pub.t VALUES (1), (2), (3)'",
        );
        // Just after replication was stopped, the reason may be that the standby has been away.
        await retryAssertion(
          60,
          async () => expect(await ask(lab, "/failover db demo")).toContain("replicate_wild_ignore_table = pub.t"),
          2000,
        );
        await lab.harness.type(`/node rejoin demo ${standby}`);
        expect(await runOn(lab, standby, "mariadb -Ne 'SELECT COUNT(*) FROM pub.t'")).toBe("3\n");
        expect(await lab.harness.status()).toBe("consistent");
      },
    },
  ],
};
