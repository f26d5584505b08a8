import { z } from "zod";
import type { Cluster } from "../../../src/core/cluster/cluster.ts";
import { formatDateTime, joinWithAnd } from "../../../src/core/util/format.ts";
import { dayMs } from "../../../src/core/util/time-units.ts";
import { desiredItem, type DesiredItem } from "../../../src/core/cluster/operation.ts";
import type { Run } from "../../../src/core/run/playbook.ts";
import { listServedSites, type ServedSite } from "../../../src/core/settings/served-site.ts";
import { flagFile, flagNames } from "../../../src/features/hosting/traffic/ops/flag-files.ts";
import { setFlags } from "../../sites/steps/traffic/set-flags.ts";
import type { SiteReport } from "./restore-report.ts";

/** Every pause needs an end. This one is to last until a person ends it. */
const pauseSeconds = (365 * dayMs) / 1000;

const page = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>Back soon</title>
<main style="max-width: 32em; margin: 20vh auto; padding: 0 1em; font: 18px/1.5 sans-serif">
<h1>Back soon</h1>
<p>This site is being restored.</p>
</main>
`;

/** The end of a pause that begins at `now`, in milliseconds, and lasts until a person ends it. In seconds since 1970. */
export const untilResumed = (now: number): number => Math.ceil(now / 1000) + pauseSeconds;

/** The flag that pauses the site with this key while it is restored. `until` is in seconds since 1970; 0 ends the pause. */
export const pauseItem = (key: string, until: number): DesiredItem =>
  desiredItem(flagFile, { name: flagNames.pause(key), content: page, until });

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
    return Promise.resolve({ sentence: `${formatDateTime(value * 1000)}, unless it is ended before.`, value });
  });

  const flags = sites.map(({ key }) => pauseItem(key, until));
  const missed = await setFlags(run, cluster, `Pause ${joinWithAnd(sites.map(({ name }) => name))}`, flags);
  return { sites, missed };
}
