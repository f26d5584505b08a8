import { z } from "zod";
import { convergeNode, observeValue, readFact } from "#cluster/observation/query-node.ts";
import { listInService, type Cluster } from "#core/cluster/cluster.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import { copyDays } from "#core/run/risk-of-loss.ts";
import { versionDatabase, type HostedSite } from "#core/settings/hosted-site.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { hourMs, minuteMs } from "#core/util/time-units.ts";
import { liveLink } from "#features/hosting/sites/ops/live-folder.ts";
import {
  heldRequests,
  switchedVersion,
  switchNotes,
  type SitePart,
  type SiteVersion,
} from "#features/hosting/sites/ops/site-version.ts";
import { holdNewEvents } from "#playbooks/backups/steps/hold-jobs.ts";
import { findNode } from "#playbooks/steps/load-cluster.ts";
import { unlessUnreachable } from "#playbooks/steps/web/ask-web-server.ts";
import { describePart } from "./site-part.ts";
import { findExpiry, readVersions, type NewVersion } from "./site-versions.ts";

interface Switch {
  readonly site: HostedSite;
  /** Name of the version that goes live. */
  readonly source: string;
  readonly part: SitePart;
  /** The version that gets what is replaced. */
  readonly kept: NewVersion;
}

/**
 * Makes a part of a version live, in one step, so that a replay holds the requests again. Tables and a folder change places while
 * visitors go on. Returns sentences about what it has done to the database.
 * @throws OpsError `not_switched`
 */
export async function switchVersion(
  run: Run,
  cluster: Cluster,
  { site, source, part, kept: next }: Switch,
): Promise<string> {
  const web = findNode(cluster, next.web);
  const kept: SiteVersion = {
    name: next.name,
    database: versionDatabase(site, next.name),
    part,
    since: next.at,
    until: findExpiry(next, copyDays.beforeReplacement),
    source,
  };
  const item = desiredItem(switchedVersion, { site: site.name, link: liveLink(site), kept, switched: true });
  const step = { name: "switch", title: `Make ${describePart(part)} live`, node: web.name, value: z.string() };

  const notes = await run.step(step, async (context) => {
    const holdOnAll = (isHeld: boolean, within: PlanContext) => {
      const held = desiredItem(heldRequests, { site: site.name, kept: kept.name, isHeld });
      const webs = part.files === true && next.hasPages ? listInService(cluster, "web") : [];
      return Promise.all(
        webs.map((node) => unlessUnreachable(within, () => convergeNode(within, cluster, node, held, 2 * minuteMs))),
      );
    };
    // Once requests wait, a cancellation must not leave them waiting.
    const steady = { ...context, signal: context.shutdownSignal };
    try {
      if ((await readProgress(context, cluster, site, kept.name)) !== "complete") await holdOnAll(true, steady);
      await convergeNode(steady, cluster, web, item, hourMs);
    } catch (error) {
      throw await explainFailure(steady, cluster, site, kept.name, error);
    } finally {
      // A hold that this misses ends by itself.
      await observeValue(steady, () => holdOnAll(false, steady));
    }
    const value = await readFact(steady, cluster, web, switchNotes(site.name, kept.name));
    return { sentence: `Version ${source} is live, and version ${kept.name} has what it replaced.`, value, changed: 1 };
  });
  await holdNewEvents(run, cluster, site.name);
  return notes;
}

/** How far the switch is that makes this version. */
async function readProgress(context: PlanContext, cluster: Cluster, site: HostedSite, kept: string) {
  const { versions, unfinished } = await readVersions(context, cluster, site);
  if (!versions.some(({ name }) => name === kept)) return "not begun";
  return unfinished.includes(kept) ? "begun" : "complete";
}

async function explainFailure(context: PlanContext, cluster: Cluster, site: HostedSite, kept: string, error: unknown) {
  const failure = toFailure(error);
  if (["internal", "cancelled"].includes(failure.code) || context.signal.aborted) return error;
  const progress = valueIfKnown(await observeValue(context, () => readProgress(context, cluster, site, kept)));
  const undo = `/site import ${cluster.blueprint.name} ${site.name} ${kept}`;
  return new OpsError({
    ...failure,
    code: "not_switched",
    message: `The switch of ${site.name} failed. ${failure.message}`,
    ...(progress !== "not begun"
      ? {
          state:
            "The switch may have begun, so visitors may get either the old or the new content. Neither is deleted.",
          hint: `The web servers try each minute to finish a switch that has begun. After that, ${undo} undoes it.`,
        }
      : { state: "The live site is unchanged.", hint: "Run the same command again." }),
  });
}
