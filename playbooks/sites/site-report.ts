import { z } from "zod";
import { observeValue } from "#cluster/observation/query-node.ts";
import type { Blueprint } from "#core/cluster/cluster.ts";
import { loadSiteDates } from "#core/cluster/site-dates.ts";
import { playbook, type HelpfulResult } from "#core/run/playbook.ts";
import { SiteName } from "#core/settings/hosted-site.ts";
import { OpsError } from "#core/util/errors.ts";
import { copySpans } from "#features/hosting/availability/copy-spans.ts";
import { listSiteChecks } from "#features/hosting/availability/measured-sites.ts";
import { buildReport } from "#features/hosting/availability/report.ts";
import { copyRequestCounts, recordStorage } from "#features/hosting/usage/record-usage.ts";
import { skipSharedHour, sumStorage, sumTraffic } from "#features/hosting/usage/sum-usage.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { loadCluster } from "../steps/load-cluster.ts";
import { periodOptions, readPeriod } from "../steps/report/report-period.ts";
import { createEarlyPeriodResult, createSiteReportResult } from "./steps/report/site-report-result.ts";

/** The key of a site on nodes. @throws OpsError `unknown_site`, which names no other site */
function findSiteKey(blueprint: Blueprint, site: string): string {
  const found = listSiteChecks(blueprint).find(({ name }) => name === site);
  if (found !== undefined) return found.key;
  throw new OpsError({
    code: "unknown_site",
    message: `${blueprint.name} has no site ${site}.`,
    hint: "If it is being added, ask again when that run has ended.",
  });
}

/** What one site has used, and how available it was. It names no other site, so that its customer can have it. */
export const siteReport = playbook({
  name: "site report",
  summary: "Show the availability and usage of one site for its customer: requests, bytes sent and storage",
  access: "viewer",
  input: clusterInput.extend({ site: SiteName, ...periodOptions }),
  risk: "read",
  checkInput: async ({ clock }, input) => void readPeriod(input, clock.now()),

  async run(run, input) {
    const { cluster: name, site } = input;
    const cluster = await loadCluster(run.services, name);
    const step = { name: "report", title: "Read the measurements", value: z.custom<HelpfulResult>() };
    return run.step(step, async (context) => {
      const { services } = context;
      const key = findSiteKey(cluster.blueprint, site);
      // What a silent node has measured since the last copy is reported as not measured.
      const [{ needsBuild }] = await Promise.all([
        copyRequestCounts(context, cluster),
        recordStorage(context, cluster, key),
        observeValue(context, () => copySpans(context, cluster)),
      ]);

      // A period that ends now includes those measurements.
      const now = services.clock.now();
      const { period: asked, zone } = readPeriod(input, now);
      // What was measured before the site was added belongs to another site of the same name.
      const dates = (await loadSiteDates(services, name))[key] ?? {};
      const { addedAt = 0 } = dates;
      if (addedAt >= asked.to) return { sentence: "Done.", value: createEarlyPeriodResult(site, addedAt, zone) };
      const beginsWithSite = addedAt > asked.from;
      const period = beginsWithSite ? { from: addedAt, to: asked.to, name: null } : asked;
      const [availability, traffic, storage] = await Promise.all([
        buildReport(services, cluster, period, { site }),
        sumTraffic(services.usage, name, key, skipSharedHour(period, dates), now),
        sumStorage(services.usage, name, key, period),
      ]);
      const value = createSiteReportResult({
        cluster: name,
        site,
        period,
        zone,
        beginsWithSite,
        ...availability,
        traffic,
        storage,
        needsBuild,
      });
      return { sentence: "Done.", value };
    });
  },
});
