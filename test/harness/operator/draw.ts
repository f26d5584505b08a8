import * as fc from "fast-check";
import { faultKinds, findRole, type FaultName } from "./faults.ts";

/**
 * When a fault falls: `now`, together with the one before; beside an `open` alert; during an `approval`; during a `run`; after a run
 * has `repaired` the cluster; or after the `all-clear`. The run is the player's repair, or a command while all is well.
 */
const moments = ["now", "open", "approval", "run", "repaired", "all-clear"] as const;

export interface Blow {
  readonly moment: (typeof moments)[number];
  /** After that moment. */
  readonly seconds: number;
  readonly fault: FaultName;
  readonly target: string;
}

const names = Object.keys(faultKinds) as FaultName[];
export const drawnFaults = names.filter((name) => faultKinds[name].isNeverDrawn !== true);

/** The command during which a fault falls if there is nothing to repair: one that concerns its role, where there is any. */
export const chooseCommand = ({ target }: Blow): string => `/failover ${/lb|nfs/.exec(target)?.[0] ?? "db"}`;

function drawSeconds(moment: Blow["moment"]): fc.Arbitrary<number> {
  if (moment === "now") return fc.constant(0);
  // Most runs end within five seconds, and much is told in their last one.
  return moment === "run" ? fc.integer({ min: 0, max: 20 }).map((quarters) => quarters / 4) : fc.nat(20);
}

/** Faults get in each other's way when they concern the same role, so most of a seed's keep to one. */
function drawTarget(fault: FaultName, role: string): fc.Arbitrary<string> {
  const { targets } = faultKinds[fault];
  const near = targets.filter((target) => findRole(target) === role);
  const any = fc.constantFrom(...targets);
  return near.length === 0 ? any : fc.oneof(any, { weight: 2, arbitrary: fc.constantFrom(...near) });
}

const drawBlow = (choices: readonly Blow["moment"][], role: string): fc.Arbitrary<Blow> =>
  fc
    .tuple(fc.constantFrom(...choices), fc.oneof(fc.constant<FaultName>("power"), fc.constantFrom(...drawnFaults)))
    .chain(([moment, fault]) =>
      fc
        .tuple(drawTarget(fault, role), drawSeconds(moment))
        .map(([target, seconds]) => ({ moment, seconds, fault, target })),
    );

/** The worst news, where it is most easily missed: a whole role loses its power beside an open alert. */
const drawOutage = (role: string): fc.Arbitrary<Blow> =>
  drawSeconds("open").map((seconds) => ({ moment: "open", seconds, fault: "power", target: role }));

/** It would find nothing to break. */
const isRepeated = ({ moment, fault, target }: Blow, before: Blow | undefined): boolean =>
  !["repaired", "all-clear"].includes(moment) &&
  fault === before?.fault &&
  target === before.target &&
  !target.startsWith("active");

const blows = fc
  .constantFrom("db", "db", "db", "lb", "nfs", "web")
  .chain((role) =>
    fc.tuple(
      drawBlow(["now", "now", "now", "approval", "run", "run"], role),
      fc.array(fc.oneof(drawOutage(role), { weight: 5, arbitrary: drawBlow(moments, role) }), {
        minLength: 1,
        maxLength: 2,
      }),
    ),
  )
  .map((parts) => parts.flat())
  .filter((all) => !all.some((blow, at) => isRepeated(blow, all[at - 1])));

/** The same seed gives the same two or three faults. */
export const drawBlows = async (seed: number): Promise<Blow[]> =>
  (await fc.sample(fc.noBias(blows), { seed, numRuns: 1 })).flat();

/** `now stray-rule web1`, `run+5 power active-db`. */
export const formatBlow = ({ moment, seconds, fault, target }: Blow): string =>
  `${moment}${seconds === 0 ? "" : `+${seconds}`} ${fault} ${target}`;

/** The reverse of `formatBlow`. */
export function parseBlow(line: string): Blow {
  const [, when, seconds = "0", what, target = ""] = /^([a-z-]+)(?:\+([\d.]+))? (\S+) (\S+)$/.exec(line) ?? [];
  const [moment, fault] = [moments.find((one) => one === when), names.find((one) => one === what)];
  if (moment === undefined || fault === undefined || !faultKinds[fault].targets.includes(target))
    throw new Error(`“${line}” is no fault. Examples: now stray-rule web1, open power db, run+5 power active-db.`);
  return { moment, seconds: Number(seconds), fault, target };
}
