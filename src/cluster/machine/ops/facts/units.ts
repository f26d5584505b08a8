import type { Fact } from "#core/cluster/fact.ts";
import { sh } from "#core/cluster/shell.ts";
import { unreadableFactError } from "#core/cluster/unreadable-fact.ts";

const states = new Set([
  "active",
  "inactive",
  "failed",
  "activating",
  "deactivating",
  "reloading",
  "refreshing",
  "maintenance",
  "unknown",
]);

/** A unit in one of these states goes on serving, and `systemctl is-active` counts it as active, too. */
const reloadStates = new Set(["reloading", "refreshing"]);

/**
 * The state of each unit, as `systemctl is-active` prints it: `active`, `inactive`, `failed`, `activating` … A unit that
 * reloads its configuration is `active`.
 */
export function unitStates(units: readonly string[]): Fact<Readonly<Record<string, string>>> {
  return {
    name: "unit states",
    // is-active exits with 3 when one of them is not active, which is an answer too.
    script: sh`systemctl is-active ${units} || true`,
    parse(output) {
      const words = output.trimEnd().split("\n");
      if (words.length !== units.length || words.some((word) => !states.has(word))) {
        throw unreadableFactError(`systemctl did not report the states of ${units.join(", ")}.`);
      }
      const settled = words.map((word) => (reloadStates.has(word) ? "active" : word));
      return Object.fromEntries(units.map((unit, index) => [unit, settled[index] ?? ""]));
    },
    query: units,
  };
}
