// @module-tag ci
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { runScript, sh } from "#core/cluster/shell.ts";
import type { Difference, FencingToken } from "#core/cluster/target.ts";
import type { RoundTrip } from "#ssh/connection.ts";
import { createFleet } from "#ssh/fleet.ts";
import type { SshTarget } from "#ssh/target.ts";
import { doing, failure, fencingToken } from "./helpers.ts";
import { createSshd, noSshd, type Sshd } from "#test/harness/nodes/sshd.ts";

const { signal } = new AbortController();
const nothing = doing(runScript(sh`true`));

describe.skipIf(noSshd !== undefined)(
  `who may change a node behind a real sshd${noSshd === undefined ? "" : ` (${noSshd})`}`,
  () => {
    let sshd: Sshd;
    let folder = "";
    let count = 0;
    let trips: RoundTrip[] = [];
    const at = (name: string) => join(folder, name);
    const log = () => readFileSync(at("log"), "utf8").trim().split("\n");

    beforeAll(async () => {
      sshd = await createSshd();
      await sshd.start();
    });
    beforeEach(() => {
      trips = [];
      folder = join(sshd.folder, `node ${(count += 1)}`);
    });
    afterAll(() => sshd.remove());

    /** A bot of its own: another connection to the same node. */
    function bot(over: Sshd = sshd): SshTarget {
      const fleet = createFleet({ key: over.key, user: over.user, folder, onRoundTrip: (trip) => trips.push(trip) });
      onTestFinished(() => fleet.close());
      return fleet.target({ name: "db1", host: "127.0.0.1", port: over.port, hostKey: over.hostKey });
    }
    /** Waits on the node until a process waits for its lock, or has got past it. `/proc/locks` is empty in containers. */
    const inLine = sh`waits() {
  for name in $(grep -lsx flock /proc/[0-9]*/comm); do [ ! "\${name%comm}fd/9" -ef lock ] || return 0; done
  return 1
}
until waits || grep -qx second log; do sleep 0.02; done`;
    const waiting = (target: SshTarget) => target.exec(sh`cd ${folder}; eval ${inLine}`, { signal });
    /** An action that has begun once `begun` could be read, and ends once `end` was written. */
    const held = () =>
      doing(
        runScript(
          sh`cd ${folder}; trap '' TERM; mkfifo begun end; echo first >>log; echo >begun; read _ <end; echo ended >>log`,
        ),
      );
    const begun = (target: SshTarget) =>
      target.exec(sh`cd ${folder} || exit; until [ -p begun ]; do sleep 0.02; done; cat begun`, { signal });
    const end = (target: SshTarget) => target.exec(sh`echo >${at("end")}`, { signal });
    const second = () => doing(runScript(sh`echo second >>${at("log")}`));

    test("applies that come at once wait for one another, and none costs another round trip", async () => {
      const alone = doing(
        runScript(sh`mkdir ${at("alone")} && sleep 0.05 && rmdir ${at("alone")} && echo done >>${at("log")}`),
      );
      const bots = [bot(), bot()];
      await Promise.all([...bots, ...bots, ...bots, ...bots].map((one) => one.apply(alone, { signal, fencingToken })));
      expect(log()).toHaveLength(8);
      expect(trips.filter(({ kind }) => kind === "run")).toHaveLength(8);
    });

    test("what is left of an apply whose connection was killed holds up the next one until it has ended", async () => {
      const own = await createSshd();
      onTestFinished(() => own.remove());
      await own.start();
      const killed = failure(bot(own).apply(held(), { signal, fencingToken }));
      const other = bot();
      await other.exec(sh`mkdir -p ${folder}`, { signal });
      await begun(other);
      await own.kill();
      expect(await killed).toMatchObject({ code: "connection_lost" });
      const next = other.apply(second(), { signal, fencingToken });
      await waiting(other);
      expect(log()).toEqual(["first"]);
      await end(other);
      await next;
      expect(log()).toEqual(["first", "ended", "second"]);
    });

    test("an apply that waits too long names the run that is at work", async () => {
      const other = bot();
      await other.exec(sh`mkdir -p ${folder}`, { signal });
      const first = bot().apply(held(), { signal, fencingToken });
      await begun(other);
      const late = await failure(
        other.apply(second(), { signal, fencingToken: { ...fencingToken, run: "run-2" }, deadlineMs: 15_000 }),
      );
      expect(late).toMatchObject({ code: "node_busy", node: "db1", state: "None of 1 action was done." });
      expect(late.message).toMatch(
        /^This node is still being changed after \d+ s, by run run-1 of alice, whose change began \d+ s ago\.$/,
      );
      await end(other);
      await first;
      expect(log()).toEqual(["first", "ended"]);
    });

    test("a change under way that is cancelled while it waits was not begun", async () => {
      const first = bot();
      const other = bot();
      await other.exec(sh`mkdir -p ${folder}`, { signal });
      const long = first.apply(held(), { signal, fencingToken });
      await begun(other);
      const stop = new AbortController();
      const stopped = failure(bot().apply(second(), { signal: stop.signal, fencingToken }));
      await waiting(other);
      stop.abort();
      expect(await stopped).toMatchObject({
        code: "cancelled",
        message: "The command was cancelled during the wait for the change lock.",
        state: "None of 1 action was done.",
      });
      await end(other);
      await long;
      await first.apply(nothing, { signal, fencingToken });
      expect(log()).toEqual(["first", "ended"]);
    });

    test("an instance that lost its run is refused, and so is one that lost it before another run began", async () => {
      const zombie = bot();
      const successor = bot();
      await zombie.apply(nothing, { signal, fencingToken });
      await successor.apply(nothing, { signal, fencingToken: { ...fencingToken, epoch: 2 } });
      const lost = await failure(zombie.apply(second(), { signal, fencingToken }));
      expect(lost).toMatchObject({ code: "superseded", node: "db1", state: "None of 1 action was done." });
      expect(lost.message).toMatch(/^Another instance of the bot has taken over this run/);
      await successor.apply(nothing, {
        signal,
        fencingToken: { ...fencingToken, run: "run-2", epoch: 3, actor: "bob" },
      });
      const outdated = await failure(zombie.apply(second(), { signal, fencingToken: { ...fencingToken, epoch: 2 } }));
      expect(outdated).toMatchObject({ code: "superseded" });
      expect(outdated.message).toContain("run run-2 of bob");
      expect(existsSync(at("log"))).toBe(false);
    });

    test("a run that is taken over between two round trips of an apply stops there", async () => {
      const port = sshd.port;
      const other = bot();
      await other.exec(sh`mkdir -p ${folder}; mkfifo ${at("go")}`, { signal });
      // The other one's script stands in line before the second half does.
      const half = doing(
        runScript(sh`echo first >>${at("log")}; read _ <${at("go")}`),
        { kind: "prove", port },
        ...actions(),
      );
      const torn = failure(bot().apply(half, { signal, fencingToken }));
      await other.exec(sh`until grep -qx first ${at("log")} 2>/dev/null; do sleep 0.02; done`, { signal });
      const successor = other.apply(nothing, { signal, fencingToken: { ...fencingToken, epoch: 2 } });
      await waiting(other);
      await other.exec(sh`echo >${at("go")}`, { signal });
      await successor;
      expect(await torn).toMatchObject({
        code: "superseded",
        state: "2 of 3 actions were done; the rest was not.",
      });
      expect(log()).toEqual(["first"]);
    });
    const actions = () => [runScript(sh`echo second >>${at("log")}`)];

    test("a bot with another store is refused and told whose the node is and how to go on", async () => {
      await bot().apply(nothing, { signal, fencingToken: { ...fencingToken, actor: "al $(id) 'ice'\u001b[31m" } });
      const stranger: FencingToken = { run: "run-9", epoch: 99, storeId: "store-2", actor: "mallory" };
      const other = bot();
      const refused = await failure(other.apply(second(), { signal, fencingToken: stranger }));
      expect(refused).toMatchObject({ code: "node_claimed", node: "db1", state: "None of 1 action was done." });
      expect(refused.message).toMatch(/: run run-1 of al \$\(id\) 'ice' changed it \d+ s ago\.$/);
      expect(refused.hint).toContain("delete /run/nonet/fence on db1");
      expect(existsSync(at("log"))).toBe(false);
      await other.exec(sh`rm ${at("fence")}`, { signal });
      await other.apply(second(), { signal, fencingToken: stranger });
      expect(log()).toEqual(["second"]);
    });

    test("after a crash the next run of the same store goes on; what cannot be read lets nobody pass", async () => {
      await bot().apply(nothing, { signal, fencingToken });
      await bot().apply(second(), { signal, fencingToken: { ...fencingToken, run: "run-2", epoch: 2 } });
      expect(log()).toEqual(["second"]);
      writeFileSync(at("fence"), "gibberish\n");
      expect(await failure(bot().apply(second(), { signal, fencingToken }))).toMatchObject({ code: "action_failed" });
      expect(log()).toEqual(["second"]);
    });

    const ofSite = (site: string, epoch: number, isBesideBuild = false) => ({
      signal,
      fencingToken: { ...fencingToken, run: `run-${epoch}`, epoch, scope: { sites: [site], isBesideBuild } },
    });
    const ofOneSite = (differences: readonly Difference[]) =>
      differences.map(({ item, ...rest }) => ({ ...rest, item: { ...item, isOfOneSite: true as const } }));
    /** The locks that a further change could not take now. */
    const listTaken = async (target: SshTarget) => {
      const script = sh`cd ${folder}; for lock in lock lock-sites lock.*; do flock -n "$lock" true || echo "$lock"; done`;
      return (await target.exec(script, { signal })).stdout.trim().split("\n");
    };

    test("a long change of one site holds up its own site and the cluster, and no other site", async () => {
      const other = bot();
      await other.exec(sh`mkdir -p ${folder}`, { signal });
      const build = bot().apply(ofOneSite(held()), ofSite("blog", 1));
      await begun(other);
      await other.apply(second(), ofSite("shop", 2));
      expect(await listTaken(other)).toEqual(["lock-sites", "lock.blog"]);
      await end(other);
      await build;
      expect(log()).toEqual(["first", "second", "ended"]);
    });

    test("changes of what sites share wait for one another", async () => {
      const other = bot();
      await other.exec(sh`mkdir -p ${folder}`, { signal });
      const reload = bot().apply(held(), ofSite("blog", 1));
      await begun(other);
      const next = other.apply(second(), ofSite("shop", 2));
      await waiting(other);
      await end(other);
      await Promise.all([reload, next]);
      expect(log()).toEqual(["first", "ended", "second"]);
    });

    test("a pause neither waits for a build of the cluster nor supersedes it", async () => {
      const other = bot();
      await other.exec(sh`mkdir -p ${folder}`, { signal });
      const build = bot().apply(held(), { signal, fencingToken });
      await begun(other);
      await other.apply(ofOneSite(second()), ofSite("shop", 2, true));
      await end(other);
      await build;
      await other.apply(nothing, { signal, fencingToken });
      expect(log()).toEqual(["first", "second", "ended"]);
    });

    test("a run apart neither waits for other runs nor supersedes them, and obeys its own kind and the store", async () => {
      const other = bot();
      const apart = (epoch: number, { storeId } = fencingToken) => ({
        signal,
        fencingToken: { ...fencingToken, epoch, storeId, isApart: true },
      });
      await other.exec(sh`mkdir -p ${folder}`, { signal });
      const restore = bot().apply(held(), ofSite("shop", 1));
      await begun(other);
      await other.apply(second(), apart(5));
      await end(other);
      await restore;
      expect(log()).toEqual(["first", "second", "ended"]);
      await other.apply(nothing, ofSite("shop", 1));
      await other.apply(nothing, { signal, fencingToken: { ...fencingToken, epoch: 2 } });
      await other.apply(nothing, { signal, fencingToken: { ...fencingToken, epoch: 9 } });
      await other.apply(nothing, apart(5));
      expect((await failure(other.apply(nothing, apart(4)))).code).toBe("superseded");
      const stranger = apart(6, { ...fencingToken, storeId: "store-2" });
      expect((await failure(other.apply(nothing, stranger))).code).toBe("node_claimed");
    });

    test("epochs count among the runs that cannot overlap, also on a node that release 0.4.0 has changed", async () => {
      const node = bot();
      await node.exec(sh`mkdir -p ${folder}; echo run-0 3 ${fencingToken.storeId} 0 alice >${at("fence")}`, { signal });
      const refuse = async (options: Parameters<SshTarget["apply"]>[1]) =>
        (await failure(node.apply(nothing, options))).code;
      expect(await refuse(ofSite("blog", 2))).toBe("superseded");
      await node.apply(nothing, ofSite("shop", 6));
      await node.apply(nothing, ofSite("blog", 4));
      expect(await refuse(ofSite("shop", 5))).toBe("superseded");
      expect(await refuse(ofSite("shop", 5, true))).toBe("superseded");
      expect(await refuse({ signal, fencingToken: { ...fencingToken, epoch: 5 } })).toBe("superseded");
      const stranger = { signal, fencingToken: { ...ofSite("shop", 1).fencingToken, storeId: "store-2" } };
      expect(await refuse(stranger)).toBe("node_claimed");
      await node.exec(sh`rm ${at("fence")}`, { signal });
      await node.apply(nothing, stranger);
    });

    test("nothing is changed without a fence, and reading needs none", async () => {
      await expect(bot().apply(second(), { signal })).rejects.toThrow(
        "A change of db1 was attempted outside of a run.",
      );
      expect(trips).toEqual([]);
      expect(await bot().read([], { signal })).toEqual([]);
    });
  },
);
