import { z } from "zod";
import type { LockMode } from "./object-storage.ts";

/** A `BackupRetention`. */
const Keep = z
  .strictObject({
    days: z.int().min(1).max(3650).default(30).describe("Days of which any second can be restored."),
    weeks: z.int().min(0).max(520).default(8).describe("Weeks before that of which one backup is kept."),
    months: z.int().min(0).max(120).default(12).describe("Months of which one backup is kept."),
  })
  .prefault({});

/** `governance` can be lifted with an unlimited key, `compliance` by nobody. */
export const BackupLock = z.enum(["governance", "compliance"]);
export type BackupLock = z.infer<typeof BackupLock>;

/** The same in the words of S3. */
export const lockModes: Readonly<Record<BackupLock, LockMode>> = { governance: "GOVERNANCE", compliance: "COMPLIANCE" };

/** A bucket that people bring, all or nothing of it. */
const ownBucket = ["endpoint", "bucket", "credentials"] as const;

const BackupKeys = z
  .strictObject({
    region: z
      .string()
      .regex(/^[a-z]{2}-[a-z0-9-]{1,30}$/, "a region is called like us-east")
      .optional()
      .meta({
        description: "Linode region of the buckets; left out, that of admin1 if it has an object storage.",
        examples: ["us-east"],
      }),
    lock: BackupLock.default("governance").describe(
      "Who can delete backups before their lock ends: with `governance` the owner of the Linode account, with `compliance` nobody.",
    ),
    keep: Keep.describe("How long backups are kept."),
    endpoint: z
      .url({ protocol: /^https?$/ })
      .optional()
      .meta({
        description: "Address of another object storage that speaks S3, for a bucket of your own.",
        examples: ["https://s3.example.org"],
      }),
    bucket: z
      .string()
      .regex(/^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/, "a bucket is called like example-backups")
      .optional()
      .meta({ description: "Your bucket there.", examples: ["example-backups"] }),
    credentials: z
      .string()
      .regex(/^(?!-)[^\0\r\n]+$/)
      .optional()
      .meta({
        description:
          "File beside `nonet.yaml` with the key of that bucket: the lines `aws_access_key_id=…` and `aws_secret_access_key=…`.",
        examples: ["backup-key.ini"],
      }),
  })
  .superRefine((settings, context) => {
    const missing = ownBucket.filter((key) => settings[key] === undefined);
    if (missing.length === ownBucket.length) return;
    for (const key of missing)
      context.addIssue({
        code: "custom",
        path: [key],
        message: `is missing: a bucket of your own needs ${ownBucket.join(", ")}`,
      });
    if (settings.region !== undefined)
      context.addIssue({ code: "custom", path: ["region"], message: "a bucket of your own has no region of Linode" });
  });

/** The key `backup` of a cluster: `true` stands for everything as usual, `false` for no key. */
export const BackupSettings = z.preprocess(
  (value) => (value === true ? {} : value === false ? undefined : value),
  BackupKeys.optional(),
);
export type BackupSettings = z.infer<typeof BackupKeys>;

/** How backups of a cluster are made, also one whose backups were switched on without the key. */
export const backupSettingsOf = ({ backup }: { readonly backup?: BackupSettings | undefined }): BackupSettings =>
  backup ?? BackupKeys.parse({});

/** Stands for a site where `Vault.configuredFile` returns the key of a bucket that people bring; no site is called so. */
export const backupCredentials = ".backup";
