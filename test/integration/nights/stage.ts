import { AccessConfig } from "#auth/access-config.ts";
import type { Caller } from "#core/command/caller.ts";
import { Blueprint, joinInventory } from "#core/cluster/cluster.ts";
import { formatLocalTime } from "#core/util/hours.ts";
import type { Notice } from "#core/monitoring/notice.ts";
import type { PlainResult } from "#core/run/playbook.ts";
import type { RunEvent, RunView } from "#core/run/run-events.ts";
import { FakeNotifier } from "#test/harness/bot/fake-notifier.ts";
import { slack } from "#test/harness/bot/people.ts";
import { type NightBot, openNightBot } from "./bot.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { toPlain } from "#core/util/text.ts";
import type { World } from "./world.ts";

export const [alice, carol] = [slack("U1"), slack("U3")];
const bob = slack("U2");
export const timezone = "Europe/Berlin";

/** alice is an admin, and carol only looks. */
export const describePeople = (roleOfBob = "operator", roleOfAlice = "admin") =>
  AccessConfig.parse({
    people: [
      { name: "alice", roles: [roleOfAlice], slack: "U1" },
      { name: "bob", roles: [roleOfBob], slack: "U2" },
      { name: "carol", roles: ["viewer"], slack: "U3" },
    ],
    channels: [{ name: "ops", slack: "C1" }],
  });

/** A bot among simulated machines and people, on a clock that the test moves. */
export class Stage {
  readonly world: World;
  readonly chat = Object.assign(new FakeNotifier(), { kind: "slack" });
  /** Each time that one was raised, or became worse. */
  readonly notices: Notice[] = [];
  /** Notices at the moment when they became critical. */
  readonly rings: Notice[] = [];
  /** Runs that Nonet has started by itself. */
  readonly ownRuns: { readonly id: string; readonly playbook: string; readonly at: number }[] = [];
  readonly errors: unknown[] = [];
  access = describePeople();
  /** The bot is closed at the first event for which this is true. */
  closesAt: (event: RunEvent) => boolean = () => false;
  readonly #stateDir: string;
  readonly #unfinished = new Set<string>();
  /** Runs whose end monitoring has not heard of yet. */
  readonly #ended: string[] = [];
  #bot: NightBot | undefined;
  #closing: Promise<void> | undefined;
  #visitedAt = 0;
  #wake: () => void = () => undefined;

  constructor(stateDir: string, world: World) {
    [this.#stateDir, this.world] = [stateDir, world];
    world.clock.onWait = () => this.#wake();
  }

  get bot(): NightBot {
    if (this.#bot === undefined) throw new Error("no bot was opened");
    return this.#bot;
  }

  now = () => this.world.clock.now();
  isClosed = () => this.#closing !== undefined;
  close = (): Promise<void> | undefined => (this.#closing ??= this.#bot?.close());

  /** Opens a bot on the store, after the last one has closed. */
  async open(): Promise<void> {
    await this.close();
    this.#closing = undefined;
    this.#bot = await openNightBot({
      stateDir: this.#stateDir,
      world: this.world,
      chat: this.chat,
      access: () => this.access,
      onNotice: (notice) => {
        // Quiet hours ask again for the routes of what they hold back.
        if (
          this.notices.some(
            ({ id, count, severity }) => id === notice.id && count === notice.count && severity === notice.severity,
          )
        )
          return;
        this.notices.push(toPlain(notice));
        if (notice.severity === "critical" && !this.rings.some(({ id }) => id === notice.id)) this.rings.push(notice);
      },
      onEvent: (event) => this.#hear(event),
      onError: (error) => void this.errors.push(error),
    });
  }

  #hear(event: RunEvent): void {
    if (event.kind === "run.queued" && event.actor === "nonet" && event.playbook.startsWith("nights "))
      this.ownRuns.push({ id: event.runId, playbook: event.playbook, at: this.now() });
    if (["run.queued", "run.started", "approval.decided"].includes(event.kind)) this.#unfinished.add(event.runId);
    if (["run.finished", "run.waiting", "approval.requested"].includes(event.kind))
      this.#unfinished.delete(event.runId);
    if (event.kind === "run.finished") this.#ended.push(event.runId);
    if (!this.isClosed() && this.closesAt(event)) void this.close();
    this.#wake();
  }

  /** Says that a run waits for its start time, which no event tells. */
  park = (runId: string): void => void this.#unfinished.delete(runId);

