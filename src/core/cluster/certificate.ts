import { X509Certificate } from "node:crypto";
import { OpsError } from "../util/errors.ts";
import type { Secret } from "../util/secret.ts";

/** An X.509 certificate (PEM) with its private key (PKCS #8 PEM). */
export interface Certificate {
  readonly certificate: string;
  readonly key: Secret<string>;
  /** SHA-256 of the DER, lower-case hexadecimal without separators. */
  readonly fingerprint: string;
}

/** From when until when a certificate is valid: milliseconds since 1970. */
export interface Validity {
  readonly from: number;
  readonly until: number;
}

/**
 * The validity of each certificate in a PEM text, in its order.
 * @throws OpsError `unreadable_certificate` when the text holds anything but whole certificates
 */
export function parseCertificateValidity(pem: string): Validity[] {
  const blocks = pem.match(/^-----BEGIN CERTIFICATE-----\n[A-Za-z0-9+/=\n]+-----END CERTIFICATE-----$/gm) ?? [];
  // Let's Encrypt leaves a line empty between them.
  if (blocks.join("") !== pem.replaceAll(/(?<=-----END CERTIFICATE-----)\n+/g, ""))
    throw unreadable("the file contains other text between them");
  return blocks.map((block) => {
    try {
      const { validFromDate, validToDate } = new X509Certificate(block);
      return { from: validFromDate.getTime(), until: validToDate.getTime() };
    } catch (error) {
      throw unreadable("one of them is damaged", error);
    }
  });
}

const unreadable = (why: string, cause?: unknown): OpsError =>
  new OpsError({ code: "unreadable_certificate", message: `The certificates cannot be read: ${why}.`, cause });
