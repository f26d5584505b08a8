import { z } from "zod";
import type { Observed } from "#core/cluster/fact.ts";
import { joinWithAnd, pluralize } from "#core/util/format.ts";
import type { Restarts } from "../ops/facts/restarts.ts";
import type { Update, Updates } from "../ops/facts/updates.ts";
import {
  createAlert,
  notChecked,
  checkObserved,
  checkResult,
  type DetailedCheckResult,
} from "#cluster/observation/alert.ts";

/** Maximum age of package lists in days. */
const maxListAgeDays = 3;
/** Number of packages that an alert names; the rest is counted. */
const maxNamed = 15;

/** Finds pending security updates. The key is `updates NODE`. */
export function checkUpdates(name: string, observed: Observed<Updates>): DetailedCheckResult {
  const key = `updates ${name}`;
  return checkObserved(observed, name, key, ({ ageSeconds, updates, keptBack }) => {
    const security = updates.filter((one) => one.security);
    // Outdated package lists may hide newer updates, but the updates that they do list are certainly pending.
    if (security.length === 0) {
      const why = findObstacle(ageSeconds, keptBack);
      return why === null ? checkResult() : notChecked(key, `unknown whether ${name} needs security updates: ${why}`);
    }
    return checkResult(
      createAlert(
        "updates",
        { node: name },
        {
          title: `${name} needs ${pluralize(security.length, "security update")}`,
          facts: evidence(security),
        },
      ),
    );
  });
}

function findObstacle(ageSeconds: number | null, keptBack: number): string | null {
  if (ageSeconds === null) return "it has no package list of Debian's security archive";
  if (ageSeconds < -3600) return "its package lists are dated in the future";
  const days = Math.floor(ageSeconds / 86_400);
  if (days >= maxListAgeDays) return `its package lists are ${pluralize(days, "day")} old`;
  return keptBack === 0 ? null : `apt keeps back ${pluralize(keptBack, "package")}`;
}

function evidence(updates: readonly Update[]): (readonly [string, string])[] {
  const rows = updates.slice(0, maxNamed).map((one) => [one.name, `${one.installed} → ${one.candidate}`] as const);
  const rest = updates.length - rows.length;
  return rest === 0 ? rows : [...rows, ["and", `${rest} more`]];
}

/** Finds services and machines that need a restart after updates. The key is `restart NODE`. */
export function checkPendingRestarts(name: string, observed: Observed<Restarts>): DetailedCheckResult {
  return checkObserved(observed, name, `restart ${name}`, (restarts) => {
    const { kernel } = restarts;
    const { machine, services } = findDueRestarts(restarts);
    if (machine.length + services.length === 0) return checkResult();
    const what = machine.length > 0 ? name : `${pluralize(services.length, "service")} of ${name}`;
    return checkResult(
      createAlert(
        "restart",
        { node: name },
        {
          title: `${what} ${machine.length > 0 || services.length === 1 ? "needs" : "need"} a restart after updates`,
          text: `Old code is still running: ${joinWithAnd([...machine, ...services])}. /cluster upgrade restarts it.`,
          facts: kernel === null ? [] : [["kernel", `${kernel.running} is running, ${kernel.newest} is installed`]],
        },
      ),
    );
  });
}

/** Restarts that activate installed updates. */
export const DueRestarts = z.object({
  /** Reasons to restart the machine: `the kernel`, `systemd`, packages that request it. */
  machine: z.array(z.string()).readonly(),
  /** Services, in the order in which they are restarted. */
  services: z.array(z.string()).readonly(),
});
export type DueRestarts = Readonly<z.infer<typeof DueRestarts>>;

/** Services that cannot restart without the machine. */
const machineServices = ["dbus.service", "systemd-logind.service"];

/** Restarting one of these services also restarts those after it (`Requires=`), so they are restarted in this order. */
const stack = ["corosync.service", "corosync-qdevice.service", "pacemaker.service"];

/** Decides which restarts a machine needs. */
export function findDueRestarts({ kernel, asked, units }: Restarts): DueRestarts {
  const machine = [
    ...(kernel === null || kernel.running === kernel.newest ? [] : ["the kernel"]),
    ...asked,
    // systemd could re-execute itself, but a restart does no harm.
    ...(units.includes("init.scope") ? ["systemd"] : []),
    ...machineServices.filter((unit) => units.includes(unit)),
  ];
  const services = units.filter((unit) => unit !== "init.scope" && !machineServices.includes(unit));
  const rank = (unit: string) => (stack.includes(unit) ? stack.indexOf(unit) : stack.length);
  return { machine, services: services.toSorted((a, b) => rank(a) - rank(b)) };
}