  /** As when nonet.yaml is read: these keys beside those that all clusters here have. */
  async configure(keys: object, name = "demo"): Promise<void> {
    const sites = [{ name: "shop", domains: [`shop.${name}.example.org`] }];
    await this.bot.services.clusters.configure(
      Blueprint.parse({ name, operators: ["192.0.2.1/32"], sites, declined: ["backups"], ...keys }),
    );
    await this.bot.services.clusters.setSiteClosed(name, "shop", false);
  }

  /** Resolves when each run has ended or waits for time, people or its turn, and the chat has what it takes. */
  async #settle(): Promise<void> {
    while (this.#unfinished.size > 0 && !this.world.clock.isAwaited() && !this.isClosed())
      await new Promise<void>((resolve) => void (this.#wake = resolve));
    const undelivered = `select 1 from outbox where delivered_at is null and failed is null and kind <> 'line'
      and place like 'slack:%'`;
    while (!this.isClosed() && this.chat.behavior === "well" && (await this.bot.state.store.get(undelivered))) {
      await this.#checkAfterRuns();
      await new Promise(setImmediate);
    }
  }

  /** The result of a change waits for the next check round, which a bot starts as soon as the run has ended. */
  async #checkAfterRuns(): Promise<void> {
    const { monitor } = this.bot;
    for (const runId of this.#ended.splice(0)) {
      const { cluster, risk } = await this.view(runId);
      if (cluster !== null && risk !== "read") monitor.checkSoon(cluster);
    }
    await monitor.begin();
    await monitor.rest();
  }

  /** Moves the clock, and does what the bot's loops do: a check round, and twice a minute a visit of the keeper. */
  async step(milliseconds: number): Promise<void> {
    this.world.clock.pass(milliseconds);
    this.world.advance();
    await this.#settle();
    if (this.isClosed()) return;
    await this.bot.monitor.begin();
    await this.bot.monitor.rest();
    if (this.now() - this.#visitedAt >= 30 * 1000) await this.visit();
    else await this.#settle();
  }

  /** Has the keeper of the nights look at all clusters now. */
  async visit(): Promise<void> {
    const { services, visit } = this.bot;
    this.#visitedAt = this.now();
    const visits = (await services.clusters.list()).map(async (name) => {
      const blueprint = await services.clusters.blueprint(name);
      const inventory = await services.clusters.inventory(name);
      const cluster = blueprint && inventory && joinInventory(blueprint, inventory);
      if (cluster !== undefined) await visit(cluster);
    });
    await Promise.all(visits).catch((error: unknown) => this.isClosed() || this.errors.push(error));
    await this.#settle();
  }

  /** Lets so many minutes pass, or fewer once `isOver`. */
  async pass(minutes: number, stepSeconds = 30, isOver: () => boolean = () => false): Promise<void> {
    const end = this.now() + minutes * minuteMs;
    while (this.now() < end && !isOver()) await this.step(Math.min(stepSeconds * 1000, end - this.now()));
  }

  /** Jumps to the next time that clocks in Berlin show this. */
  async jumpTo(time: string): Promise<void> {
    let at = this.now() + minuteMs - (this.now() % minuteMs);
    while (formatLocalTime(timezone, at) !== time) at += minuteMs;
    await this.step(at - this.now());
  }

  /** Gives a command, has bob agree to an outage and the caller to all else, and waits for the result. */
  async type(text: string, caller: Caller = alice): Promise<PlainResult> {
    const { api } = this.bot;
    const submitted = await api.submit(text, caller);
    if (submitted.kind === "answer") return submitted.result;
    for (;;) {
      await this.#settle();
      const { state, result, failure, approval } = await this.view(submitted.runId);
      if (result !== null) return toPlain(result);
      if (failure !== null) return { ok: false, verdict: failure.message };
      if (state === "waiting") await api.answer(submitted.runId, approval?.risk === "outage" ? bob : caller, "yes");
      else if (this.world.clock.isAwaited()) await this.step(10 * 1000);
      else await new Promise(setImmediate);
    }
  }

  async view(runId = this.ownRuns.at(-1)?.id ?? ""): Promise<RunView> {
    const view = await this.bot.engine.view(runId);
    if (view === undefined) throw new Error(`there is no run ${runId}`);
    return view;
  }

  /** The notices whose keys begin or end like this: `nights report`, `load`. */
  list = (key: string): Notice[] => this.notices.filter((one) => one.key.startsWith(key) || one.key.endsWith(key));

  /** Titles of the notices that rang. */
  listRings = (): string[] => this.rings.map(({ title }) => title);

  /** Why Nonet leaves things alone, and what it has done, as `/nights status` says it. */
  async explain(cluster = "demo"): Promise<string> {
    const { verdict, text = "" } = await this.type(`/nights status ${cluster}`, carol);
    return `${verdict}\n${text}`;
  }
}
