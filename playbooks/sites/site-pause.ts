import { ownSite } from "#core/run/site-scope.ts";
import { endlessUntil, isEndless } from "#core/cluster/pauses.ts";
import { OpsError } from "#core/util/errors.ts";
import { describeStoppedJobs, stopJobs } from "./steps/stop-jobs.ts";
import { joinLines } from "../steps/join-text.ts";
import { listClosedSites } from "#core/cluster/closed-sites.ts";
import { pauseSites } from "./steps/traffic/change-gates.ts";
import { offerPrivateLink } from "./steps/private-link.ts";
import { passPath } from "#features/hosting/traffic/desired/traffic.ts";
import { flagFile, flagNames } from "#features/hosting/traffic/ops/flag-files.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import { findOwnDomain } from "#core/settings/main-domain.ts";
import { Duration } from "#core/util/duration.ts";
import { findServedSite } from "#core/settings/served-site.ts";
import { loadCluster } from "../steps/load-cluster.ts";
import { freeText } from "#core/command/option.ts";
import { chooseExpiry, forever, PauseDuration, planFlagChanges } from "./steps/traffic/set-flags.ts";
import { SiteName } from "#core/settings/hosted-site.ts";
import { ClusterName, type Blueprint } from "#core/cluster/blueprint.ts";
import { z } from "zod";
import { playbook, type Run } from "#core/run/playbook.ts";
import { formatDuration, joinWithAnd } from "#core/util/format.ts";
import { compose } from "#core/util/text.ts";
import { asDateTime } from "#core/util/spans.ts";

/** Key of the link that bypasses the pause. */
function createPass(run: Run): Promise<string> {
  return run.step({ name: "pass", title: "Make a link for the team", value: z.string() }, () =>
    Promise.resolve({
      sentence: "The link expires when the pause ends.",
      value: crypto.randomUUID().replaceAll("-", ""),
    }),
  );
}

/** A pause with an end would let visitors in again by itself, while the jobs still wait. @throws OpsError `paused_without_end` */
function refuseLaterEnd({ name, pauses }: Blueprint, site: string, key: string): void {
  if (!isEndless(pauses?.[key])) return;
  throw new OpsError({
    code: "paused_without_end",
    message: `${site} is paused indefinitely, and its jobs are stopped.`,
    state: "Nothing was changed.",
    hint: `To set an end time for the pause, run /site resume ${name} ${site} first.`,
  });
}

/** Has the balancers serve a page in place of a site: for a limited time, or without an end and without its jobs. */
export const sitePause = playbook({
  name: "site pause",
  summary: "Show visitors a maintenance page for a while, or suspend a site and its jobs indefinitely",
  access: "operator",
  input: z.object({ cluster: ClusterName, site: SiteName, duration: PauseDuration, reason: freeText }),
  risk: "outage",
  scope: ownSite({ isBrief: true, isBesideBuild: true, changesGate: true }),
  // Cron jobs and workers that 0.4.0 has set up ignore the hold.
  needsBuild: ({ duration }) => duration === forever,
  async plan({ services }, { cluster: name, site, duration, reason }) {
    const cluster = await loadCluster(services, name);
    const { key, domains } = findServedSite(cluster.blueprint, site);
    const want = duration === forever ? "an unlimited time" : duration;
    const changes = planFlagChanges(cluster, site, { field: "paused", have: null, want });
    if (duration === forever) {
      const jobs = describeStoppedJobs(cluster, key);
      return {
        summary: `Pauses ${site} until somebody runs /site resume ${name} ${site}. ${jobs.sentence} Visitors see: “${reason}”`,
        impact: `All visitors of ${joinWithAnd(domains)} get a page that says the site is not available (status 503).`,
        explanation: jobs.explanation,
        changes,
      };
    }

    refuseLaterEnd(cluster.blueprint, site, key);
    const period = formatDuration(Duration.parse(duration));
    return {
      summary: `Pauses ${site} for ${period}. Its jobs keep running. Visitors see: “${reason}”`,
      impact: `All visitors of ${joinWithAnd(domains)} get a maintenance page (status 503).`,
      changes,
    };
  },
  async run(run, { cluster: name, site, duration, reason }) {
    const cluster = await loadCluster(run.services, name);
    const served = findServedSite(cluster.blueprint, site);
    const { key } = served;

    const hasEnd = duration !== forever;
    const until = hasEnd ? await chooseExpiry(run, duration) : endlessUntil;
    const pass = await createPass(run);
    const end = hasEnd ? compose`until ${asDateTime(until * 1000)}` : "indefinitely";
    const link = desiredItem(flagFile, { name: flagNames.pass(key, pass), content: "", until });
    const warning = await pauseSites(run, cluster, `Pause ${site}`, [[key, { until, reason }]], [link]);
    const jobs = !hasEnd && (await stopJobs(run, cluster, key));

    const data = { site, until: hasEnd ? new Date(until * 1000).toISOString() : null };
    // The link of a pause does not lead into a closed site, and the button that ends a pause would open it.
    if (listClosedSites(cluster.blueprint).includes(key))
      return {
        ok: true,
        verdict: compose`${site} is paused ${end}, and stays closed${hasEnd ? " after that" : ""}`,
        text: joinLines(jobs, "It can be reached only through its private link.", warning),
        next: [offerPrivateLink(name, site)],
        data,
      };

    const address = `https://${findOwnDomain(served)}${passPath(pass)}`;
    return {
      ok: true,
      verdict: compose`${site} is paused ${end}`,
      text: joinLines(jobs, `To see the site meanwhile, open ${address}`, warning),
      next: [{ command: `/site resume ${name} ${site}`, label: "End the pause", isOptional: true }],
      data: { ...data, address },
    };
  },
});
