import { domainsOf } from "../../src/core/cluster/blueprint.ts";
import type { Json } from "../../src/core/util/json.ts";
import { describeSiteActivity, describePauses } from "./steps/traffic/describe-site.ts";
import { findServedSite } from "../../src/core/settings/served-site.ts";
import { SiteName } from "../../src/core/settings/hosted-site.ts";
import { nodesWith, type Cluster } from "../../src/core/cluster/cluster.ts";
import { listSftpUsers } from "../../src/core/settings/sftp-user.ts";
import { findProblems } from "../../src/cluster/health/observe-cluster.ts";
import { observeValue, readFact } from "../../src/cluster/observation/query-node.ts";
import { createFinding, isFine, type Finding } from "../../src/cluster/observation/finding.ts";
import { valueIfKnown, type Observed } from "../../src/core/cluster/fact.ts";
import type { PlanContext } from "../../src/core/run/playbook.ts";
import type { Services } from "../../src/core/run/services.ts";
import { singleSiteName } from "../../src/core/cluster/site-certificates.ts";
import { siteAnswer, type SiteAnswer } from "../../src/features/hosting/sites/ops/facts/site-answer.ts";
import { skippedJobs } from "../../src/features/hosting/sites/ops/facts/skipped-jobs.ts";
import { completeSite } from "../../src/core/settings/site-app.ts";
import { adminOf, firstOf } from "../steps/load-cluster.ts";
import { askWebServer } from "../steps/web/ask-web-server.ts";
import { clusterInput, inspection, type InspectionReport } from "../steps/inspection/inspection.ts";
import { describeSiteBackups } from "../backups/steps/describe-site-backups.ts";
import { describeCertificates } from "./steps/describe-certificates.ts";
import { describeServers } from "./steps/describe-unfollowed.ts";
import { inspectDomains } from "./steps/inspect-domains.ts";
import { describeMissingSftp, sftpCommand } from "./steps/sftp-command.ts";
import { findCommit, readReleases, type KnownReleases } from "./steps/site-releases.ts";
import { fromOutside } from "../steps/web/visit-site.ts";

/** Shows all sites with their releases and what a visitor gets, or one site with its last ten minutes. */
export const siteStatus = inspection({
  name: "site status",
  summary: "Show which sites are up or down, their releases and certificates; for one, requests, errors, speed",
  access: "viewer",
  title: "Visit all sites",
  input: clusterInput.extend({ site: SiteName.optional() }),
  // Problems such as missing DNS records or a slow page pass, so the suggestion is to check again.
  otherwise: ({ cluster }) => `/site status ${cluster}`,
  async inspect(context, cluster, { site: name }) {
    if (name === undefined) return describeSites(context, cluster, () => true);

    const site = findServedSite(cluster.blueprint, name);
    const [overview, { traffic, ...activity }] = await Promise.all([
      describeSites(context, cluster, (key) => key === site.key),
      describeSiteActivity(context, cluster, site),
    ]);
    return {
      ...activity,
      findings: [...overview.findings, ...activity.findings],
      lines: [formatFirstRow(overview.table), ...activity.lines, ...(overview.lines ?? [])],
      next: [...(overview.next ?? []), ...activity.next],
      data: { ...overview.data, traffic },
    };
  },
});

/** The status of one site always has its button. */
const maxButtons = 4;

/** First row of a table as one line, without its empty cells and the name of the site. */
function formatFirstRow(table: InspectionReport["table"]): string {
  const columns = table?.columns ?? [];
  const row = table?.rows[0] ?? [];
  return columns.flatMap((column, at) => (at === 0 || !row[at] ? [] : [`${column}: ${row[at]}`])).join("; ");
}

