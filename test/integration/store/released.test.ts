// @module-tag ci
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { alice, bob, finishRun, openReleased, start } from "./released-bot.ts";
import { noReleases } from "./releases.ts";

/** When the store was copied; the approval that is open in it expires twelve minutes later. */
const now = Date.parse("2026-12-20T01:46:00Z");
/** The head of the audit at that time. */
const head = "3d77569fe26049361184aa704ede3a7e3cbfaf600d5336fdbf7c2768fe0d796d";

describe.skipIf(noReleases !== "")(`a store of the first release${noReleases}`, () => {
  let bot: Awaited<ReturnType<typeof openReleased>>;
  const verdictOf = async (command: string) => {
    const submitted = await bot.api.submit(command, alice);
    return submitted.kind === "answer" ? submitted.result.verdict : "";
  };
  beforeAll(async () => {
    vi.useFakeTimers({ now, toFake: ["Date"], shouldAdvanceTime: true });
    bot = await openReleased();
  }, 300_000);
  afterAll(async () => {
    try {
      await bot.close();
    } finally {
      vi.useRealTimers();
    }
  });

  test("runs, notices, secrets and the state of monitoring are there, and the audit is unbroken", async () => {
    const { api, state } = bot;
    const { runs, ended, clusters } = await api.getOverview(alice);
    expect(clusters).toEqual(["demo"]);
    expect(runs.map(({ playbook, state }) => `${playbook}: ${state}`)).toEqual([
      "failover db: waiting",
      "scale: queued",
      "node reboot: queued",
    ]);
    expect(ended.map(({ playbook, state }) => `${playbook}: ${state}`)).toEqual([
      "inspect replication: done",
      "web restart: done",
      "build: done",
    ]);
    expect(await verdictOf(`/audit verify ${head}`)).toMatch(/^unbroken: 1\d\d records/);
    const notices = await state.store.all("select title from notices order by first_at limit 4");
    expect(notices.map(({ title }) => title)).toEqual([
      "build demo, started by alice, ended",
      "web restart demo, started by alice, ended",
      "The audit of today",
      "inspect replication demo, started by alice, ended",
    ]);
    const nodes = Object.entries((await state.clusters.inventory("demo"))?.nodes ?? {});
    expect(nodes).toHaveLength(9);
    for (const [name, { hostKey, os }] of nodes) {
      expect(os).toBe("debian12");
      expect((await state.vault.hostKey("demo", name)).publicKey).toBe(hostKey);
    }
    expect(await state.monitor.round("demo")).toMatchObject({
      nodes: 9,
      snapshot: { ok: true, drawing: { kind: "topology", nodes: { length: 9 } } },
      schedules: expect.arrayContaining([expect.objectContaining({ name: "disks" })]),
    });
    expect(await state.snapshots.last("demo", "replication")).toMatchObject({ at: "2026-12-20T01:45:34.267Z" });
  });

  test(
    "the failover that waits for an approval gets it, and the queued runs finish",
    { timeout: 120_000 },
    async () => {
      const { runs } = await bot.api.getOverview(alice);
      for (const { id, playbook } of runs) {
        const { result, questions } = await finishRun(bot.api, id, bob);
        expect({ playbook, ...result }).toMatchObject({ playbook, ok: true });
        expect(questions).toEqual([`${id}:1`]);
      }
      expect((await bot.api.getOverview(alice)).runs).toEqual([]);
      expect(await verdictOf(`/audit verify ${head}`)).toMatch(/^unbroken/);
    },
  );

  test("the machines stay on Debian 12, and new ones get it", async () => {
    expect((await bot.state.clusters.blueprint("demo"))?.os).toBeUndefined();
    const { result } = await finishRun(bot.api, await start(bot.api, "/cluster scale demo web 4"), alice);
    expect(result).toMatchObject({ ok: true });
    expect((await bot.state.clusters.inventory("demo"))?.nodes["web4"]?.os).toBe("debian12");
  });

  test("its extension runs", async () => {
    const { result } = await finishRun(bot.api, await start(bot.api, "/web restart demo"), alice);
    expect(result).toMatchObject({
      ok: true,
      verdict: "PHP runs anew on 4 web servers of demo; all of them serve.",
    });
  });
});
