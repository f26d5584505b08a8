import { nameSites } from "#core/monitoring/site-health.ts";
import { z } from "zod";
import type { Cluster } from "#core/cluster/cluster.ts";
import { pluralize } from "#core/util/format.ts";
import { dayMs } from "#core/util/time-units.ts";
import { compose } from "#core/util/text.ts";
import { asDateTime } from "#core/util/spans.ts";
import { isEndless, listPausedKeys } from "#core/cluster/pauses.ts";
import type { Run } from "#core/run/playbook.ts";
import { listServedSites, type ServedSite } from "#core/settings/served-site.ts";
import { pauseSites } from "#playbooks/sites/steps/traffic/change-gates.ts";
import { withStepSuffix } from "#playbooks/steps/steps-of-node.ts";
import type { SiteReport } from "./restore-report.ts";

/** Long enough for a person to end the pause first. Unlike a pause without an end, its page says that the site will be back. */
const pauseSeconds = (365 * dayMs) / 1000;

/** The end of a pause that begins at `now`, in milliseconds, and lasts until a person ends it. In seconds since 1970. */
export const untilResumed = (now: number): number => Math.ceil(now / 1000) + pauseSeconds;

/**
 * Returns the keys of the sites that were paused before a restore, and still are. The new balancers have the stored pauses already.
 * @param found the ends of the pauses that the old balancers had; those that an earlier release has set are not stored
 */
export async function keepPauses(run: Run, cluster: Cluster, found: Readonly<Record<string, number>> = {}) {
  const step = { name: "stored pauses", title: "Look for paused sites", value: z.array(z.string()) };
  const stored = await run.step(step, () => {
    const value = listPausedKeys(cluster.blueprint, run.services.clock.now());
    return Promise.resolve({ sentence: `The blueprint has ${pluralize(value.length, "pause")}.`, value });
  });
  const others = Object.entries(found)
    .filter(([key]) => !stored.includes(key))
    .map(([key, until]) => [key, { until }] as const);
  if (others.length > 0) await pauseSites(withStepSuffix(run, " kept"), cluster, "Keep paused sites paused", others);
  return [...stored, ...others.map(([key]) => key)];
}

export interface PausedSites {
  readonly sites: readonly ServedSite[];
  /** Warning about a load balancer that did not answer; usually empty. */
  readonly missed: string;
}

/**
 * Pauses the sites whose live data did not come back. With an empty database, an application such as WordPress would
 * let its first visitor install it again.
 */
export async function pauseFailedSites(
  run: Run,
  cluster: Cluster,
  reports: readonly SiteReport[],
): Promise<PausedSites> {
  const failed = new Set(reports.filter(({ affectsVisitors }) => affectsVisitors).map(({ name }) => name));
  const sites = listServedSites(cluster.blueprint).filter(({ key }) => failed.has(key));
  if (sites.length === 0) return { sites, missed: "" };

  const until = await run.step({ name: "pause end", title: "Set the end of the pause", value: z.int() }, () => {
    const value = untilResumed(run.services.clock.now());
    return Promise.resolve({
      sentence: compose`${asDateTime(value * 1000)}, unless the pause is ended earlier.`,
      value,
    });
  });

  const pauses = sites.map(({ key }) => {
    const stored = cluster.blueprint.pauses?.[key];
    return [key, stored !== undefined && isEndless(stored) ? stored : { until }] as const;
  });
  const missed = await pauseSites(
    run,
    cluster,
    `Pause ${nameSites(sites.map(({ name }) => ({ site: name })))}`,
    pauses,
  );
  return { sites, missed };
}
