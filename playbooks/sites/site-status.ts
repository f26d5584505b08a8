import { domainsOf } from "#core/cluster/blueprint.ts";
import type { Json } from "#core/util/json.ts";
import { describeGates, describeSiteActivity } from "./steps/traffic/describe-site.ts";
import { findServedSite } from "#core/settings/served-site.ts";
import { SiteName } from "#core/settings/hosted-site.ts";
import { nodesWith, type Cluster } from "#core/cluster/cluster.ts";
import { listSftpUsers } from "#core/settings/sftp-user.ts";
import { findProblems } from "#cluster/health/observe-cluster.ts";
import { observeValue } from "#cluster/observation/query-node.ts";
import { createFinding, isFine, type Finding } from "#cluster/observation/finding.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import type { Services } from "#core/run/services.ts";
import { singleSiteName } from "#core/cluster/site-certificates.ts";
import { skippedJobs } from "#features/hosting/sites/ops/facts/skipped-jobs.ts";
import { completeSite } from "#core/settings/site-app.ts";
import { askWebServer } from "../steps/web/ask-web-server.ts";
import { clusterInput, inspection, type InspectionReport } from "../steps/inspection/inspection.ts";
import { describeSiteBackups } from "../backups/steps/describe-site-backups.ts";
import { pluralize } from "#core/util/format.ts";
import { assessVisits, listAlertFindings, type AssessedVisit } from "./steps/assess-sites.ts";
import { describeCertificates } from "./steps/describe-certificates.ts";
import { findOwnDomain, listRedirectedDomains } from "#core/settings/main-domain.ts";
import { describeKeyEnds } from "./steps/describe-sftp-keys.ts";
import { describeServers } from "./steps/describe-unfollowed.ts";
import { inspectDomains } from "./steps/inspect-domains.ts";
import { describeMissingSftp, sftpCommand } from "./steps/sftp-command.ts";
import { maxVisitedSites, visitSites, type Visit, type VisitTarget } from "./steps/visit-sites.ts";
import { hideArguments } from "#core/settings/site-programs.ts";

