import { spawn } from "node:child_process";
import { expect } from "vitest";
import { parseFault } from "#test/harness/lab/faults/fault.ts";
import { recover } from "#test/harness/lab/faults/recover.ts";
import { playRound } from "#test/harness/lab/faults/round.ts";
import { openJudge } from "#test/harness/lab/in-use/judge/judge.ts";
import { markMoment, playStep } from "#test/harness/lab/in-use/judge/play-step.ts";
import type { LabInUse } from "#test/harness/lab/in-use/lab-in-use.ts";
import { startWriters } from "#test/harness/lab/writers.ts";
import { scriptOf, statesIn } from "#test/harness/nodes/read-state.ts";
import { folderInView } from "#features/hosting/sites/ops/folder-in-view.ts";
import { retryAssertion } from "#test/harness/poll-until.ts";
import type { Section } from "../scenario.ts";
import { runOn } from "./steps/shell.ts";

const conf = "/etc/mysql/mariadb.conf.d/90-nonet.cnf";
const onDatabases = (lab: LabInUse, script: string) =>
  Promise.all(["db1", "db2"].map((node) => runOn(lab, node, script)));

async function cutPower(lab: LabInUse, node: string): Promise<void> {
  const heal = await lab.harness.inject(`${node}:power`);
  await heal();
  expect(await recover(lab.harness, undefined, 120)).toMatchObject({ status: "consistent" });
}

/** Cuts the power of a database that serves without its peer, and counts the acknowledged rows that are gone. */
async function countRowsLostAlone(lab: LabInUse, settings: string): Promise<number> {
  const { harness } = lab;
  await using writers = await startWriters(lab.harness, { rowsPerSecond: 200 });
  const active = await harness.active("db");
  const healStandby = await harness.inject("standby-db:host-down");
  expect(await writers.waitForWrites(60)).toBe(true);
  await runOn(lab, active.name, `mariadb -e '${settings}'`);
  expect(await writers.waitForWrites(60)).toBe(true);
  const healActive = await harness.inject(`${active.name}:power`);
  await healActive();
  await healStandby();
  expect(await writers.waitForWrites(180)).toBe(true);
  const { lost } = await writers.finish();
  expect(await recover(harness)).toMatchObject({ status: "consistent" });
  return lost;
}

