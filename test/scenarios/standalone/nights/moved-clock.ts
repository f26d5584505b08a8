import { measureWait } from "#test/harness/poll-until.ts";
import type { NodeAccess } from "#bot/bot.ts";
import { systemClock } from "#engine/clock.ts";
import type { Clock } from "#core/run/services.ts";
import type { Cloud } from "#core/cluster/cloud.ts";
import type { State } from "#store/state.ts";
import { attempt } from "#core/util/attempt.ts";
import type { BatchQuery } from "#core/cluster/batch-facts.ts";
import type { ClockState } from "#cluster/machine/ops/facts/clock.ts";
import type { NodeLoad } from "#cluster/machine/ops/facts/load.ts";
import type { Observed } from "#core/cluster/fact.ts";
import type { Target } from "#core/cluster/target.ts";
import { EventEmitter, once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";

/** All nodes of the lab share a few processors, and the steps of the clock keep those busy: their pressure says nothing of a node. */
const hidePressure = (observed: Observed<NodeLoad>): Observed<NodeLoad> =>
  observed.known ? { known: true, value: { ...observed.value, pressure: 0, ticks: null } } : observed;

/** Nodes keep the real time. The bot would take that for a fault, so it is told that their clocks have moved with its own. */
function adjustFacts(target: Target, offset: () => number): Target {
  const move = (observed: Observed<ClockState>): Observed<ClockState> => {
    if (!observed.known) return observed;
    const { at, follows } = observed.value;
    return {
      known: true,
      value: {
        ...observed.value,
        at: at + offset(),
        follows: follows && { ...follows, heardAt: follows.heardAt + offset() },
      },
    };
  };
  const read: Target["read"] = async (facts, options) => {
    const answers: readonly unknown[] = await target.read(facts, options);
    return facts.map(({ name, query }, at) => {
      if (name !== "together") return answers[at];
      return (answers[at] as readonly never[]).map((one, index) => {
        const fact = (query as readonly BatchQuery[])[index]?.name;
        return fact === "clock" ? move(one) : fact === "load" ? hidePressure(one) : one;
      });
    }) as never;
  };
  return {
    node: target.node,
    read,
    ping: (...of) => target.ping(...of),
    check: (...of) => target.check(...of),
    apply: (...of) => target.apply(...of),
    stream: (...of) => target.stream(...of),
    pipe: (...of) => target.pipe(...of),
  };
}

/**
 * A clock for the bot that a trial moves on, so that a night takes minutes.
 * @param file remembers how far, because the bot's store does, too
 */
export function createMovedClock(file: string) {
  let offset = Number(attempt(() => readFileSync(file, "utf8")) ?? 0);
  let opened: { readonly state: State; readonly cloud: Cloud } | undefined;
  const faults = { listsNothing: false, hasNoPrices: false };
  const now = () => Date.now() + offset;
  const steps = new EventEmitter().setMaxListeners(0);
  // What the bot does twice a minute has to keep up with the steps. More often, it would load the nodes.
  const sleepUntilStep: Clock["sleep"] = async (ms, signal) => {
    const end = now() + ms;
    const ended = new AbortController();
    const both = AbortSignal.any([signal, ended.signal]);
    while (now() < end)
      await Promise.race([systemClock.sleep(end - now(), both), once(steps, "step", { signal: both })]);
    ended.abort();
  };
  const clock: Clock = {
    now,
    monotonic: now,
    sleep: (ms, signal) => (ms === 30_000 ? sleepUntilStep(ms, signal) : systemClock.sleep(ms, signal)),
  };
  const wrap =
    (access: NodeAccess): NodeAccess =>
    async (...given) => {
      const { connect, cloud, ...rest } = await access(...given);
      opened = { state: given[0], cloud };
      const reached = {
        ...rest,
        clock,
        connect: (...of: Parameters<typeof connect>) => adjustFacts(connect(...of), () => offset),
        cloud: {
          ...cloud,
          listNodes: (...of: Parameters<Cloud["listNodes"]>) =>
            faults.listsNothing ? Promise.resolve([]) : cloud.listNodes(...of),
          prices: (...of: Parameters<Cloud["prices"]>) =>
            faults.hasNoPrices ? Promise.resolve(new Map()) : cloud.prices(...of),
        },
      };
      return reached;
    };
  const getOpened = () => {
    if (opened === undefined) throw new TypeError("no bot has this clock");
    return opened;
  };
  const getState = (): State => getOpened().state;
  /** Moves it, and returns when monitoring has checked the cluster since; after a long step, when Nonet has had time to decide, too. */
  const pass = async (ms: number): Promise<void> => {
    offset += ms;
    writeFileSync(file, String(offset));
    const moved = now();
    await measureWait(60, async () => {
      const { at = 0, tookMs = 0 } = (await getState().monitor.round("demo")) ?? {};
      return at - tookMs >= moved;
    });
    steps.emit("step");
    if (ms > 30_000) await setTimeout(6000);
  };
  return { now, wrap, pass, faults, getState, getCloud: () => getOpened().cloud };
}

export type MovedClock = ReturnType<typeof createMovedClock>;
