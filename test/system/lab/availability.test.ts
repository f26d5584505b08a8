// @module-tag full
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { recover } from "../../harness/lab/faults/recover.ts";
import { onNode } from "../../harness/lab/on-nodes.ts";
import { openTrialLab, type TrialLab } from "../../harness/lab/open-lab.ts";
import { measureWait } from "../../harness/poll-until.ts";
import { openSmallLab } from "../../harness/lab/small-lab.ts";
import { findPageFailure } from "../../harness/lab/visitors.ts";
import { startWriters } from "../../harness/lab/writers.ts";
import { findLabObstacle } from "../../../packages/lab/src/host-check.ts";

describe.skipIf((await findLabObstacle()) !== null)("where a healthy copy exists", () => {
  let lab: TrialLab;
  beforeAll(async () => {
    lab = await openSmallLab(openTrialLab);
    await recover(lab.harness);
  });
  afterEach(async () => {
    const { status } = await recover(lab.harness);
    if (status !== "consistent") throw new Error(`the cluster does not become healthy again: ${status}`);
  });
  afterAll(() => lab.close());

  const run = (node: string, script: string) => onNode(lab.stateDir, node, ["sh", "-c", script]);
  const untilTrueOn = async (node: string, script: string) =>
    expect(
      await measureWait(120, async () => (await run(node, `${script} && echo yes || true`)) === "yes\n"),
      script,
    ).not.toBeNull();
  const hasNoQuorum = "corosync-quorumtool -s | grep -q '^Quorate: *No'";
  const hasFailedStart = "crm_mon -1 | grep -qi 'mariadb.*start.* on'";
  const isAhead = (node: string) => `grep -q '"ahead": {"${node}"' /var/lib/nonet-fencing/demo-db.json`;

  async function openWriters() {
    const writers = await startWriters(lab.harness, { rowsPerSecond: 20 });
    onTestFinished(() => writers.stop());
    return writers;
  }

  /** Gives the command that status offers for a node, and then the one that its card offers. */
  async function followRejoin(node: string, expected: string): Promise<void> {
    const command = `/node ${expected} demo ${node}`;
    const listOffers = async () =>
      (await lab.harness.answer(`/node rejoin demo ${node}`)).next?.map((next) => next.command);
    await expect.poll(listOffers, { timeout: 180_000 }).toContain(command);
    await lab.harness.type(command);
  }

  it("a lone database serves again after a gap of the quorum server", async () => {
    const { harness } = lab;
    const writers = await openWriters();
    const active = await harness.active("db");
    const healStandby = await harness.inject("standby-db:host-down");
    await untilTrueOn(active.name, "stonith_admin --history '*' | grep -qi 'success\\|was able'");
    const healAdmin = await harness.inject("admin1:stop-qnetd");
    await untilTrueOn(active.name, "! systemctl is-active --quiet mariadb");
    await healAdmin();
    expect(await writers.waitForWrites(120)).toBe(true);
    await healStandby();
    expect(await writers.finish()).toMatchObject({ lost: 0 });
  });

  it("balancers that see each other again serve without admin1, which can then be replaced", async () => {
    const { harness } = lab;
    const healAdmin = await harness.inject("admin1:stop-qnetd");
    const healLink = await harness.inject("lb2:no-vlan");
    await Promise.all(["lb1", "lb2"].map((node) => untilTrueOn(node, hasNoQuorum)));
    await healLink();
    expect(
      await measureWait(120, async () => (await findPageFailure(`http://${harness.address}/`)) === null),
    ).not.toBeNull();
    await healAdmin();
    await run("admin1", "iptables -I INPUT -j DROP; ip6tables -I INPUT -j DROP");
    await harness.type("/node replace demo admin1");
  });

  it("a database whose Pacemaker starts late joins its peer without admin1", async () => {
    const { harness } = lab;
    const writers = await openWriters();
    const active = await harness.active("db");
    const standby = await harness.standby("db");
    const folder = "/etc/systemd/system/pacemaker.service.d";
    await run(
      standby.name,
      `mkdir -p ${folder}; printf '[Service]\\nExecStartPre=sleep 10\\n' >${folder}/late.conf; sync`,
    );
    const healAdmin = await harness.inject("admin1:host-down");
    const healStandby = await harness.inject(`${standby.name}:power`);
    await untilTrueOn(active.name, "! systemctl is-active --quiet mariadb");
    await healStandby();
    const isServed = await writers.waitForWrites(120);
    await run(standby.name, `rm ${folder}/late.conf; systemctl daemon-reload`);
    await healAdmin();
    expect(isServed).toBe(true);
    expect(await writers.finish()).toMatchObject({ lost: 0 });
  });

  it("a database whose disk is full hands over", async () => {
    const { harness } = lab;
    const writers = await openWriters();
    const active = await harness.active("db");
    const free = await harness.inject("active-db:fill-disk");
    await harness.takenOver("db", active);
    expect(await writers.finish()).toMatchObject({ lost: 0 });
    await expect.poll(() => Promise.resolve(free()).then(() => true), { timeout: 120_000 }).toBe(true);
  });

  it("a slow standby is dropped, and returns when it is quick", async () => {
    const { harness } = lab;
    const writers = await openWriters();
    const active = await harness.active("db");
    const heal = await harness.inject("standby-db:slow:400ms");
    onTestFinished(heal);
    await untilTrueOn("admin1", isAhead(active.name));
    await heal();
    await untilTrueOn("admin1", `! ${isAhead(active.name)}`);
    expect(await harness.active("db")).toEqual(active);
    expect(await writers.finish()).toMatchObject({ lost: 0 });
  });

  it("rows that a crash took from a MyISAM table are found before the standby counts again", async () => {
    const { harness } = lab;
    const active = await harness.active("db");
    const standby = await harness.standby("db");
    const sql = (node: string, text: string) => run(node, `/usr/lib/nonet/bin/mariadb -Ne '${text}'`);
    await sql(active.name, "CREATE DATABASE old; CREATE TABLE old.t (a INT) ENGINE=MyISAM");
    await untilTrueOn(standby.name, "[ -e /var/lib/mysql/old/t.MYD ] && sync");
    await sql(active.name, "INSERT INTO old.t VALUES (1), (2), (3)");
    await expect.poll(() => sql(standby.name, "SELECT COUNT(*) FROM old.t"), { timeout: 30_000 }).toBe("3\n");
    const heal = await harness.inject("standby-db:power");
    await heal();
    const rejoin = async () => (await harness.answer(`/node rejoin demo ${standby.name}`)).verdict;
    await expect.poll(rejoin, { timeout: 240_000 }).toMatch(/tables differ.*old\.t/);
    await sql(active.name, "DROP DATABASE old");
    await harness.answer("/inspect replication demo checksums=yes");
  });

  it("a password for MariaDB's root and a talkative shell disturb neither a failover nor a copy", async () => {
    const { harness } = lab;
    const active = await harness.active("db");
    const standby = await harness.standby("db");
    const setRoot = (node: string, how: string) =>
      run(node, `/usr/lib/nonet/bin/mariadb -e "ALTER USER root@localhost IDENTIFIED VIA ${how}"`);
    await setRoot(active.name, "mysql_native_password USING PASSWORD('x')");
    await run(standby.name, "echo 'echo hello' >>/root/.bashrc; printf '[client]\\nhost=nowhere\\n' >/root/.my.cnf");
    await harness.type("/failover db demo");
    await harness.type(`/node replace demo ${active.name}`);
    await run(standby.name, "sed -i '$d' /root/.bashrc; rm /root/.my.cnf");
    await setRoot(standby.name, "unix_socket");
  });

  it("people can give up the only good copy when its MariaDB does not start", async () => {
    const { harness } = lab;
    const active = await harness.active("db");
    const standby = await harness.standby("db");
    const broken = "/etc/mysql/mariadb.conf.d/99-broken.cnf";
    const healLink = await harness.inject("standby-db:cut-replication");
    const writers = await openWriters();
    await untilTrueOn("admin1", isAhead(active.name));
    await writers.stop();
    await run(active.name, `printf '[mariadbd]\\nno_such = 1\\n' >${broken}; sync; pkill -KILL -x mariadbd`);
    await untilTrueOn(active.name, hasFailedStart);
    await healLink();
    await followRejoin(active.name, "confirm-dead");
    expect(await harness.active("db")).toEqual(standby);
    await untilTrueOn(standby.name, hasFailedStart);
    await followRejoin(active.name, "replace");
  });
});
