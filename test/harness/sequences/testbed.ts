import type { PlainResult } from "#core/run/playbook.ts";
import type { FaultInjector } from "./fault-injector.ts";

/** What visitors get through the public address, found out without asking the bot. */
export interface VisitOutcome {
  readonly sites: Readonly<Record<string, "served" | "paused" | "failed">>;
  /** The web servers that answered. */
  readonly webs: readonly string[];
}

/** A bot with the built cluster `demo`, on simulated nodes or in the lab. */
export interface Testbed {
  readonly faults: FaultInjector;
  /** How long the cluster may need to settle after a step. */
  readonly settleSeconds: number;
  /** Gives a command, and approves what it asks. */
  type(text: string): Promise<PlainResult>;
  /** Ends the bot in the middle of whatever it does, and starts one with these further keys in nonet.yaml. */
  restart(keys: object): Promise<void>;
  visit(): Promise<VisitOutcome>;
}
