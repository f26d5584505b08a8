import type { Node } from "../../core/cluster/cluster.ts";
import type { Fact } from "../../core/cluster/fact.ts";
import type { SiteHealth } from "../../core/monitoring/site-health.ts";
import type { CheckResult } from "../observation/alert.ts";
import type { NodeObservation } from "../observation/observation.ts";

/** One look at what visitors get. Its facts travel with those of a status, so healthy sites cost no round trip. */
export interface SiteSurvey {
  /** They become members of the node's observation. */
  listFacts(node: Node): Readonly<Record<string, Fact<unknown>>>;
  /** Judges all sites, and asks once more where the nodes' replies leave a doubt. */
  conclude(observations: readonly NodeObservation[]): Promise<SiteHealth[]>;
  /** Asks a few sites briefly, for the moment in which nodes are lost and all earlier evidence is void. */
  spotCheck(lostNodes: readonly string[]): Promise<SiteHealth[]>;
  /** The alerts for what `conclude` found. With `null`, they stay as they are. */
  findAlerts(sites: readonly SiteHealth[] | null): Promise<CheckResult>;
}
