import type { Outage } from "../cluster/outage.ts";
import type { Json } from "../util/json.ts";

/** The result of a completed run, which may have been unsuccessful. */
export interface StoredResult {
  readonly runId: string;
  /** Milliseconds since 1970. */
  readonly endedAt: number;
  readonly result: { readonly ok: boolean; readonly verdict: string; readonly data?: Json; readonly outage?: Outage };
}

/** Results of earlier runs. */
export interface RunResults {
  /**
   * The completed runs of a playbook that have changed a cluster, newest first. Runs from before the cluster was last
   * destroyed are left out, because they were about other machines.
   */
  list(cluster: string, playbook: string): AsyncIterable<StoredResult>;
}