/** @param isWanted selects sites by their key */
async function describeSites(
  context: PlanContext,
  whole: Cluster,
  isWanted: (key: string) => boolean,
): Promise<Omit<InspectionReport, "data"> & { readonly data: Readonly<Record<string, Json>> }> {
  const { services } = context;
  const { name, site } = whole.blueprint;
  const sites = whole.blueprint.sites.filter((one) => isWanted(one.name));
  const cluster = { ...whole, blueprint: { ...whole.blueprint, sites } };
  const targets = listTargets(cluster, isWanted(singleSiteName));

  const certificates = await describeCertificates(services, whole);
  // Problems with certificates tell people to change DNS records, which may affect their mail.
  const mailWarning = certificates.findings.length === 0 ? "" : await describeMailImpact(context, cluster);
  const [lateJobs, pauses] = await Promise.all([findLateJobs(context, cluster), describePauses(context, cluster)]);
  const [visits, servers] = await Promise.all([
    Promise.all(targets.map((target) => visitTarget(context, cluster, target))),
    describeServers(context, cluster),
  ]);
  if (visits.length === 0) {
    const message = `${name} has no sites: add one with /site add, or describe it under “sites” in nonet.yaml`;
    return { findings: [createFinding("note", message)], data: { sites: [] } };
  }

  const cause = await findCause(context, whole, visits);
  const backups = await describeSiteBackups(context, whole);
  const outgoingAddresses = listOutgoingAddresses(cluster);
  const table = {
    columns: ["site", "domain", "release", "commit", "answer", "certificate", ...backups.columns],
    rows: visits.map((visit) => [
      visit.name,
      visit.domain,
      visit.release,
      visit.commit,
      visit.status,
      certificates.describeExpiry(visit.key),
      ...backups.cells(visit.key),
    ]),
  };
  return {
    next: [...(cause.next ?? []), ...servers.next].slice(0, maxButtons),
    findings: [
      ...visits.flatMap(({ findings }) => findings),
      ...cause.findings,
      ...pauses,
      ...lateJobs,
      ...certificates.findings,
    ],
    table,
    lines: [
      ...visits.flatMap(describeOtherReleases),
      ...servers.lines,
      ...(mailWarning === "" ? [] : [mailWarning]),
      `Calls to other services come from: ${outgoingAddresses.join(", ")}`,
      ...(await describeAccess(services, cluster)),
    ],
    data: {
      outgoingAddresses,
      sites: visits.map((visit) => ({
        name: visit.name,
        domain: visit.domain,
        release: visit.release,
        server: sites.find((one) => one.name === visit.key)?.server ?? "nginx",
        certificate: certificates.describeExpiry(visit.key),
        ...backups.data(visit.name === site.database.name ? singleSiteName : visit.name),
      })),
    },
  };
}

/** @param withSingleSite whether to include the cluster's own `site` */
function listTargets({ blueprint: { site, sites } }: Cluster, withSingleSite: boolean): Target[] {
  const hosted = sites.map(({ name, domains, check, source }) => ({
    name,
    key: name,
    domain: domains[0] ?? "",
    path: check,
    isOnStorage: source === undefined,
  }));

  const [domain] = site.domains;
  if (!withSingleSite || domain === undefined) return hosted;
  return [{ name: site.database.name, key: singleSiteName, domain, path: "/", isOnStorage: true }, ...hosted];
}

/** Effect on mail of pointing the domains to the cluster; empty if there is none, or it is unknown. */
async function describeMailImpact(context: PlanContext, cluster: Cluster): Promise<string> {
  const dns = await observeValue(context, () => inspectDomains(context, cluster, domainsOf(cluster.blueprint)));
  return dns.known ? dns.value.mail : "";
}

/** Each web server calls from its own addresses and not from the public one. */
function listOutgoingAddresses(cluster: Cluster): string[] {
  const webs = nodesWith(cluster, "web");
  return [...webs.map(({ ipv4 }) => ipv4.address), ...webs.flatMap(({ ipv6 }) => ipv6?.address ?? [])];
}

function describeOtherReleases({ name, otherReleases }: Visit): string[] {
  if (otherReleases.length === 0) return [];
  const releases = otherReleases.map((release) => `${release.name} (${release.commit})`);
  return [`Other releases of ${name}: ${releases.join(", ")}`];
}

/** Deploy keys and SFTP commands of the sites, a line each. */
async function describeAccess({ vault }: Services, cluster: Cluster): Promise<string[]> {
  const { blueprint } = cluster;
  const privateSites = blueprint.sites.filter(({ source }) => source !== undefined && !source.git.startsWith("https:"));
  const keys = await Promise.all(
    privateSites.map(async ({ name }) => {
      const { publicKey } = await vault.deployKey(blueprint.name, name);
      return `Deploy key of ${name}: ${publicKey}`;
    }),
  );
  if (blueprint.sites.length === 0) return keys;

  const sftp = blueprint.sites
    .filter((one) => listSftpUsers(blueprint, one).length > 0)
    .map((one) => `Files of ${one.name}: ${sftpCommand(cluster, one)}`);
  if (sftp.length === 0) return [...keys, describeMissingSftp(cluster)];

  const secrets = await vault.secrets(blueprint.name);
  return [...keys, ...sftp, `Key of the SFTP server: ${secrets.sftp.publicKey}`];
}

