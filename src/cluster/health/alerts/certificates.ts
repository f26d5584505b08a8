import { parseCertificateValidity, type Validity, type Certificate } from "#core/cluster/certificate.ts";
import { identifyAlert } from "#core/monitoring/alert-kinds.ts";
import type { Blueprint, Cluster, Role } from "#core/cluster/cluster.ts";
import { toFailure } from "#core/util/errors.ts";
import { notObserved, type Observed } from "#core/cluster/fact.ts";
import type { Severity } from "#core/monitoring/notice.ts";
import type { ClusterSecrets } from "#core/cluster/secrets.ts";
import {
  assignCertificates,
  groupDomains,
  groupOrderedDomains,
  isCovered,
  isOrdering,
  listSuppliedDomains,
  sharedName,
  type PublicCertificate,
} from "#core/cluster/site-certificates.ts";
import { endSentence, joinWithAnd, pluralize } from "#core/util/format.ts";
import { dayMs } from "#core/util/time-units.ts";
import type { CertificatePlace, Certificates } from "#cluster/machine/ops/facts/certificates.ts";
import { authorityNickname, qdeviceStore, qnetdStore } from "#cluster/pair/ops/nss.ts";
import { certificateFile, defaultCertificateFile, webCertificateFile } from "#cluster/nginx/desired/nginx.ts";
import {
  completeAlert,
  createAlert,
  mergeDetailedResults,
  checkObserved,
  checkResult,
  type Alert,
  type DetailedCheckResult,
} from "#cluster/observation/alert.ts";

const site: CertificatePlace = { what: "site", file: defaultCertificateFile };
const web: CertificatePlace = { what: "web", file: webCertificateFile };
const quorum = (store: { readonly directory: string; readonly nickname: string }): CertificatePlace[] => [
  { what: "quorum", ...store },
  { what: "quorum-authority", directory: store.directory, nickname: authorityNickname },
];

/** The prefix of `what` for a certificate that belongs to a single site: `site shop`. */
const ofSite = "site ";

/** Certificates on the nodes of a role. */
export function watchedCertificates({ blueprint }: Cluster, role: Role): readonly CertificatePlace[] {
  if (role === "web") return [web];
  if (role !== "lb") return quorum(role === "admin" ? qnetdStore : qdeviceStore);
  const sites = blueprint.certificates === undefined ? [] : groupDomains(blueprint);
  const own = sites.map(({ name }) => ({ what: `${ofSite}${name}`, file: certificateFile(name) }));
  return [site, ...own, ...quorum(qdeviceStore)];
}

/** What each certificate is, and what fails without it. */
const descriptions: Readonly<Record<string, readonly [name: string, impact: string]>> = {
  site: ["the TLS certificate of the site", "When it expires, browsers reject the site."],
  web: ["the TLS certificate of the web servers", "When it expires, the load balancers cannot reach any web server."],
  quorum: [
    "the certificate of the quorum device",
    "When it expires, the pair loses its third vote and cannot fail over.",
  ],
  "quorum-authority": [
    "the CA certificate of the quorum device",
    "When it expires, all pairs lose their third vote and cannot fail over.",
  ],
};

/** The severity by the days left until a certificate expires, the most urgent first. */
const limits: readonly { readonly severity: Severity; readonly days: number }[] = [
  { severity: "critical", days: 3 },
  { severity: "warning", days: 14 },
  { severity: "info", days: 30 },
];

/** Location of certificates: a node, or the bot's store. */
interface Holder {
  /** The name as it appears in alert keys: `lb1`, `store`. */
  readonly name: string;
  /** The node's own clock, if known: milliseconds since 1970. */
  readonly clock?: number | undefined;
}

/**
 * Finds certificates that are missing, expired, about to expire, or not valid yet, by the bot's clock and the node's. A chain
 * is only as valid as its shortest certificate. Keys are `certificate HOLDER WHAT`.
 * @param now milliseconds since 1970
 */
export function checkCertificates(holder: Holder, observed: Observed<Certificates>, now: number): DetailedCheckResult {
  return checkObserved(observed, holder.name, `certificate ${holder.name}`, (found) =>
    checkResult(...Object.entries(found).map(([what, chain]) => checkChain(holder, what, chain, now))),
  );
}

const browsersWarn = { but: "visitors' browsers may show a certificate warning" };

