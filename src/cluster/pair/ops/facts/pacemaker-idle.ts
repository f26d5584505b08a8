import type { Fact } from "../../../../core/cluster/fact.ts";
import { joinScripts, sh } from "../../../../core/cluster/shell.ts";
import { unreadableFactError } from "../../../../core/cluster/unreadable-fact.ts";

/**
 * Whether Pacemaker has nothing under way in a pair: its coordinator waits, and the other controller follows it.
 * @param nodes names of both
 */
export function isPacemakerIdle(nodes: readonly string[]): Fact<boolean> {
  return {
    name: "controller states",
    script: joinScripts(nodes.map((node) => sh`crmadmin --status=${node} --timeout=5s --output-as=xml`)),
    parse(output) {
      // `S_IDLE`, `S_NOT_DC`, `S_TRANSITION_ENGINE` …
      const states = [...output.matchAll(/ state="(S_[A-Z_]+)"/g)].map(([, state]) => state);
      if (states.length !== nodes.length)
        throw unreadableFactError("crmadmin did not report the state of both controllers.");
      return states.includes("S_IDLE") && states.every((state) => state === "S_IDLE" || state === "S_NOT_DC");
    },
  };
}
