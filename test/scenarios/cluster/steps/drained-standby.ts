import { setTimeout } from "node:timers/promises";
import type { LabInUse } from "#test/harness/lab/in-use/lab-in-use.ts";
import { cutHost } from "./power-cuts.ts";
import { createOperator, happens, judge, type Checks } from "./under-load.ts";
import { underWriters } from "./under-writers.ts";

/** A standby that is in service takes over in a third of this time. */
const watchedSeconds = 45;
const busySessions = 2;

/**
 * The active database loses its power while the standby is drained. The standby fences it, so admin1 boots it, and it
 * becomes active again.
 */
export const cutPowerBesideDrained = (lab: LabInUse) =>
  underWriters(
    lab,
    Infinity,
    async (writers) => {
      const { harness, succeeds } = createOperator(lab);
      const [active, standby] = [await harness.active("db"), await harness.standby("db")];
      const checks: Checks = { drained: await succeeds(`/node drain demo ${standby.name} new disk`) };
      const heal = await harness.inject(`${active.name}:power`);
      checks["writes go on"] = await writers.waitForWrites(150);
      checks["the same node is active"] = (await harness.active("db")).name === active.name;
      await heal();
      return judge({ ...checks, rejoined: await succeeds(`/node rejoin demo ${standby.name}`) });
    },
    busySessions,
  );

/**
 * The active database stays off while the standby is drained. The alert must say why the standby does not take over,
 * and its button must end the outage.
 */
export const cutHostBesideDrained = (lab: LabInUse) =>
  underWriters(
    lab,
    Infinity,
    async (writers) => {
      const { harness, says, succeeds, listNotices } = createOperator(lab);
      const [active, standby] = [await harness.active("db"), await harness.standby("db")];
      const rejoin = `/node rejoin demo ${standby.name}`;
      const saysWhy = () => setTimeout(1000).then(() => says("/notices list demo", "cannot take over until somebody"));
      const checks: Checks = { drained: await succeeds(`/node drain demo ${standby.name} new disk`) };

      const boot = await cutHost(lab, active);
      checks["the standby does not take over"] = !(await writers.waitForWrites(watchedSeconds));
      checks["an alert says why"] = await happens(30, saysWhy);
      checks["its button returns the standby"] = (await listNotices()).some(({ next }) => next[0] === rejoin);

      const { ok, verdict } = await harness.answer(rejoin);
      checks["the rejoin says that the standby is active"] = ok && verdict.includes("is the active database");
      checks["writes go on"] = await writers.waitForWrites(60);
      await boot();
      return judge(checks);
    },
    busySessions,
  );
