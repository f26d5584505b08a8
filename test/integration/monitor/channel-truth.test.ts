// @module-tag ci
import { expect, test } from "vitest";
import { freshDir, never } from "#test/harness/engine.ts";
import { FakeNotifier } from "#test/harness/bot/fake-notifier.ts";
import { onBothStores } from "#test/harness/store/stores.ts";
import type { DatabaseState } from "#cluster/database/ops/facts/database.ts";
import type { FirewallState } from "#cluster/firewall/ops/facts/firewall.ts";
import type { Card, PlainCard } from "#core/cards/card.ts";
import type { Delivery, TextMessage } from "#core/run/notifier.ts";
import { OpsError } from "#core/util/errors.ts";
import { minuteMs } from "#core/util/time-units.ts";
import type { StorageLocation } from "#store/state.ts";
import { routing } from "../engine/notice-routes.ts";
import { cutPower } from "./incident-stage.ts";
import { failOver, openWatched } from "./monitored-bot.ts";

/** A message outside of threads: a card as it is now, or a line. */
type Shown = { readonly card?: PlainCard | undefined; readonly line?: string; readonly mentions: readonly string[] };

class Channel extends FakeNotifier {
  readonly #shown: (() => Shown)[] = [];

  override async post(card: Card, delivery: Delivery): Promise<string> {
    const id = await super.post(card, delivery);
    const message = this.messages.find((one) => one.id === id);
    this.#shown.push(() => ({ card: message?.cards.at(-1), mentions: message?.mentions ?? [] }));
    return id;
  }

  override async reply(message: TextMessage, messageId: string, delivery: Delivery): Promise<void> {
    await super.reply(message, messageId, delivery);
    if (message.tone === "result") this.#shown.push(() => ({ line: message.text, mentions: message.mentions }));
  }

  read = (): Shown[] => this.#shown.map((read) => read());
}

async function openChannel(place: StorageLocation = { stateDir: freshDir(), databaseUrl: null }, blueprint = {}) {
  const notifier = Object.assign(new Channel(), { kind: "slack" });
  let work = async (): Promise<void> => undefined;
  const routesFor = routing({ channel: "ops", on: ["watch", "failed"], mention: ["alice"] });
  const watched = await openWatched(place, {
    notifier,
    routesFor,
    blueprint,
    changeName: "failover db",
    change: () => work(),
  });
  await watched.look();
  return {
    ...watched,
    /** The channel, once all is delivered. */
    async read(this: void): Promise<Shown[]> {
      const due =
        "select id from outbox where place = 'slack:C1' and delivered_at is null and failed is null and (kind <> 'line' or next_at = 0)";
      await expect.poll(() => watched.state.store.all(due), { timeout: 5000 }).toEqual([]);
      return notifier.read();
    },
    /** A run, called `/failover db demo`, that does this. */
    async run(this: void, change: () => unknown): Promise<void> {
      work = async () => void (await change());
      watched.clock.pass(1000);
      const { runId } = await watched.engine.start(watched.failover, { cluster: "demo" }, "bob", ["slack:C1"]);
      await watched.engine.finished(runId, never);
    },
  };
}

const listLabels = (shown: Shown | undefined) => shown?.card?.actions.map(({ label }) => label);

test("the loss of both databases beside an open alert is a new card, which calls people", async () => {
  const { nodes, look, clock, read } = await openChannel();
  nodes.tell<FirewallState>("db1", "packet filter", (state) => ({ ...state, lacksLoader: true }));
  clock.pass(5 * minuteMs);
  await look(16);
  const { length } = await read();
  expect(length).toBe(1);
  for (const node of ["db1", "db2"]) cutPower(nodes, node);
  await look(2);
  const [old, ...news] = await read();
  expect(news).toMatchObject([
    { card: { sign: "alarm", impact: expect.stringMatching(/not served/) }, mentions: ["alice"] },
  ]);
  expect(listLabels(news[0])?.[0]).toBe("Rejoin db1");
  expect(listLabels(old)).toEqual([]);
});

test("a node that fails again right after its repair gets a new card, each time", async () => {
  const { nodes, look, read, run, engine } = await openChannel();
  for (let cut = 0; cut < 4; cut += 1) {
    const { length } = await read();
    cutPower(nodes, "db2");
    await look(2);
    expect((await read()).slice(length).map((shown) => listLabels(shown)?.[0])).toEqual(["Rejoin db2"]);
    await run(() => nodes.heal());
    await look();
  }
  await look(8);
  expect((await read()).filter(({ card }) => card?.actions.some(({ label }) => label === "Rejoin db2"))).toEqual([]);
  expect(await engine.notices.open()).toEqual([]);
});