function checkChain({ name, clock }: Holder, what: string, chain: readonly Validity[], now: number): Alert | null {
  const isOfSite = what.startsWith(ofSite);
  // `checkSiteCertificates` reports why a site has no certificate yet.
  if (isOfSite && chain.length === 0) return null;
  const [title, impact] = descriptions[isOfSite ? "site" : what] ?? [what, ""];
  const days = Math.min(...chain.map((one) => one.until - one.from)) / dayMs;
  // Nonet's own certificates are valid for ten years; publicly trusted ones for months or days.
  const isOwn = days > 1000;
  const alert = (severity: Severity, message: string, dates: Alert["facts"] = []): Alert =>
    createAlert(
      "certificate",
      { node: name, detail: what },
      {
        severity,
        title: `${title}${isOfSite ? ` ${what.slice(ofSite.length)}` : ""} ${name === "store" ? "in the bot's store" : `on ${name}`} ${message}`,
        text: `${impact} ${isOwn ? "Nonet does not renew it automatically." : "Nonet normally renews it automatically, but the renewal has not succeeded."}`,
        facts: dates,
      },
    );
  const reportInvalid = (message: string, dates?: Alert["facts"]): Alert => ({
    ...alert("critical", message, dates),
    headline: "a certificate is not valid",
    visitors: isOfSite || what === "site" ? browsersWarn : "measured",
  });
  if (chain.length === 0) return reportInvalid("is missing");
  const from = Math.max(...chain.map((one) => one.from));
  const until = Math.min(...chain.map((one) => one.until));
  const dates = [["valid", `${dayOf(from)} to ${dayOf(until)}`]] as const;
  const left = (until - now) / dayMs;
  if (left < 0) return reportInvalid(`expired ${pluralize(Math.ceil(-left), "day")} ago`, dates);
  if (now < from) return reportInvalid(`is not valid before ${dayOf(from)}`, dates);
  if (clock !== undefined && (clock < from || clock > until)) {
    return reportInvalid("is not valid by the node's clock, which is wrong", dates);
  }
  // The limits shrink with a certificate's lifetime, so that no alert precedes its renewal: a 90-day certificate is
  // renewed after 60 days.
  const limit = limits.find((one) => left < (isOwn ? one.days : Math.min(one.days, (days * one.days) / 120)));
  return limit === undefined ? null : alert(limit.severity, `expires in ${pluralize(Math.floor(left), "day")}`, dates);
}

/** Certificates of sites, and what keeps them from being ordered or renewed; by name. */
interface SiteCertificateStates {
  readonly certificates: ReadonlyMap<string, PublicCertificate>;
  readonly problems: ReadonlyMap<string, string>;
}

/**
 * Raises an alert for each site for which Nonet could not get or renew a publicly trusted certificate, with the reason.
 */
export function checkSiteCertificates(
  blueprint: Pick<Blueprint, "site" | "sites" | "certificates">,
  observed: Observed<SiteCertificateStates>,
): DetailedCheckResult {
  if (!observed.known) return { ...checkResult(), unknown: ["site-certificate"] };
  const { certificates: stored, problems } = observed.value;
  const ordered = groupOrderedDomains(blueprint, stored);
  const supplied = isOrdering(blueprint)
    ? listSuppliedDomains(blueprint, stored)
    : groupDomains(blueprint).flatMap((group) => group.domains);
  const alerts = [...problems].map(([name, problem]): Alert => {
    const domains = name === sharedName ? supplied : (ordered.find((group) => group.name === name)?.domains ?? []);
    const own = stored.get(name);
    const missing = domains.filter((domain) => own === undefined || !isCovered(own.domains, domain));
    const title =
      name === sharedName
        ? `The certificate that you supply${domains.length === 0 ? "" : ` for ${joinWithAnd(domains)}`} has a problem`
        : own === undefined || missing.length > 0
          ? `Nonet cannot get a certificate for ${joinWithAnd(missing)}`
          : `Nonet cannot renew the certificate for ${joinWithAnd(domains)}, which expires on ${dayOf(own.until)}`;
    const subject =
      name === sharedName
        ? identifyAlert("shared certificate", {})
        : identifyAlert("site certificate", { detail: name });
    return completeAlert(subject, {
      title,
      ...(name === sharedName && missing.length > 0 && { headline: "a domain has no valid certificate" }),
      text: endSentence(problem),
      ...(missing.length > 0 && { visitors: browsersWarn }),
    });
  });
  return checkResult(...alerts);
}

/** Checks the cluster's certificates in the bot's store, which a build installs on nodes. */
export function checkStoredCertificates(
  blueprint: Pick<Blueprint, "site" | "sites" | "certificates">,
  secrets: Pick<ClusterSecrets, "authority" | "qnetd" | "qdevice" | "site" | "web" | "acme">,
  now: number,
): DetailedCheckResult {
  const { authority, qnetd, qdevice } = secrets;
  const trusted = secrets.acme?.certificates ?? new Map<string, PublicCertificate>();
  const assigned = assignCertificates(blueprint, trusted);
  const serving = [...trusted].filter(([name]) => assigned.has(name));
  const stored = {
    ...Object.fromEntries(serving.map(([name, one]) => [`${ofSite}${name}`, [one]])),
    site: [secrets.site],
    web: [secrets.web],
    quorum: [qnetd, ...Object.values(qdevice)],
    "quorum-authority": [authority],
  };
  const results = Object.entries(stored).map(([what, all]) =>
    checkCertificates({ name: "store" }, parseValidity(what, all), now),
  );
  return mergeDetailedResults(...results);
}

function parseValidity(what: string, all: readonly Pick<Certificate, "certificate">[]): Observed<Certificates> {
  try {
    return { known: true, value: { [what]: all.flatMap((one) => parseCertificateValidity(one.certificate)) } };
  } catch (error) {
    return notObserved(toFailure(error).message);
  }
}

/** `2026-11-25`. */
export const dayOf = (at: number): string => new Date(at).toISOString().slice(0, 10);