/** For a failing site, finds the problems of the cluster; if there are none, suggests a rollback or the logs. */
async function findCause(
  context: PlanContext,
  cluster: Cluster,
  visits: readonly Visit[],
): Promise<Pick<InspectionReport, "findings" | "next">> {
  const failing = visits.find(({ findings }) => !isFine(findings));
  if (failing === undefined) return { findings: [] };

  const findings = await findProblems(context, cluster);
  if (!isFine(findings)) return { findings };

  const { name } = cluster.blueprint;
  if (failing.isBusy)
    return { findings, next: [{ command: `/cluster status ${name}`, label: "How many are served?" }] };
  const web = firstOf(cluster, "web");
  const rollback = { command: `/site rollback ${name} ${failing.name}`, label: "Roll back" };
  const logs = { command: `/inspect logs ${name} ${web.name}`, label: `Errors on ${web.name}` };
  return { findings, next: [failing.otherReleases.length > 0 ? rollback : logs] };
}

/** Finds cron jobs that take longer than their interval. */
async function findLateJobs(context: PlanContext, cluster: Cluster): Promise<Finding[]> {
  const { sites } = cluster.blueprint;
  if (sites.length === 0) return [];
  const skipped = await observeValue(context, () => askWebServer(context, cluster, skippedJobs));
  // The visits already report what is wrong with the web servers.
  if (!skipped.known) return [];
  return skipped.value.value.flatMap(({ site, job, time }) => {
    const described = sites.find(({ name }) => name === site);
    const index = Number(job.replace("job", "")) - 1;
    const words = described && completeSite(described).cron[index]?.run;
    if (words === undefined) return [];
    const message = `${site} skipped a run of ${words.join(" ")} at ${time} UTC, because the previous one was still running`;
    return [createFinding("note", message)];
  });
}

/** Site to visit. */
interface Target {
  readonly name: string;
  /** Key of its certificates and backups. */
  readonly key: string;
  readonly domain: string;
  readonly path: string;
  /** Whether its files are served from the storage, so that it has no releases. */
  readonly isOnStorage: boolean;
}

interface Visit extends Target {
  readonly findings: readonly Finding[];
  readonly release: string;
  readonly commit: string;
  /** HTTP status, or `unknown`. */
  readonly status: string;
  readonly isBusy: boolean;
  readonly otherReleases: KnownReleases["kept"];
}

function judgeAnswer({ name, domain, isOnStorage }: Target, answer: Observed<SiteAnswer>): Finding[] {
  if (!answer.known) return [createFinding("unknown", `${domain}: ${answer.why}`)];

  const { status, isBusy } = answer.value;
  if (isBusy === true) return [createFinding("degraded", `${domain} turns visitors away: no PHP worker is free`)];
  if (status === 0) return [createFinding("degraded", `${domain} does not answer`)];
  if (isOnStorage && status === 403) return [createFinding("note", `${name} has no page yet`)];
  if (status >= 500) return [createFinding("degraded", `${domain} answers with status ${status}`)];
  return [];
}

async function visitTarget(context: PlanContext, cluster: Cluster, target: Target): Promise<Visit> {
  const { name, domain, path, isOnStorage } = target;
  const page = siteAnswer(fromOutside(cluster, { domains: [domain], check: path }));
  const [answer, observed] = await Promise.all([
    observeValue(context, () => readFact(context, cluster, adminOf(cluster), page, 40_000)),
    isOnStorage ? undefined : observeValue(context, () => readReleases(context, cluster, { name })),
  ]);
  const releases = valueIfKnown(observed);

  const isUndeployed = releases?.current === null;
  const findings = isUndeployed ? [createFinding("note", `${name} was never deployed`)] : judgeAnswer(target, answer);
  if (observed?.known === false) findings.push(createFinding("unknown", `releases of ${name}: ${observed.why}`));

  return {
    ...target,
    findings,
    release: isOnStorage ? "files on the storage" : (releases?.current ?? "none"),
    commit: (releases && findCommit(releases, releases.current)) ?? "",
    status: answer.known ? String(answer.value.status) : "unknown",
    isBusy: valueIfKnown(answer)?.isBusy === true,
    otherReleases: releases?.kept.filter((release) => release.name !== releases.current) ?? [],
  };
}
