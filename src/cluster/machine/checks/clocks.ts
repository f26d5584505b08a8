import type { Observed } from "#core/cluster/fact.ts";
import { identifyAlert, type AlertSubject } from "#core/monitoring/alert-kinds.ts";
import type { ClockState } from "../ops/facts/clock.ts";
import {
  completeAlert,
  createAlert,
  mergeDetailedResults,
  checkObserved,
  checkResult,
  type Alert,
  type DetailedCheckResult,
} from "#cluster/observation/alert.ts";

/** The clock of a node, and when the bot asked and got the answer, in milliseconds since 1970. */
export interface ClockObservation {
  readonly name: string;
  readonly observed: Observed<ClockState>;
  readonly asked: number;
  readonly answered: number;
}

/** Maximum difference in milliseconds; beyond it, logs get out of order, and TLS and one-time codes soon fail. */
const maxSkewMs = 2000;
const badSkewMs = 60_000;
/** After a day without its time source, a clock may be off by seconds. */
const maxSilenceMs = 24 * 3_600_000;

/**
 * Finds wrong clocks. Ignores differences that the time of the round trip could explain. When most of three or more nodes
 * differ in the same direction, the bot's own clock is wrong. Keys are `clock NODE`, `clock NODE chrony` and `clock bot`.
 */
export function checkClocks(observations: readonly ClockObservation[]): DetailedCheckResult {
  const offsets = observations.flatMap((observation) =>
    observation.observed.known ? [offsetOf(observation.observed.value.at, observation)] : [],
  );
  const botOffset = findBotOffset(offsets);
  return mergeDetailedResults(
    checkResult(botOffset === 0 ? null : skewAlert(identifyAlert("clock bot", {}), "the bot's clock", -botOffset)),
    ...observations.map((observation) =>
      checkObserved(observation.observed, observation.name, `clock ${observation.name}`, (state) => {
        const off = minimumSkew(offsetOf(state.at - botOffset, observation));
        const { name } = observation;
        const skew =
          Math.abs(off) > maxSkewMs
            ? skewAlert(identifyAlert("clock skew", { node: name }), `the clock of ${name}`, off)
            : null;
        return checkResult(skew, checkChrony(name, state));
      }),
    ),
  );
}

interface Offset {
  readonly least: number;
  readonly most: number;
}

const offsetOf = (at: number, { asked, answered }: ClockObservation): Offset => ({
  least: at - answered,
  most: at - asked,
});

/** The smallest clock error that the round trip cannot explain, in milliseconds; 0 when the clock may be right. */
const minimumSkew = ({ least, most }: Offset): number => (least > 0 ? least : Math.min(0, most));

function findBotOffset(offsets: readonly Offset[]): number {
  const sorted = offsets.map(({ least, most }) => (least + most) / 2).toSorted((a, b) => a - b);
  const middle = sorted[Math.floor(sorted.length / 2)] ?? 0;
  const alike = offsets.filter((one) => Math.sign(middle) * minimumSkew(one) > maxSkewMs);
  return offsets.length >= 3 && alike.length * 2 > offsets.length ? middle : 0;
}

function skewAlert(subject: AlertSubject, what: string, off: number): Alert {
  const seconds = Math.abs(off) / 1000;
  return completeAlert(subject, {
    severity: Math.abs(off) > badSkewMs ? "critical" : "warning",
    title: `${what} is ${seconds < 100 ? seconds.toFixed(1) : Math.round(seconds)} s ${off > 0 ? "ahead" : "behind"}`,
  });
}

function checkChrony(name: string, { at, kept, follows }: ClockState): Alert | null {
  const alert = (
    severity: Alert["severity"],
    title: string,
    advice = "Check that UDP port 123 is open to NTP servers.",
  ): Alert =>
    createAlert(
      "clock source",
      { node: name },
      {
        severity,
        title,
        text: `The clock drifts by about a second every few days. ${advice}`,
        facts: !kept || follows === null ? [] : [["source", follows.source]],
      },
    );
  if (!kept)
    return alert("warning", `chrony is not running on ${name}`, "Start it there with “systemctl start chrony”.");
  if (follows === null) return alert("info", `chrony on ${name} has no time source`);
  if (follows.seconds * 1000 > maxSkewMs) {
    return alert("warning", `the clock of ${name} differs from its time source by ${follows.seconds.toFixed(1)} s`);
  }
  if (at - follows.heardAt > maxSilenceMs)
    return alert("info", `chrony on ${name} has had no reply from its time source for a day`);
  return null;
}