test("a run does not hide the loss of a machine that it leaves running, and its result names that", async () => {
  const { nodes, look, read, run } = await openChannel();
  await run(async () => {
    failOver({ nodes });
    cutPower(nodes, "db2");
    await look(2);
    expect((await read()).map(listLabels)).toContainEqual(expect.arrayContaining(["Rejoin db2"]));
  });
  await look();
  const shown = await read();
  expect(shown.at(-1)?.line).toMatch(/^(⚠️|🚨) moved\n.*db2 is offline.*\/node rejoin demo db2$/);
  expect(JSON.stringify(shown)).not.toContain("No action is needed");
});

test("the result of a repair waits for monitoring, and does not name what it has repaired", async () => {
  const { nodes, look, read, run } = await openChannel();
  cutPower(nodes, "web1");
  await look(2);
  await run(() => nodes.heal());
  await look();
  const shown = await read();
  expect(shown.find(({ card }) => card?.verdict === "moved")?.card?.nextStep).toBe("No action is needed.");
  expect(JSON.stringify(shown)).not.toContain("Still wrong");
});

test("an all-clear and a new card name the node that is still off", async () => {
  const { nodes, look, read } = await openChannel();
  cutPower(nodes, "lb2");
  await look(2);
  cutPower(nodes, "web1");
  await look(2);
  expect((await read()).at(-1)?.card?.facts).toContainEqual(["also wrong", "lb2 is offline at Linode"]);
  nodes.dead.delete("web1");
  nodes.machines.delete("web1");
  await look(10);
  expect((await read()).at(-1)?.line).toMatch(/^⚠️ demo: web1 is back.*\nStill wrong: lb2 is offline/);
});

onBothStores((store) => {
  test("a failed run offers the repair that is needed now, and loses its buttons once that is done", async () => {
    const { nodes, look, read, run, engine } = await openChannel(await store.location());
    await run(() => {
      cutPower(nodes, "db2");
      throw new OpsError({ code: "unreachable", node: "db2", message: "It does not answer." });
    });
    expect(listLabels((await read())[0])).toEqual(["Resume"]);
    await look(2);
    expect(listLabels((await read())[0])).toEqual(["Rejoin db2", "Resume"]);
    nodes.heal();
    await look(10);
    expect(listLabels((await read())[0])).toEqual([]);
    expect(await engine.notices.open()).toEqual([]);
  });
});

test("the card of a problem that flaps says what is so now, without further messages", async () => {
  const { nodes, look, clock, read } = await openChannel();
  const flap = async () => {
    nodes.heal();
    await look(8);
    clock.pass(2 * minuteMs);
    cutPower(nodes, "web1");
    await look(2);
  };
  for (let time = 0; time < 3; time += 1) await flap();
  const { length } = await read();
  nodes.heal();
  await look(2);
  const absent = (await read()).at(-1);
  expect(absent?.card?.title).toBe("demo: web1 is back, for now");
  expect(listLabels(absent)).not.toContain("Rejoin web1");
  await flap();
  expect((await read()).slice(length - 1).map((shown) => listLabels(shown)?.[0])).toEqual(["Rejoin web1"]);
});

test("a standby that does not replicate cannot take over, so the loss of the active one calls at once", async () => {
  const { nodes, look, read } = await openChannel();
  nodes.tell<DatabaseState>("db2", "database state", (state) => ({
    ...state,
    source: { ...state.source, applies: "No", applyError: { code: 1205, text: "Lock wait timeout exceeded" } },
  }));
  await look(3);
  expect((await read())[0]?.card?.verdict).toMatch(/^db2 cannot take over\./);
  cutPower(nodes, "db1");
  await look(2);
  expect((await read()).slice(1)).toMatchObject([{ card: { sign: "alarm" }, mentions: ["alice"] }]);
});

test("a planned failover is said once in the channel of its run", async () => {
  const { nodes, look, read, run } = await openChannel();
  await run(() => failOver({ nodes }));
  await look(2);
  expect((await read()).filter(({ card }) => card !== undefined)).toHaveLength(1);
});

test("a card says once that a site is down", async () => {
  const { nodes, look, read } = await openChannel(undefined, {
    sites: [{ name: "shop", domains: ["shop.example.org"] }],
  });
  nodes.failures.set("shop", "status 500");
  await look(4);
  const { title = "", impact = "", verdict = "" } = (await read())[0]?.card ?? {};
  expect([title, impact, verdict].filter((line) => / is down/.test(line))).toEqual([title]);
});

test("while Linode repairs a host, the alert says what to wait for, and offers no rejoin", async () => {
  const { nodes, look, read } = await openChannel();
  cutPower(nodes, "db2");
  nodes.machines.set("db2", "stopped");
  await look(2);
  const [shown] = await read();
  expect(shown?.card?.verdict).toContain("Linode is repairing the host of db2");
  expect(listLabels(shown)?.[0]).toBe("Check again");
});
