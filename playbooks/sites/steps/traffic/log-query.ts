import type { Cluster } from "#core/cluster/cluster.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import type { ServedSite } from "#core/settings/served-site.ts";
import type { Json } from "#core/util/json.ts";
import type { Text } from "#core/util/text.ts";
import type { Traffic } from "#features/hosting/traffic/ops/facts/site-logs.ts";
import type { InspectionReport } from "#playbooks/steps/inspection/inspection.ts";

/** Entries of each list on a card. */
export const maxRows = 8;

export type FormatTime = (at: number) => string;

export interface LogQuery {
  readonly context: PlanContext;
  readonly cluster: Cluster;
  readonly site: ServedSite;
  readonly from: number;
  /** Adds the date where the period is so long that a time of day is ambiguous. */
  readonly formatTime: FormatTime;
  /** `since 14:05 UTC`, for the verdict. */
  readonly since: Text;
  /** A promise, because the balancers are read at the same time as the other nodes. */
  readonly traffic: Promise<Traffic>;
}

export interface LogReport extends Pick<InspectionReport, "findings" | "table" | "isBadNews"> {
  /** The verdict, unless something is unknown. */
  readonly answer: Text;
  readonly lines: readonly string[];
  /** Further keys of `--json`. */
  readonly data?: Readonly<Record<string, Json>>;
}
