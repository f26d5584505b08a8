import { createPrivateKey, X509Certificate } from "node:crypto";
import type { Validity } from "#core/cluster/certificate.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { Secret } from "#core/util/secret.ts";
import { dayMs } from "#core/util/time-units.ts";
import { groupDomains, isCovered, isOrdering, previousSuffix, sharedName } from "#core/cluster/site-certificates.ts";
import type { CertificateDependencies } from "./dependencies.ts";

/** A certificate that users supply in a file, with its key. */
interface CustomCertificate extends Validity {
  /** The certificate as PEM, followed by its chain. */
  readonly certificate: string;
  readonly key: Secret<string>;
  /** SHA-256 of the DER, lower-case hexadecimal without separators. */
  readonly fingerprint: string;
  /** Whether the certificate is valid for a domain, by name or by a wildcard. */
  readonly covers: (domain: string) => boolean;
}

/** How long before a custom certificate expires its users are warned: long enough to get another one. */
const noticeMs = 21 * dayMs;

const pemBlock = /-----BEGIN [A-Z0-9 ]+-----[^-]+-----END [A-Z0-9 ]+-----/g;

/** Stores and installs the certificate in a user's file. Returns what the user has to fix; `null` if nothing. */
export async function maintainCustomCertificate(
  { certificates, clock, readFile }: Pick<CertificateDependencies, "certificates" | "clock" | "readFile">,
  { blueprint }: Cluster,
  file: string,
  install: () => Promise<void>,
): Promise<string | null> {
  const pem = readFile(blueprint.name);
  if (pem === null) {
    return `${file} cannot be read. Put it next to nonet.yaml, make it readable for Nonet, and reload Nonet.`;
  }

  const { covers, ...custom } = parseCustomCertificate(file, pem);
  const wanted = groupDomains(blueprint).flatMap(({ domains }) => domains);
  const covered = wanted.filter(covers);
  const uncovered = wanted.filter((domain) => !covers(domain));

  const current = (await certificates.list(blueprint.name)).get(sharedName);
  const isUpToDate = current?.fingerprint === custom.fingerprint && current.domains.join() === covered.join();
  if (!isUpToDate) {
    const certificate = { ...custom, domains: covered, renewAt: custom.until, source: file };
    // Domains that only the previous certificate covers keep it until theirs is ordered.
    const isPreviousNeeded =
      isOrdering(blueprint) && uncovered.some((domain) => isCovered(current?.domains ?? [], domain));
    await certificates.save(blueprint.name, {
      [sharedName]: certificate,
      ...(isPreviousNeeded && { [sharedName + previousSuffix]: current }),
    });
    await install();
  }

  if (uncovered.length > 0 && !isOrdering(blueprint)) {
    return (
      `The certificate in ${file} does not cover ${joinWithAnd(uncovered)}. ` +
      "Replace it, or add “email” beside “file” so that Nonet orders the missing certificates. Then reload Nonet."
    );
  }
  if (covered.length === 0) {
    return `The certificate in ${file} covers no domain of this cluster. Replace it or remove “file”, and reload Nonet.`;
  }
  if (custom.until - clock.now() > noticeMs) return null;

  const day = new Date(custom.until).toISOString().slice(0, 10);
  return `The certificate in ${file} expires on ${day}. Replace it and reload Nonet.`;
}

/** Parses certificates and their key from one PEM text, in any order. @throws OpsError `bad_certificate` */
function parseCustomCertificate(file: string, pem: Secret<string>): CustomCertificate {
  const refuse = (reason: string) =>
    new OpsError({ code: "bad_certificate", message: `${file} cannot be served: ${reason}.` });

  const blocks = pem.reveal().match(pemBlock) ?? [];
  const keyBlock = blocks.find((block) => block.includes("PRIVATE KEY"));
  const certificateBlocks = blocks.filter((block) => block.includes("BEGIN CERTIFICATE"));
  if (certificateBlocks.length === 0) throw refuse("it has no certificate in PEM format");
  if (keyBlock === undefined) throw refuse("it has no private key in PEM format");
  if (keyBlock.includes("ENCRYPTED")) throw refuse("its key has a passphrase; remove the passphrase with openssl pkey");

  const certificates = certificateBlocks.map((block) => new X509Certificate(block));
  const key = createPrivateKey(keyBlock);
  const leaf = certificates.find((certificate) => certificate.checkPrivateKey(key));
  if (leaf === undefined) throw refuse("its key matches none of its certificates");

  const issuers = certificates.filter((certificate) => certificate !== leaf);
  return {
    certificate: [leaf, ...issuers].map((certificate) => certificate.toString()).join(""),
    key: new Secret(key.export({ type: "pkcs8", format: "pem" })),
    fingerprint: leaf.fingerprint256.replaceAll(":", "").toLowerCase(),
    from: Date.parse(leaf.validFrom),
    until: Date.parse(leaf.validTo),
    covers: (domain) => leaf.checkHost(domain.replace("*", "any")) !== undefined,
  };
}