/** Shows all sites with their releases and what a visitor gets, or one site with its last ten minutes. */
export const siteStatus = inspection({
  name: "site status",
  summary: "Show which sites are up or down, their releases and certificates; for one, requests, errors, speed",
  access: "viewer",
  title: "Visit all sites",
  input: clusterInput.extend({ site: SiteName.optional() }),
  // Problems such as missing DNS records or a slow page pass, so the suggestion is to check again.
  otherwise: ({ cluster, site }) => ["/site status", cluster, site].filter(Boolean).join(" "),
  async inspect(context, cluster, { site: name }) {
    if (name === undefined) return describeSites(context, cluster, null);

    const site = findServedSite(cluster.blueprint, name);
    const [overview, { traffic, ...activity }] = await Promise.all([
      describeSites(context, cluster, site.key),
      describeSiteActivity(context, cluster, site),
    ]);
    return {
      ...activity,
      isBadNews: overview.isBadNews === true,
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

/** @param only the key of one site. Customers read its status, so that names no other site and no problem of a node. */
async function describeSites(
  context: PlanContext,
  whole: Cluster,
  only: string | null,
): Promise<Omit<InspectionReport, "data"> & { readonly data: Readonly<Record<string, Json>> }> {
  const { services } = context;
  const { name, site } = whole.blueprint;
  const isWanted = (key: string) => only === null || key === only;
  const sites = whole.blueprint.sites.filter((one) => isWanted(one.name));
  const singleSite = isWanted(singleSiteName) ? site : { ...site, domains: [] };
  const cluster = { ...whole, blueprint: { ...whole.blueprint, sites, site: singleSite } };
  const targets = listTargets(cluster);
  if (targets.length === 0) {
    const message = `${name} has no sites: add one with /site add, or describe it under “sites” in nonet.yaml`;
    return { findings: [createFinding("note", message)], data: { sites: [] } };
  }

  const isShort = targets.length <= maxVisitedSites;
  const certificates = await describeCertificates(services, whole, only);
  // Problems with certificates tell people to change DNS records, which may affect their mail.
  const mailWarning =
    certificates.findings.length === 0 ? "" : await describeMailImpact(context, cluster, certificates.failing);
  const [lateJobs, gates] = await Promise.all([findLateJobs(context, cluster), describeGates(context, cluster)]);
  const closed = new Set(gates.closed);
  const [visited, servers] = await Promise.all([
    visitSites(
      context,
      cluster,
      targets.map((target) => ({ ...target, isClosed: closed.has(target.key) })),
    ),
    // The search of each site's files takes a trip, and up to two seconds.
    isShort ? describeServers(context, cluster) : { lines: [], next: [] },
  ]);

  const visits = await assessVisits(services, name, visited);
  const alerts = visits.flatMap(listAlertFindings);
  const cause = await findCause(context, whole, visits, only !== null);
  const backups = await describeSiteBackups(context, whole);
  const outgoingAddresses = listOutgoingAddresses(cluster);
  const notes = [
    ...(isShort
      ? []
      : [`${maxVisitedSites} sites were checked just now; the others show the result of admin1's last check.`]),
    ...(mailWarning === "" ? [] : [mailWarning]),
    `Outgoing connections to other services come from: ${outgoingAddresses.join(", ")}`,
  ];
  const states = visits.map((visit) => nameState(visit, gates.paused, certificates.failing));
  const apacheSites = new Set(sites.filter(({ server }) => server === "apache").map((one) => one.name));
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
    ...(alerts.length > 0 && {
      answer: `${pluralize(alerts.length, "alert")} about sites ${alerts.length === 1 ? "is" : "are"} open`,
      isBadNews: true,
    }),
    next: [...(cause.next ?? []), ...servers.next, ...gates.next].slice(0, maxButtons),
    findings: [
      ...visits.flatMap(({ findings }) => findings),
      ...alerts,
      ...cause.findings,
      ...gates.findings,
      ...lateJobs,
      ...certificates.findings,
    ],
    table,
    siteList: { cluster: name, states, order: siteStates, lines: notes },
    lines: [
      ...visits.flatMap(describeOtherReleases),
      ...servers.lines,
      ...notes,
      ...(await describeAccess(services, cluster)),
    ],
    data: {
      outgoingAddresses,
      sites: visits.map((visit) => ({
        name: visit.name,
        domain: visit.domain,
        release: visit.release,
        isClosed: visit.isClosed,
        health: visit.health,
        server: apacheSites.has(visit.key) ? "apache" : "nginx",
        certificate: certificates.describeExpiry(visit.key),
        ...backups.data(visit.name === site.database.name ? singleSiteName : visit.name),
      })),
    },
  };
}

const siteStates = [
  "failing",
  "unknown",
  "with a certificate problem",
  "with a warning",
  "paused",
  "closed",
  "empty",
  "up",
] as const;

function nameState(
  visit: AssessedVisit,
  paused: readonly string[],
  uncertified: readonly string[],
): (typeof siteStates)[number] {
  const { level } = visit.health;
  if (level === "critical" || visit.isBusy) return "failing";
  if (level === "unknown") return "unknown";
  if (uncertified.includes(visit.key)) return "with a certificate problem";
  if (level === "warning") return "with a warning";
  if (paused.includes(visit.key)) return "paused";
  if (visit.isClosed) return "closed";
  return visit.findings.length > 0 ? "empty" : "up";
}

function listTargets({ blueprint: { site, sites } }: Cluster): Omit<VisitTarget, "isClosed">[] {
  const hosted = sites.map((one) => ({
    name: one.name,
    key: one.name,
    domain: findOwnDomain(one),
    redirected: listRedirectedDomains(one),
    path: one.check,
    isOnStorage: one.source === undefined,
  }));

  const [domain] = site.domains;
  if (domain === undefined) return hosted;
  return [{ name: site.database.name, key: singleSiteName, domain, path: "/", isOnStorage: true }, ...hosted];
}

/** Effect on mail of pointing the domains to the cluster; empty if there is none, or it is unknown. */
async function describeMailImpact(context: PlanContext, cluster: Cluster, failing: readonly string[]): Promise<string> {
  const { site, sites } = cluster.blueprint;
  const affected = sites.length <= maxVisitedSites ? sites : sites.filter(({ name }) => failing.includes(name));
  const domains = domainsOf({ site, sites: affected.slice(0, maxVisitedSites) });
  const dns = await observeValue(context, () => inspectDomains(context, cluster, domains));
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
async function describeAccess({ vault, clock }: Services, cluster: Cluster): Promise<string[]> {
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
    .flatMap((one) => [
      `Files of ${one.name}: ${sftpCommand(cluster, one)}`,
      ...describeKeyEnds(cluster, one, clock.now()),
    ]);
  if (sftp.length === 0) return [...keys, describeMissingSftp(cluster)];

  const secrets = await vault.secrets(blueprint.name);
  return [...keys, ...sftp, `Key of the SFTP server: ${secrets.sftp.publicKey}`];
}

/** For a failing site, finds the problems of the cluster; if there are none, suggests a rollback or the logs. */
async function findCause(
  context: PlanContext,
  cluster: Cluster,
  visits: readonly Visit[],
  isOneSite: boolean,
): Promise<Pick<InspectionReport, "findings" | "next">> {
  const failing = visits.find(({ findings }) => !isFine(findings));
  if (failing === undefined) return { findings: [] };

  const problems = await findProblems(context, cluster);
  const { name } = cluster.blueprint;
  const findings = isOneSite ? [] : problems;
  if (!isFine(problems)) {
    if (!isOneSite) return { findings };
    const note = createFinding("note", `The cluster ${name} has a problem, which may be the cause`);
    return { findings: [note], next: [{ command: `/cluster status ${name}`, label: "Check the cluster" }] };
  }

  if (failing.isBusy)
    return { findings, next: [{ command: `/cluster status ${name}`, label: "How many are served?" }] };
  const rollback = { command: `/site rollback ${name} ${failing.name}`, label: "Roll back" };
  const logs = { command: `/site logs ${name} ${failing.name} errors`, label: "Show the errors" };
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
    const message = `${site} skipped a run of job ${index + 1} (${hideArguments(words).join(" ")}) at ${time} UTC, because the previous one was still running`;
    return [createFinding("note", message)];
  });
}
