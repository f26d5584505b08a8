import type { Result } from "./playbook.ts";

/** The result of a completed run, which may have been unsuccessful. */
export interface StoredResult {
  readonly runId: string;
  /** Milliseconds since 1970. */
  readonly endedAt: number;
  readonly result: Result;
}

/** Results of earlier runs. */
export interface RunResults {
  /**
   * The completed runs of a playbook that have changed a cluster, newest first. Runs from before the cluster was last
   * destroyed are left out, because they were about other machines.
   */
  list(cluster: string, playbook: string): AsyncIterable<StoredResult>;
}