export const basics: Section = {
  title: "Basics",
  scenarios: [
    {
      name: "healthy",
      groups: ["basics"],
      happens: "the cluster is built",
      holds: "it is healthy, and a second build would change nothing",
      minutes: 0.3,
      needs: "cluster",
      run: "ci",
      async play(lab) {
        expect(await lab.harness.answer("/cluster status demo")).toMatchObject({ ok: true, verdict: "consistent" });
        expect(await lab.harness.answer("/cluster plan demo")).toMatchObject({ data: { creates: 0, changes: 0 } });
      },
    },
    {
      name: "node-sizes",
      groups: ["basics"],
      happens: "the resources of each node are checked",
      holds: "each node has the memory and processors of its plan, and nginx has its limit of open files",
      minutes: 0.1,
      needs: "cluster",
      run: "ci",
      async play(lab) {
        const size = "systemd-run --pipe --quiet sh -c 'nproc; grep MemTotal /proc/meminfo'";
        expect(await runOn(lab, "lb1", size)).toMatch(/^1\nMemTotal: +1048576 kB\n$/);
        expect(await runOn(lab, "db1", size)).toMatch(/^1\nMemTotal: +2097152 kB\n$/);
        const openFiles = await runOn(
          lab,
          "lb1",
          "awk '/open files/ { print $4 }' /proc/$(pgrep -nf '^nginx: worker')/limits",
        );
        expect(Number(openFiles)).toBeGreaterThan(8192);
      },
    },
    {
      name: "no-redirects",
      groups: ["basics"],
      happens: "nodes connect to the public address",
      holds: "no node follows a redirect, which would persist after the address has moved",
      minutes: 0.1,
      needs: "cluster",
      run: "ci",
      async play(lab) {
        const script = `curl -s ${lab.address} >/dev/null; ip route show cache; cd /proc/sys/net/ipv4/conf; cat all/accept_redirects eth?/accept_redirects`;
        for (const node of ["web1", "db1"]) expect(await runOn(lab, node, script)).toMatch(/^(0\n){3}$/);
      },
    },
    {
      name: "busy-loops",
      groups: ["basics"],
      happens: "two busy loops run beside the nodes",
      holds: "the cluster is still healthy",
      minutes: 0.1,
      needs: "cluster",
      run: "ci",
      async play(lab) {
        await using cleanup = new AsyncDisposableStack();
        const loop = ["--pdeathsig", "KILL", "sh", "-c", "while :; do :; done"];
        // In sessions of their own, they do not share the raised priority of this process.
        const loops = [1, 2].map(() => spawn("setpriv", loop, { detached: true }));
        cleanup.defer(() => loops.forEach((one) => one.kill()));
        expect(await lab.harness.status()).toBe("consistent");
      },
    },
    {
      name: "late-mount",
      groups: ["basics"],
      happens: "the restart after mounting the storage is delayed",
      holds: "PHP sees the storage only after the restart",
      minutes: 0.2,
      needs: "cluster",
      run: "ci",
      async play(lab) {
        await using cleanup = new AsyncDisposableStack();
        const want = { unit: "site-single_site-pages.service", path: "/srv/www", seen: true };
        const overrides = "/run/systemd/system/nonet-content.service.d";
        const readProcess = () =>
          runOn(lab, "web2", `systemctl start ${want.unit}; systemctl show -P MainPID ${want.unit}`);
        cleanup.defer(async () => void (await runOn(lab, "web2", `rm -r ${overrides}; systemctl daemon-reload`)));
        await runOn(
          lab,
          "web2",
          `mkdir ${overrides}
      sed -n 's/^ExecStart=[^"]*"/[Service]\\nExecStart=\\n&sleep 3; /p' /etc/systemd/system/nonet-content.service >${overrides}/late.conf
      systemctl daemon-reload; systemctl restart nonet-content`,
        );
        for (const action of folderInView.apply(want, [], undefined))
          if (action.kind === "run") await runOn(lab, "web2", action.script);
        expect(statesIn(folderInView, await runOn(lab, "web2", scriptOf(folderInView, [want])), [want])).toEqual([
          want,
        ]);

        const checkedProcess = await readProcess();
        await retryAssertion(30, async () =>
          expect(await runOn(lab, "web2", "systemctl show -P SubState nonet-content")).toBe("exited\n"),
        );
        expect(await readProcess()).toBe(checkedProcess);
      },
    },
    {
      name: "touched-files",
      groups: ["basics"],
      happens: "a file is touched, gets a comment, or is edited and reverted",
      holds: "a build restarts nothing",
      minutes: 0.7,
      needs: "cluster",
      run: "ci",
      async play(lab) {
        const before = await onDatabases(lab, "systemctl show -P MainPID mariadb");
        await runOn(lab, "db1", `touch ${conf}; cp ${conf} /tmp/kept; echo 'a = 1' >>${conf}; cat /tmp/kept >${conf}`);
        await runOn(lab, "db2", `chmod 640 ${conf}; echo '# Seen by Alice.' >>${conf}`);
        const { table } = await lab.harness.answer("/cluster plan demo");
        expect(new Set(table?.rows.map(([node, item = ""]) => `${node} ${item.split(" ")[1]}`))).toEqual(
          new Set([`db2 ${conf}`]),
        );
        await lab.harness.type("/cluster build demo");
        expect(await onDatabases(lab, "systemctl show -P MainPID mariadb")).toEqual(before);
      },
    },
    {
      name: "quick-failover",
      groups: ["basics"],
      happens: "`/failover db` runs while clients write",
      holds: "no write is lost",
      minutes: 0.3,
      needs: "cluster",
      run: "ci",
      async play(lab) {
        await using writers = await startWriters(lab.harness, { rowsPerSecond: 20 });
        const standby = await lab.harness.standby("db");
        await lab.harness.type("/failover db demo");
        expect(await lab.harness.active("db")).toEqual(standby);
        const written = await writers.finish();
        expect(written).toMatchObject({ lost: 0, duplicated: 0 });
        expect(written.acknowledged).toBeGreaterThan(0);
      },
    },
    {
      name: "unsynced-data",
      groups: ["basics"],
      happens: "the active database loses power",
      holds: "the node loses unsynced data, but no acknowledged write",
      minutes: 0.8,
      needs: "cluster",
      run: "ci",
      async play(lab) {
        const { harness } = lab;
        await using writers = await startWriters(lab.harness, { rowsPerSecond: 20 });
        const active = await harness.active("db");
        await runOn(
          lab,
          active.name,
          "echo kept >/root/synced; : >/root/cached; sync /root/synced /root; echo lost >>/root/cached",
        );
        const hold = () => harness.takenOver("db", active);
        const round = await playRound({ harness, writers }, { faults: [parseFault("active-db:power")], hold });
        expect(round).toMatchObject({ ok: true, status: "consistent", skipped: [], lost: { rows: 0, files: 0 } });
        expect(round.acknowledged?.rows).toBeGreaterThan(0);
        expect(await runOn(lab, active.name, "cat /root/synced /root/cached; rm /root/synced /root/cached")).toBe(
          "kept\n",
        );
      },
    },
    {
      name: "lasting-copy",
      groups: ["basics"],
      happens: "the standby loses power after it got a new copy of the data",
      holds: "it keeps the copy",
      minutes: 1,
      needs: "cluster",
      run: "full",
      async play(lab) {
        const { harness } = lab;
        const { name } = await harness.standby("db");
        await runOn(lab, name, `mariadb -e "STOP SLAVE; SET GLOBAL replicate_ignore_db = 'x'; START SLAVE"`);
        expect((await harness.type(`/node rejoin demo ${name}`)).verdict).toContain("has a new copy");
        await cutPower(lab, name);
      },
    },
    {
      name: "lasting-file",
      groups: ["basics"],
      happens: "a node loses power after a build has created a file",
      holds: "it keeps the file",
      minutes: 0.7,
      needs: "cluster",
      run: "full",
      async play(lab) {
        const { name } = await lab.harness.standby("lb");
        await runOn(lab, name, "rm /etc/modprobe.d/nonet.conf; sync");
        await lab.harness.type("/cluster build demo");
        await cutPower(lab, name);
        expect(await runOn(lab, name, "cat /etc/modprobe.d/nonet.conf")).toContain("nf_conntrack");
      },
    },
    {
      name: "lone-database",
      groups: ["basics"],
      happens: "a database that serves alone loses power",
      holds: "it keeps every row",
      minutes: 1.3,
      needs: "cluster",
      run: "full",
      async play(lab) {
        expect(await countRowsLostAlone(lab, "DO 0")).toBe(0);
      },
    },
    {
      name: "lax-database",
      groups: ["basics"],
      happens: "a database that serves alone loses power, without Nonet's settings",
      holds: "rows are lost, so the lab's power cuts are real",
      minutes: 1.3,
      needs: "cluster",
      run: "by name",
      async play(lab) {
        // The orders of visitors would be lost too, which fails the closing check.
        await lab.countVisits(0);
        // By default the log is synced once a second, and the cut might come right after that.
        const lax = "SET GLOBAL sync_binlog = 0, innodb_flush_log_at_trx_commit = 2, innodb_flush_log_at_timeout = 30";
        expect(await countRowsLostAlone(lab, lax)).toBeGreaterThan(0);
      },
    },
    {
      name: "quick-restore",
      groups: ["basics"],
      happens: "a table is restored while visitors use the site",
      holds: "visitors lose no other data; the closing check passes",
      minutes: 1.3,
      needs: "cluster",
      run: "ci",
      async play(lab) {
        await using judge = await openJudge(lab);
        const { time, asOf } = await markMoment(judge);
        const command = `/site restore demo store ${time} replace table=notes`;
        const step = { command, replaces: ["notes"], isSeamless: true, skipsUndo: true } as const;
        expect(await playStep(lab, judge, "store", step, asOf)).toEqual([]);
        const { problems, orders } = await lab.check();
        expect(problems).toEqual({});
        expect(orders).toBeGreaterThan(0);
      },
    },
    {
      name: "failing-check",
      groups: ["basics"],
      happens: "everything that the closing check examines is broken",
      holds: "the check reports each fault",
      minutes: 3,
      needs: "cluster",
      run: "by name",
      async play(lab) {
        await using cleanup = new AsyncDisposableStack();
        const { harness } = lab;
        const change = (sign: string) =>
          harness.sql(`SET sql_log_bin = 0; UPDATE site_news.articles SET id = -id WHERE id = ${sign}1`);
        await change("");
        const orders = lab.orders.get("news") ?? [];
        orders.push("never stored");
        cleanup.defer(() => void orders.splice(orders.indexOf("never stored"), 1));
        await runOn(lab, "web2", "systemctl stop nginx");
        cleanup.defer(async () => void (await Promise.all([change("-"), runOn(lab, "web2", "systemctl start nginx")])));
        const { problems } = await lab.check(90);
        expect(Object.keys(problems)).toEqual(["unserved", "lost", "alerts", "plan", "standby", "restore"]);
      },
    },
  ],
};
