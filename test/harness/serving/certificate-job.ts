import { createAccountKey, thumbprintOf } from "#certificates/acme/account-key.ts";
import { maintainCertificates } from "#certificates/job.ts";
import type { CertificateDependencies } from "#certificates/dependencies.ts";
import { CertificateRefused } from "#certificates/acme/session.ts";
import type { AuthorityAccount } from "#core/cluster/site-certificates.ts";
import { dayMs } from "#core/util/time-units.ts";
import { openMemory } from "./certificate-memory.ts";

const accountKey = createAccountKey();
export const account: AuthorityAccount = { key: accountKey, thumbprint: thumbprintOf(accountKey) };
const { signal } = new AbortController();

/** An authority that signs for 90 days, at a time that the test sets, and balancers that get what it signed. */
export function aCertificateJob(parts: Partial<CertificateDependencies> = {}) {
  const certificates = openMemory(account);
  const orders: { readonly domains: readonly string[]; readonly replaces: string | undefined }[] = [];
  const world = { now: 0, installed: 0, isMissing: true };
  const keep = maintainCertificates({
    clock: { now: () => world.now, monotonic: () => world.now },
    signal,
    certificates,
    fetchText: () => Promise.resolve(`nonet.${account.thumbprint}`),
    readFile: () => null,
    hasZone: () => Promise.resolve(false),
    findRenewal: () => Promise.resolve(null),
    deactivateAccount: () => Promise.resolve(),
    createRequest: () => Promise.resolve({ request: new Uint8Array(), key: accountKey }),
    readSigned: (certificate, key) => {
      const from = Number(certificate.split(" at ")[1]);
      return { certificate, key, fingerprint: certificate, renewalId: certificate, from, until: from + 90 * dayMs };
    },
    isInstalled: () => Promise.resolve(!world.isMissing),
    install: async () => {
      world.installed += 1;
      world.isMissing = false;
    },
    ...parts,
    order: async (order, aborted) => {
      orders.push({ domains: order.domains, replaces: order.replaces });
      await parts.order?.(order, aborted);
      world.isMissing = true;
      return `${order.domains.join(" ")} at ${world.now}`;
    },
  });
  /** The domains of each certificate, by name. */
  const signed = () => Object.fromEntries([...certificates.stored].map(([name, one]) => [name, one.domains]));
  const problems = async () => Object.fromEntries(await certificates.problems(""));
  return { world, keep, orders, certificates, signed, problems };
}

/** An authority that refuses these domains, and says which. */
export const refusing =
  (...refused: string[]): CertificateDependencies["order"] =>
  ({ domains: wanted }) => {
    const found = wanted.filter((domain) => refused.includes(domain));
    return found.length === 0
      ? Promise.resolve("")
      : Promise.reject(new CertificateRefused(`no ${found.join()}`, found));
  };
