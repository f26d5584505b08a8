// @module-tag ci
import { type PairStatus } from "#cluster/pair/ops/facts/pacemaker-status.ts";
import { beforeEach, describe, expect, it } from "vitest";
import type { DatabaseState } from "#cluster/database/ops/facts/database.ts";
import type { DiskUse, DrbdState } from "#cluster/storage/ops/facts/drbd.ts";
import { builtRejoinStage } from "./rejoin-harness.ts";

const harness = await builtRejoinStage();

const failed = async (text: string) => {
  const { card, result } = await harness.type(text);
  return `${result.verdict} ${JSON.stringify(card.facts)}`;
};
/** On simulated nodes the first of a pair is the one that does its work. */
const database = (node: string, written: string) =>
  harness.play().told.set(`${node} database state`, (state: DatabaseState | null) => state && { ...state, written });

describe("/node rejoin", () => {
  it("changes nothing for a healthy node, and refuses the active one", async () => {
    expect(await failed("/node rejoin demo db1")).toContain("To rejoin db2: /node rejoin demo db2.");
    expect(harness.play().changes).toEqual([]);
    const { asked, result } = await harness.type("/node rejoin demo db2");
    expect([asked, result.ok]).toEqual([[], true]);
    expect(harness.play().changes.filter((what) => /takes|replication|copy/.test(what))).toEqual([]);
  });

  it("offers no second attempt after a refusal, and says what to wait for while Linode repairs the host", async () => {
    const refused = await harness.type("/node rejoin demo db1");
    expect(refused.result.data).toMatchObject({ code: "is_active" });
    expect(refused.card.actions).toEqual([]);
    harness.play().statuses.set("db1", "stopped");
    const { result, card } = await harness.type("/node rejoin demo db1");
    expect(result.data).toMatchObject({ code: "host_down", changed: 0 });
    expect(card.nextStep).toMatch(/Linode is repairing the host of db1.*\/node confirm-dead demo db1/);
    expect(card.actions).toEqual([]);
  });

  it("says in its plan that the site is down while both databases are off, and is listed as it has ended", async () => {
    for (const name of ["db1", "db2"]) await harness.switchOff(name);
    const { asked, card } = await harness.type("/node rejoin demo db1");
    expect(asked[0]?.question?.fields).toContainEqual(["Impact", expect.stringMatching(/^The site is down now/)]);
    expect(card.state).toBe("failed");
    const result = await harness.answer("/runs list");
    expect(result.table?.rows[0]).toEqual(expect.arrayContaining(["/node rejoin demo db1", "problems"]));
    expect(result.data).toMatchObject({
      runs: expect.arrayContaining([expect.objectContaining({ state: "done", ok: false })]),
    });
  });

  it("shows both databases after one has come back, and says in a sentence what has changed", async () => {
    await harness.switchOff("db2");
    const isCutOff = (state: DatabaseState | null) =>
      state?.source && { ...state, source: { ...state.source, receives: "Connecting" } };
    harness.play().told.set("db1 database state", isCutOff);
    harness.play().changed = () => void harness.play().told.delete("db1 database state");
    harness.play().held.set("db2 replication", { running: false });
    const { result } = await harness.type("/node rejoin demo db2");
    expect(result.diff).toContainEqual(expect.stringMatching(/^\s+db1\s+db2$/));
    expect(result.text).toMatch(/^Replication is healthy again\. Before this run: db/m);
    expect(result.text).not.toMatch(/firewall/i);
  });

  it("boots a database that missed writes, and waits until it has caught up", async () => {
    await harness.switchOff("db2");
    database("db1", "1-1-9");
    harness
      .play()
      .told.set("db2 database state", (state: DatabaseState | null) => state && { ...state, written: "1-1-7" });
    harness.play().changed = (what) => void (what === "db1 replication" && database("db2", "1-1-9"));
    harness.play().held.set("db1 replication", { running: false });
    const { result, asked, card } = await harness.type("/node rejoin demo db2");
    expect(asked).toHaveLength(1);
    expect(asked[0]?.question?.text).toMatch(/^Boots db2\. .*Then compares both databases/);
    expect(JSON.stringify(card.checklist)).toContain("db2 lacks 2 transactions of db1 (1-1-8 to 1-1-9).");
    expect(result).toMatchObject({ ok: true });
    expect(result.verdict).toContain(
      "db2 is back in service: db2 caught up with db1, and replication runs in both directions.",
    );
    expect(harness.play().changes).not.toContain("db2 takes a copy");
  });

  it("sees that a database has caught up while the active one keeps getting writes", async () => {
    await harness.switchOff("db2");
    let writes = 0;
    // Each write is on both databases at once, and there is another one before each read.
    const withTraffic = (state: DatabaseState | null) => {
      const position = `1-1-${(writes += 1)}`;
      return state && { ...state, written: position, applied: position };
    };
    for (const node of ["db1", "db2"]) harness.play().told.set(`${node} database state`, withTraffic);
    const { result } = await harness.type("/node rejoin demo db2");
    expect(result.verdict).toContain("db2 caught up with db1");
  });

  const applyError = { code: 1032, text: "Can't find record in 'orders'" };
  it.each(["at once", "while it catches up"])("offers the repair if replication stops again %s", async (moment) => {
    await harness.switchOff("db2");
    database("db1", "1-1-9");
    const stop = (state: DatabaseState | null) =>
      state?.source && { ...state, written: "1-1-7", source: { ...state.source, applies: "No", applyError } };
    harness.play().told.set("db2 database state", stop);
    const hold = () => harness.play().held.set("db2 replication", { running: false, applyError });
    if (moment === "at once") harness.play().changed = hold;
    if (moment === "at once") hold();
    const { result } = await harness.type("/node rejoin demo db2");
    expect(result).toMatchObject({ ok: false, verdict: expect.stringContaining("error 1032") });
    expect(result.next?.[0]?.command).toBe("/repair standby demo");
  });

  describe("with data that only this node has", () => {
    beforeEach(async () => {
      await harness.switchOff("db2");
      database("db1", "1-1-9");
      let [written, runs] = ["1-1-9,2-2-3", true];
      harness
        .play()
        .told.set("db2 database state", (state: DatabaseState | null) =>
          runs && state ? { ...state, written } : null,
        );
      harness.play().told.set("db1 orphans", () => ({
        rows: [{ table: "site.orders", verb: "INSERT INTO", count: 3 }],
        statements: 0,
      }));
      harness.play().changed = (what, want) => {
        if (what === "db1 resource ban") runs = want["banned"] === false;
        if (what === "db2 database copy") written = "1-1-9";
      };
    });

    it("saves and shows that data, and changes nothing without an approval", async () => {
      const { result, asked } = await harness.type("/node rejoin demo db2", ["yes", "no"]);
      expect(asked[1]?.question?.text).toContain("Replace all data of db2 with a copy of db1? 3 transactions of db2");
      expect(asked[1]?.question?.approveWith).toBe("demo");
      expect(asked[1]?.facts).toContainEqual(["only on db2", "3 (2-2-1 to 2-2-3)"]);
      expect(asked[1]?.table?.rows).toContainEqual(["site.orders", "insert into", "3"]);
      expect(harness.play().changes.filter((what) => what.includes("takes"))).toEqual([
        "db1 takes a file",
        "db2 takes a file",
      ]);
      expect(result.ok).toBe(false);
      expect(result.verdict).toMatch(
        /db2 is running, but not replicating.*\/var\/lib\/nonet\/orphans\/db2-.*with a copy on db1/,
      );
    });

    it("says before the approval what its logs no longer have", async () => {
      harness.play().told.set("db2 database copy", (size: object) => ({ ...size, start: "1-1-9,2-2-2" }));
      const { asked } = await harness.type("/node rejoin demo db2", ["yes", "no"]);
      expect(asked[1]?.question?.text).toMatch(
        /1 transaction of db2 will remain.* 2 transactions will be lost permanently/,
      );
      expect(asked[1]?.facts).toContainEqual(["not saved", "2 (2-2-1 to 2-2-2)"]);
    });

    it("replaces its data with a copy after an approval, and says what is left to do", async () => {
      const { result, card } = await harness.type("/node rejoin demo db2");
      expect(card.nextStep).toMatch(
        /review the writes in \/var\/lib\/nonet\/orphans\/db2-\S+ on db1, which are missing/,
      );
      expect(result.verdict).toContain("db2 has a new copy of db1");
      expect(result.ok).toBe(true);
      const { changes } = harness.play();
      expect(changes.slice(changes.indexOf("db2 takes a copy") - 1, changes.indexOf("db2 takes a copy") + 3)).toEqual([
        "db1 resource ban mariadb-clone on db2",
        "db2 takes a copy",
        "db2 database copy /var/lib/mysql",
        "db1 resource ban mariadb-clone on db2",
      ]);
    });
  });

  describe("after a split brain of the disks", () => {
    let parted = true;
    const both = (change: Partial<DrbdState>) => {
      parted = true;
      for (const node of ["nfs1", "nfs2"]) {
        harness
          .play()
          .told.set(`${node} drbd state`, (state: DrbdState) =>
            parted
              ? { ...state, connection: "StandAlone", peerDisk: "DUnknown", ...(node === "nfs2" ? change : {}) }
              : state,
          );
        harness.play().held.set(`${node} disk connection`, { linked: false });
      }
      harness.play().changed = (what, want) => {
        if (what === "nfs1 disk connection" && want["linked"] === true) parted = false;
      };
    };

    it("asks twice for the cluster's name, then synchronises one side from the other", async () => {
      both({});
      const { asked, result } = await harness.type("/node rejoin demo nfs2");
      expect(asked.map(({ question }) => question?.approveWith).slice(1)).toEqual(["demo", "demo"]);
      expect(asked[1]?.question?.text).toContain("Discard the changes of nfs2 and keep those of nfs1?");
      expect(asked[2]?.question?.text).toContain(
        "Everything written on nfs2 since the split will be lost permanently.",
      );
      expect(result.verdict).toContain("both disks are up to date");
      expect(harness.play().changes.filter((what) => what.includes("disk connection"))).toEqual([
        "nfs2 disk connection r0 down",
        "nfs2 disk connection r0 up",
        "nfs1 disk connection r0 up",
      ]);
    });

    it("goes on although the outdated side has no promotion score yet", async () => {
      both({ disk: "Outdated" });
      for (const node of ["nfs1", "nfs2"]) {
        harness
          .play()
          .told.set(`${node} pacemaker status`, (status: PairStatus) =>
            parted ? { ...status, promotable: ["nfs1"] } : status,
          );
      }
      const before = { ...harness.play() };
      const holdBack = () =>
        before.held.set("nfs2 pacemaker obstacles", { node: "nfs2", obstacles: ["no promotion score"], bans: [] });
      holdBack();
      harness.play().changed = (...given) => {
        before.changed(...given);
        holdBack();
      };
      const { result } = await harness.type("/node rejoin demo nfs2");
      expect(result.verdict).toContain("both disks are up to date");
    });

    it("deletes nothing if one answer rejects, or if the disk is in use", async () => {
      both({});
      const { result } = await harness.type("/node rejoin demo nfs2", ["yes", "demo", "no"]);
      expect(result.verdict).toContain(
        "the disks have diverged (split-brain) and nobody chose which to keep; both disks are unchanged",
      );
      harness.play().told.set("nfs2 disk use", (use: DiskUse) => ({ ...use, mounted: true }));
      expect(await failed("/node rejoin demo nfs2")).toContain("the disk is mounted on nfs2");
      expect(harness.play().changes.filter((what) => what.includes("disk connection"))).toEqual([]);
    });
  });

  it("reconnects a web server, and checks that it serves pages", async () => {
    await harness.switchOff("web2");
    const { result } = await harness.type("/node rejoin demo web2");
    expect(result).toMatchObject({ ok: true, verdict: "web2 is back in service: it serves the page." });
  });
});

