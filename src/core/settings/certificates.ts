import { z } from "zod";

/** Where the certificates of a cluster's sites come from. */
export const CertificateSettings = z.strictObject({
  email: z
    .email()
    .optional()
    .meta({
      description:
        "The certificate authority gets this contact address. Let's Encrypt sends no warnings, so Nonet raises alerts instead.",
      examples: ["ops@example.org"],
    }),
  directory: z
    .url({ protocol: /^https$/ })
    .default("https://acme-v02.api.letsencrypt.org/directory")
    .describe("Nonet orders certificates from the certificate authority that has this ACME directory URL."),
  file: z
    .string()
    .regex(/^(?!-)[^\0\r\n]+$/)
    .optional()
    .meta({
      description:
        "This PEM file, next to `nonet.yaml`, holds your own certificate, its CA chain and its key. " +
        "The certificate is used for the domains that it covers. Nonet orders certificates for other domains only if `email` is also set.",
      examples: ["example-org.pem"],
    }),
});
