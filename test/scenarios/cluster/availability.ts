import { expect } from "vitest";
import { measureWait, retryAssertion } from "#test/harness/poll-until.ts";
import { findPageFailure } from "#test/harness/lab/visitors.ts";
import { startWriters } from "#test/harness/lab/writers.ts";
import type { LabInUse } from "#test/harness/lab/in-use/lab-in-use.ts";
import type { Section } from "../scenario.ts";
import { runOn } from "./steps/shell.ts";

const untilTrueOn = async (lab: LabInUse, node: string, script: string) =>
  expect(
    await measureWait(120, async () => (await runOn(lab, node, `${script} && echo yes || true`)) === "yes\n"),
    script,
  ).not.toBeNull();
const hasNoQuorum = "corosync-quorumtool -s | grep -q '^Quorate: *No'";
const hasFailedStart = "crm_mon -1 | grep -qi 'mariadb.*start.* on'";
const isAhead = (node: string) => `grep -q '"ahead": {"${node}"' /var/lib/nonet-fencing/demo-db.json`;

/** Gives the command that status offers for a node, and then the one that its card offers. */
async function followRejoin(lab: LabInUse, node: string, expected: string): Promise<void> {
  const command = `/node ${expected} demo ${node}`;
  const listOffers = async () =>
    (await lab.harness.answer(`/node rejoin demo ${node}`)).next?.map((next) => next.command);
  await retryAssertion(180, async () => expect(await listOffers()).toContain(command));
  await lab.harness.type(command);
}