describe("/node confirm-dead", () => {
  const command = "/node confirm-dead demo db2";
  it("refuses a node that answers, or is not waited for", async () => {
    expect(await failed(command)).toContain("it answers over SSH");
    expect(await failed("/node confirm-dead demo web1")).toContain("it is not part of a pair");
    await harness.switchOff("db2");
    harness.play().silent.clear();
    expect(await failed(command)).toContain("it answers over SSH");
    harness.play().silent.add("db2");
    harness
      .play()
      .told.set("db1 wire", (answers: object) =>
        Object.fromEntries(Object.keys(answers).map((address) => [address, ["f2:3c:00:00:00:01"]])),
      );
    expect(await failed(command)).toContain("it answers db1 on the VLAN");
    harness.play().told.clear();
    harness.play().held.set("db1 node death", { node: "db2", awaited: false });
    expect((await harness.type(command)).asked).toEqual([]);
    expect(harness.play().changes).toEqual([]);
  });

  it("takes a stopped machine for off, but only while another node answers on the VLAN", async () => {
    for (const name of ["db2", "lb1", "lb2", "nfs1", "nfs2"]) harness.play().silent.add(name);
    harness.play().statuses.set("db2", "stopped");
    harness.play().held.set("db1 node death", { node: "db2", awaited: true });
    expect(await failed(command)).toContain(
      "db1 gets no answer from any other node on the VLAN either, so the missing answer proves nothing",
    );
    harness.play().silent.delete("nfs2");
    const { asked } = await harness.type(command);
    expect(asked[0]?.question?.text).toContain("Linode reports db2 as stopped, and it answers neither over SSH nor");
    expect(harness.play().changes).toEqual(["db1 accepted loss db2", "db1 node death db2"]);
  });

  describe("for a machine that Linode reports as running", () => {
    beforeEach(() => {
      harness.play().silent.add("db2");
      harness.play().statuses.set("db2", "running");
      harness.play().held.set("db1 node death", { node: "db2", awaited: true });
    });

    it("says what is known and what can be lost, and listens before it confirms", async () => {
      const asks = countAsks(Infinity);
      const { asked, result } = await harness.type(command);
      const question = asked[0]?.question;
      expect(question?.approveWith).toBe("demo");
      expect(question?.text).toContain(
        "Linode reports db2 as running, but it answers neither over SSH nor on the VLAN",
      );
      expect(question?.text).toContain(
        "If db2 is in fact running, both nodes can accept writes, and one node's writes",
      );
      expect(harness.play().changes).toEqual(["db1 accepted loss db2", "db1 node death db2"]);
      expect(asks()).toBeGreaterThan(18);
      expect(result.verdict).toContain("db1 is active without db2");
    });

    it("changes nothing once the node is heard", async () => {
      countAsks(8);
      const { asked, result } = await harness.type(command);
      expect(asked).toHaveLength(1);
      expect(result.verdict).toContain("it answers db1 on the VLAN");
      expect(harness.play().changes).toEqual([]);
    });

    /** Counts how often db1 asks for db2 on the VLAN, where db2 answers after so many times. */
    function countAsks(silentFor: number): () => number {
      const address = "10.10.0.22";
      let asks = 0;
      harness.play().told.set("db1 wire", (replies: object) => {
        if (!(address in replies)) return replies;
        asks += 1;
        return asks > silentFor ? { ...replies, [address]: ["f2:3c:00:00:00:01"] } : replies;
      });
      return () => asks;
    }
  });

  it("confirms it to Pacemaker after all checks and an approval, and suggests the rejoin", async () => {
    harness.play().silent.add("db2");
    harness.play().held.set("db1 node death", { node: "db2", awaited: true });
    const { asked, result } = await harness.type(command);
    expect(asked[0]?.question?.approveWith).toBe("demo");
    expect(harness.play().changes).toEqual(["db1 accepted loss db2", "db1 node death db2"]);
    expect(result.next).toEqual([{ command: "/node rejoin demo db2", label: "Rejoin db2" }]);
  });
});
