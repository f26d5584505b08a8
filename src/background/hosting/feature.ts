import { findLoadSummary, findSiteSummaries, createSitesCheck } from "#features/hosting/sites/checks/site-check.ts";
import { botStamp } from "#features/hosting/mail/ops/mail.ts";
import { forBuiltClusters, type Feature } from "../feature.ts";
import { createCiRoutes } from "./pushes/ci-deploys.ts";
import { createPushRoutes } from "./pushes/push-deploys.ts";
import { createCertificateJob } from "./certificate-job.ts";
import { readBookedEnd } from "#features/nights/temporary-servers.ts";

/** Sites with their traffic, mail and certificates. */
export const hosting: Feature = {
  checks: [createSitesCheck(readBookedEnd)],

  // The admin node sends mail when the bot stops checking the cluster.
  listHeartbeats: ({ blueprint }, { role }) => (role === "admin" && blueprint.mail !== undefined ? [botStamp] : []),

  summarize: (states) => ({
    sites: findSiteSummaries(states),
    load: findLoadSummary(states),
  }),

  createBackgroundJob: (context) => ({
    failure: "The certificates of sites could not be looked after.",
    visit: forBuiltClusters(context, createCertificateJob(context.services, context.engine, context.signal)),
  }),

  createRoutes: (context) => ({ ...createPushRoutes(context), ...createCiRoutes(context) }),
};
