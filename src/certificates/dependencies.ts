import type { Cluster } from "#core/cluster/cluster.ts";
import type { Secret } from "#core/util/secret.ts";
import type { Clock } from "#core/run/services.ts";
import type { PublicCertificate, SiteCertificates } from "#core/cluster/site-certificates.ts";
import type { deactivateAccount } from "./acme/deactivation.ts";
import type { orderCertificate } from "./acme/order.ts";
import type { findRenewal } from "./acme/renewal.ts";

/** A certificate as its authority signed it. */
export interface SignedCertificate extends Omit<PublicCertificate, "domains" | "renewAt"> {
  readonly renewalId: string;
}

/** Dependencies of the background job for certificates. */
export interface CertificateDependencies {
  readonly clock: Pick<Clock, "now" | "monotonic">;
  readonly certificates: SiteCertificates;
  readonly createRequest: (
    domains: readonly string[],
  ) => Promise<{ readonly request: Uint8Array; readonly key: Secret<string> }>;
  readonly readSigned: (chain: string, key: Secret<string>) => SignedCertificate;
  /** Whether all load balancers that answer have the current certificates and settings. */
  readonly isInstalled: (cluster: Cluster, signal: AbortSignal) => Promise<boolean>;
  /** Starts a run that installs the certificates on the load balancers, and waits for it for about a minute. */
  readonly install: (cluster: Cluster, signal: AbortSignal) => Promise<void>;
  /** Aborted when the bot stops. */
  readonly signal: AbortSignal;
  /** Fetches a page of a domain by plain HTTP. */
  readonly fetchText: (domain: string, path: string, signal: AbortSignal) => Promise<string>;
  /** Content of a cluster's custom certificate file; `null` when it cannot be read. */
  readonly readFile: (cluster: string) => Secret<string> | null;
  /** Whether Nonet can write to the DNS zone of a domain, which wildcards need. */
  readonly hasZone: (domain: string, signal: AbortSignal) => Promise<boolean>;
  readonly order: typeof orderCertificate;
  readonly findRenewal: typeof findRenewal;
  readonly deactivateAccount: typeof deactivateAccount;
}
