// @module-tag ci
import { spawn } from "node:child_process";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { parseFault } from "../../harness/lab/faults/fault.ts";
import { recover } from "../../harness/lab/faults/recover.ts";
import { playRound } from "../../harness/lab/faults/round.ts";
import { openJudge } from "../../harness/lab/in-use/judge/judge.ts";
import { markMoment, playStep } from "../../harness/lab/in-use/judge/play-step.ts";
import { onNode } from "../../harness/lab/on-nodes.ts";
import { openLabInUse, type LabInUse } from "../../harness/lab/in-use/lab-in-use.ts";
import { openSmallLab } from "../../harness/lab/small-lab.ts";
import { startWriters } from "../../harness/lab/writers.ts";
import { scriptOf, statesIn } from "../../harness/nodes/read-state.ts";
import { findLabObstacle } from "../../../packages/lab/src/host-check.ts";
import { folderInView } from "../../../src/features/hosting/sites/ops/folder-in-view.ts";

const reason = await findLabObstacle();
if (reason !== null) console.log(`lab tests are skipped: ${reason}`);

describe.skipIf(reason !== null)("a cluster in the small lab", () => {
  let lab: LabInUse;
  beforeAll(async () => {
    lab = await openSmallLab(openLabInUse);
  });
  afterAll(() => lab.close());

  const run = (node: string, script: string) => onNode(lab.stateDir, node, ["sh", "-c", script]);

  async function openWriters(rowsPerSecond: number) {
    const writers = await startWriters(lab.harness, { rowsPerSecond });
    onTestFinished(() => writers.stop());
    return writers;
  }

  it("is built and healthy, and a second build would change nothing", async () => {
    expect(await lab.harness.answer("/cluster status demo")).toMatchObject({ ok: true, verdict: "consistent" });
    expect(await lab.harness.answer("/cluster plan demo")).toMatchObject({ data: { creates: 0, changes: 0 } });
  });

  it("gives each node the memory and the processors of its plan, and nginx its open files", async () => {
    const size = "systemd-run --pipe --quiet sh -c 'nproc; grep MemTotal /proc/meminfo'";
    expect(await run("lb1", size)).toMatch(/^1\nMemTotal: +1048576 kB\n$/);
    expect(await run("db1", size)).toMatch(/^1\nMemTotal: +2097152 kB\n$/);
    const openFiles = await run("lb1", "awk '/open files/ { print $4 }' /proc/$(pgrep -nf '^nginx: worker')/limits");
    expect(Number(openFiles)).toBeGreaterThan(8192);
  });

  it("has no node that follows a redirect, which would outlast a move of the public address", async () => {
    const script = `curl -s ${lab.address} >/dev/null; ip route show cache; cd /proc/sys/net/ipv4/conf; cat all/accept_redirects eth?/accept_redirects`;
    for (const node of ["web1", "db1"]) expect(await run(node, script)).toMatch(/^(0\n){3}$/);
  });

  it("is still healthy beside two busy loops", async () => {
    const loops = [1, 2].map(() => spawn("sh", ["-c", "while :; do :; done"]));
    onTestFinished(() => loops.forEach((loop) => loop.kill()));
    expect(await lab.harness.status()).toBe("consistent");
  });

  it("shows PHP the storage only after the restart that follows the mount, however late that comes", async () => {
    const want = { unit: "site-single_site-pages.service", path: "/srv/www", seen: true };
    const overrides = "/run/systemd/system/nonet-content.service.d";
    const readProcess = () => run("web2", `systemctl start ${want.unit}; systemctl show -P MainPID ${want.unit}`);
    onTestFinished(async () => void (await run("web2", `rm -r ${overrides}; systemctl daemon-reload`)));
    await run(
      "web2",
      `mkdir ${overrides}
      sed -n 's/^ExecStart=[^"]*"/[Service]\\nExecStart=\\n&sleep 3; /p' /etc/systemd/system/nonet-content.service >${overrides}/late.conf
      systemctl daemon-reload; systemctl restart nonet-content`,
    );
    for (const action of folderInView.apply(want, [], undefined))
      if (action.kind === "run") await run("web2", action.script);
    expect(statesIn(folderInView, await run("web2", scriptOf(folderInView, [want])), [want])).toEqual([want]);

    const checkedProcess = await readProcess();
    await expect
      .poll(() => run("web2", "systemctl show -P SubState nonet-content"), { timeout: 30_000 })
      .toBe("exited\n");
    expect(await readProcess()).toBe(checkedProcess);
  });

  const conf = "/etc/mysql/mariadb.conf.d/90-nonet.cnf";
  const onDatabases = (script: string) => Promise.all(["db1", "db2"].map((node) => run(node, script)));

  it("restarts nothing for a file that was touched, commented, or edited and put back", async () => {
    const before = await onDatabases("systemctl show -P MainPID mariadb");
    await run("db1", `touch ${conf}; cp ${conf} /tmp/kept; echo 'a = 1' >>${conf}; cat /tmp/kept >${conf}`);
    await run("db2", `chmod 640 ${conf}; echo '# Seen by Alice.' >>${conf}`);
    const { table } = await lab.harness.answer("/cluster plan demo");
    expect(new Set(table?.rows.map(([node, item = ""]) => `${node} ${item.split(" ")[1]}`))).toEqual(
      new Set([`db2 ${conf}`]),
    );
    await lab.harness.type("/cluster build demo");
    expect(await onDatabases("systemctl show -P MainPID mariadb")).toEqual(before);
  });

  it("restarts both databases in turn for a changed setting, and loses no write", { tags: "full" }, async () => {
    const writers = await openWriters(20);
    const standby = await lab.harness.standby("db");
    const before = await onDatabases(`echo tmp_table_size=64M >>${conf}; systemctl show -P MainPID mariadb`);
    await lab.harness.type("/cluster build demo");
    expect((await onDatabases("systemctl show -P MainPID mariadb")).filter((pid) => before.includes(pid))).toEqual([]);
    expect(await lab.harness.active("db")).toEqual(standby);
    expect(await writers.finish()).toMatchObject({ lost: 0, duplicated: 0 });
  });

  it("fails the database over, and loses no write", async () => {
    const writers = await openWriters(20);
    const standby = await lab.harness.standby("db");
    await lab.harness.type("/failover db demo");
    expect(await lab.harness.active("db")).toEqual(standby);
    const written = await writers.finish();
    expect(written).toMatchObject({ lost: 0, duplicated: 0 });
    expect(written.acknowledged).toBeGreaterThan(0);
  });

  it("measures a failover where the database driver is missing, and does not install it", async () => {
    await run("web1", "dpkg --remove python3-pymysql");
    onTestFinished(async () => void (await run("web1", "apt-get update && apt-get -y install python3-pymysql")));
    expect(await lab.harness.answer("/failover db demo")).toMatchObject({
      ok: true,
      data: { outage: { write: { over: true }, read: { over: true }, lost: 0 } },
    });
    expect(await run("web1", "find /run/nonet /usr/lib/python3 -name pymysql")).toMatch(/^\/run\/\S+\n$/);
  });

  it("takes over from a database without power, which loses what it had not synced and no write", async () => {
    const { harness } = lab;
    const writers = await openWriters(20);
    const active = await harness.active("db");
    await run(
      active.name,
      "echo kept >/root/synced; : >/root/cached; sync /root/synced /root; echo lost >>/root/cached",
    );
    const hold = () => harness.takenOver("db", active);
    const round = await playRound({ harness, writers }, { faults: [parseFault("active-db:power")], hold });
    expect(round).toMatchObject({ ok: true, status: "consistent", skipped: [], lost: { rows: 0, files: 0 } });
    expect(round.acknowledged?.rows).toBeGreaterThan(0);
    expect(await run(active.name, "cat /root/synced /root/cached; rm /root/synced /root/cached")).toBe("kept\n");
  });

  async function cutPower(node: string): Promise<void> {
    const heal = await lab.harness.inject(`${node}:power`);
    await heal();
    expect(await recover(lab.harness, undefined, 120)).toMatchObject({ status: "consistent" });
  }

  it("keeps a new copy of the data over a power cut", { tags: "full" }, async () => {
    const { harness } = lab;
    const { name } = await harness.standby("db");
    await run(name, `mariadb -e "STOP SLAVE; SET GLOBAL replicate_ignore_db = 'x'; START SLAVE"`);
    expect((await harness.type(`/node rejoin demo ${name}`)).verdict).toContain("has a new copy");
    await cutPower(name);
  });

  it("keeps a file that a build has just made over a power cut", { tags: "full" }, async () => {
    const { name } = await lab.harness.standby("lb");
    await run(name, "rm /etc/modprobe.d/nonet.conf; sync");
    await lab.harness.type("/cluster build demo");
    await cutPower(name);
    expect(await run(name, "cat /etc/modprobe.d/nonet.conf")).toContain("nf_conntrack");
  });

  /** Cuts the power of a database that serves without its peer, and counts the acknowledged rows that are gone. */
  async function countRowsLostAlone(settings: string): Promise<number> {
    const { harness } = lab;
    const writers = await openWriters(200);
    const active = await harness.active("db");
    const healStandby = await harness.inject("standby-db:host-down");
    expect(await writers.waitForWrites(60)).toBe(true);
    await run(active.name, `mariadb -e '${settings}'`);
    expect(await writers.waitForWrites(60)).toBe(true);
    const healActive = await harness.inject(`${active.name}:power`);
    await healActive();
    await healStandby();
    expect(await writers.waitForWrites(180)).toBe(true);
    const { lost } = await writers.finish();
    expect(await recover(harness)).toMatchObject({ status: "consistent" });
    return lost;
  }

  it("keeps every row over the power cut of a lone database", { tags: "full" }, async () => {
    expect(await countRowsLostAlone("DO 0")).toBe(0);
  });

  it("would lose some without Nonet's settings", { tags: "full" }, async () => {
    // The orders of visitors would be lost too, which fails the closing check.
    await lab.countVisits(0);
    // By default the log is synced once a second, and the cut might come right after that.
    const lax = "SET GLOBAL sync_binlog = 0, innodb_flush_log_at_trx_commit = 2, innodb_flush_log_at_timeout = 30";
    expect(await countRowsLostAlone(lax)).toBeGreaterThan(0);
  });

  it("restores a table under visitors, who lose nothing else, and then passes the closing check", async () => {
    await using judge = await openJudge(lab);
    const { time, asOf } = await markMoment(judge);
    const command = `/site restore demo store ${time} replace table=notes`;
    const step = { command, replaces: ["notes"], isSeamless: true, skipsUndo: true } as const;
    expect(await playStep(lab, judge, "store", step, asOf)).toEqual([]);
    const { problems, orders } = await lab.check();
    expect(problems).toEqual({});
    expect(orders).toBeGreaterThan(0);
  });

  it("fails the closing check for what it looks at", { tags: "full" }, async () => {
    const { harness } = lab;
    const change = (sign: string) =>
      harness.sql(`SET sql_log_bin = 0; UPDATE site_news.articles SET id = -id WHERE id = ${sign}1`);
    await change("");
    lab.orders.get("news")?.push("never stored");
    await run("web2", "systemctl stop nginx");
    onTestFinished(async () => void (await Promise.all([change("-"), run("web2", "systemctl start nginx")])));
    const { problems } = await lab.check(90);
    expect(Object.keys(problems)).toEqual(["unserved", "lost", "alerts", "plan", "standby", "restore"]);
  });
});
