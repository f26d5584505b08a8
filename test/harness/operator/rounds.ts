import { EventEmitter, once } from "node:events";
import type { CheckRound } from "#core/monitoring/monitoring.ts";
import type { State } from "#store/state.ts";

export type Rounds = ReturnType<typeof followRounds>;

/** Follows the rounds of monitoring, each of which ends by storing its metrics. */
export function followRounds({ metricHistory, monitor }: State) {
  const ended = new EventEmitter();
  const add = metricHistory.add.bind(metricHistory);
  let last: CheckRound | undefined;
  metricHistory.add = async (...samples) => {
    await add(...samples);
    const round = await monitor.round("demo");
    if (round === undefined || round.at === last?.at) return;
    last = round;
    ended.emit("round", round);
  };
  return {
    onRound: (listener: (round: CheckRound) => Promise<void>) =>
      void ended.on("round", (round: CheckRound) => void listener(round)),
    /** @throws when monitoring has stood still for five minutes */
    async waitForNext(): Promise<CheckRound> {
      const [round] = await once(ended, "round", { signal: AbortSignal.timeout(300_000) });
      return round as CheckRound;
    },
  };
}