export const availability: Section = {
  title: "Recovery while a healthy copy exists",
  scenarios: [
    {
      name: "quorum-gap",
      groups: ["availability"],
      happens: "the quorum server is down while a database serves without its standby",
      holds: "the database serves again, and no write is lost",
      minutes: 2,
      needs: "cluster",
      run: "by name",
      async play(lab) {
        const { harness } = lab;
        await using writers = await startWriters(lab.harness, { rowsPerSecond: 20 });
        const active = await harness.active("db");
        const healStandby = await harness.inject("standby-db:host-down");
        await untilTrueOn(lab, active.name, "stonith_admin --history '*' | grep -qi 'success\\|was able'");
        const healAdmin = await harness.inject("admin1:stop-qnetd");
        await untilTrueOn(lab, active.name, "! systemctl is-active --quiet mariadb");
        await healAdmin();
        expect(await writers.waitForWrites(120)).toBe(true);
        await healStandby();
        expect(await writers.finish()).toMatchObject({ lost: 0 });
      },
    },
    {
      name: "balancers-alone",
      groups: ["availability"],
      happens: "the load balancers reconnect to each other while admin1 is down",
      holds: "the load balancers serve requests, and admin1 can be replaced",
      minutes: 3,
      needs: "cluster",
      run: "by name",
      async play(lab) {
        const { harness } = lab;
        const healAdmin = await harness.inject("admin1:stop-qnetd");
        const healLink = await harness.inject("lb2:no-vlan");
        await Promise.all(["lb1", "lb2"].map((node) => untilTrueOn(lab, node, hasNoQuorum)));
        await healLink();
        expect(
          await measureWait(120, async () => (await findPageFailure(`http://${harness.address}/`)) === null),
        ).not.toBeNull();
        await healAdmin();
        await runOn(lab, "admin1", "iptables -I INPUT -j DROP; ip6tables -I INPUT -j DROP");
        await harness.type("/node replace demo admin1");
      },
    },
    {
      name: "late-pacemaker",
      groups: ["availability"],
      happens: "Pacemaker starts late on a database node while admin1 is down",
      holds: "the node joins its peer",
      minutes: 2,
      needs: "cluster",
      run: "by name",
      async play(lab) {
        const { harness } = lab;
        await using writers = await startWriters(lab.harness, { rowsPerSecond: 20 });
        const active = await harness.active("db");
        const standby = await harness.standby("db");
        const folder = "/etc/systemd/system/pacemaker.service.d";
        await runOn(
          lab,
          standby.name,
          `mkdir -p ${folder}; printf '[Service]\\nExecStartPre=sleep 10\\n' >${folder}/late.conf; sync`,
        );
        const healAdmin = await harness.inject("admin1:host-down");
        const healStandby = await harness.inject(`${standby.name}:power`);
        await untilTrueOn(lab, active.name, "! systemctl is-active --quiet mariadb");
        await healStandby();
        const isServed = await writers.waitForWrites(120);
        await runOn(lab, standby.name, `rm ${folder}/late.conf; systemctl daemon-reload`);
        await healAdmin();
        expect(isServed).toBe(true);
        expect(await writers.finish()).toMatchObject({ lost: 0 });
      },
    },
    {
      name: "slow-standby",
      groups: ["availability"],
      happens: "the standby database is slow",
      holds: "the standby is dropped, and returns once it is fast again",
      minutes: 1.5,
      needs: "cluster",
      run: "by name",
      async play(lab) {
        await using cleanup = new AsyncDisposableStack();
        const { harness } = lab;
        await using writers = await startWriters(lab.harness, { rowsPerSecond: 20 });
        const active = await harness.active("db");
        const heal = await harness.inject("standby-db:slow:400ms");
        cleanup.defer(heal);
        await untilTrueOn(lab, "admin1", isAhead(active.name));
        await heal();
        await untilTrueOn(lab, "admin1", `! ${isAhead(active.name)}`);
        expect(await harness.active("db")).toEqual(active);
        expect(await writers.finish()).toMatchObject({ lost: 0 });
      },
    },
    {
      name: "myisam-crash",
      groups: ["availability"],
      happens: "the standby loses rows of a MyISAM table in a crash",
      holds: "the missing rows are detected before the standby is trusted again",
      minutes: 2,
      needs: "cluster",
      run: "by name",
      async play(lab) {
        const { harness } = lab;
        const active = await harness.active("db");
        const standby = await harness.standby("db");
        const sql = (node: string, text: string) => runOn(lab, node, `/usr/lib/nonet/bin/mariadb -Ne '${text}'`);
        await sql(active.name, "CREATE DATABASE old; CREATE TABLE old.t (a INT) ENGINE=MyISAM");
        await untilTrueOn(lab, standby.name, "[ -e /var/lib/mysql/old/t.MYD ] && sync");
        await sql(active.name, "INSERT INTO old.t VALUES (1), (2), (3)");
        await retryAssertion(30, async () => expect(await sql(standby.name, "SELECT COUNT(*) FROM old.t")).toBe("3\n"));
        const heal = await harness.inject("standby-db:power");
        await heal();
        const rejoin = async () => (await harness.answer(`/node rejoin demo ${standby.name}`)).verdict;
        await retryAssertion(240, async () => expect(await rejoin()).toMatch(/tables differ.*old\.t/));
        await sql(active.name, "DROP DATABASE old");
        await harness.answer("/inspect replication demo checksums=yes");
      },
    },
    {
      name: "root-habits",
      groups: ["availability"],
      happens: "MariaDB's root user has a password, and the shell prints extra output",
      holds: "a failover and a copy succeed",
      minutes: 3,
      needs: "cluster",
      run: "by name",
      async play(lab) {
        const { harness } = lab;
        const active = await harness.active("db");
        const standby = await harness.standby("db");
        const setRoot = (node: string, how: string) =>
          runOn(lab, node, `/usr/lib/nonet/bin/mariadb -e "ALTER USER root@localhost IDENTIFIED VIA ${how}"`);
        await setRoot(active.name, "mysql_native_password USING PASSWORD('x')");
        await runOn(
          lab,
          standby.name,
          "echo 'echo hello' >>/root/.bashrc; printf '[client]\\nhost=nowhere\\n' >/root/.my.cnf",
        );
        await harness.type("/failover db demo");
        await harness.type(`/node replace demo ${active.name}`);
        await runOn(lab, standby.name, "sed -i '$d' /root/.bashrc; rm /root/.my.cnf");
        await setRoot(standby.name, "unix_socket");
      },
    },
    {
      name: "confirm-dead",
      groups: ["availability"],
      happens: "MariaDB does not start on the only good copy",
      holds: "an operator can abandon that copy",
      minutes: 5,
      needs: "cluster",
      run: "by name",
      async play(lab) {
        const { harness } = lab;
        const active = await harness.active("db");
        const standby = await harness.standby("db");
        const broken = "/etc/mysql/mariadb.conf.d/99-broken.cnf";
        const healLink = await harness.inject("standby-db:cut-replication");
        await using writers = await startWriters(lab.harness, { rowsPerSecond: 20 });
        await untilTrueOn(lab, "admin1", isAhead(active.name));
        await writers.stop();
        await runOn(lab, active.name, `printf '[mariadbd]\\nno_such = 1\\n' >${broken}; sync; pkill -KILL -x mariadbd`);
        await untilTrueOn(lab, active.name, hasFailedStart);
        await healLink();
        await followRejoin(lab, active.name, "confirm-dead");
        expect(await harness.active("db")).toEqual(standby);
        await untilTrueOn(lab, standby.name, hasFailedStart);
        await followRejoin(lab, active.name, "replace");
      },
    },
  ],
};
