import { z } from "zod";
import type { LockMode } from "../cluster/object-storage.ts";
import type { Safeguard } from "./safeguards.ts";

/** Schema of a `BackupRetention`. */
const Retention = z
  .strictObject({
    days: z.int().min(1).max(3650).default(30).describe("Point-in-time recovery is possible for this many days."),
    weeks: z.int().min(0).max(520).default(8).describe("Nonet keeps this many weekly backups from before that period."),
    months: z.int().min(0).max(120).default(12).describe("Nonet keeps this many monthly backups."),
  })
  .prefault({});

/** Object lock mode: an unrestricted key can lift a `governance` lock; nobody can lift a `compliance` lock. */
export const BackupLock = z.enum(["governance", "compliance"]);
export type BackupLock = z.infer<typeof BackupLock>;

/** Names of the lock modes in the S3 API. */
export const lockModes: Readonly<Record<BackupLock, LockMode>> = { governance: "GOVERNANCE", compliance: "COMPLIANCE" };

/** Keys that describe the operator's own bucket. Either all of them are set, or none. */
const ownBucketKeys = ["endpoint", "bucket", "credentials"] as const;

const BackupKeys = z
  .strictObject({
    region: z
      .string()
      .regex(/^[a-z]{2}-[a-z0-9-]{1,30}$/, "a region looks like us-east")
      .optional()
      .meta({
        description:
          "The backup buckets are in this Linode region. The default is the nearest other region that has Object Storage.",
        examples: ["us-east"],
      }),
    lock: BackupLock.default("governance").describe(
      "The lock mode decides who can delete backups before their lock expires. " +
        "With `governance`, the owner of the Linode account can. With `compliance`, nobody can.",
    ),
    keep: Retention.describe("These keys set how long backups are kept."),
    endpoint: z
      .url({ protocol: /^https?$/ })
      .optional()
      .meta({
        description: "To use your own bucket, set this to the URL of its S3-compatible object storage.",
        examples: ["https://s3.example.org"],
      }),
    bucket: z
      .string()
      .regex(/^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/, "a bucket name looks like example-backups")
      .optional()
      .meta({ description: "This is the name of your own bucket at `endpoint`.", examples: ["example-backups"] }),
    credentials: z
      .string()
      .regex(/^(?!-)[^\0\r\n]+$/)
      .optional()
      .meta({
        description:
          "This file, next to `nonet.yaml`, holds the access key for your own bucket. It contains " +
          "the lines `aws_access_key_id=…` and `aws_secret_access_key=…`.",
        examples: ["backup-key.ini"],
      }),
  })
  .superRefine((settings, context) => {
    const missing = ownBucketKeys.filter((key) => settings[key] === undefined);
    if (missing.length === ownBucketKeys.length) return;

    for (const key of missing)
      context.addIssue({
        code: "custom",
        path: [key],
        message: `is missing: your own bucket needs ${ownBucketKeys.join(", ")}`,
      });
    if (settings.region !== undefined)
      context.addIssue({
        code: "custom",
        path: ["region"],
        message: "a Linode region cannot be set for your own bucket",
      });
  });

/** The key `backup` of a cluster: `true` means the defaults. For `false` in nonet.yaml, see `declineBackups`. */
export const BackupSettings = z.preprocess((value) => (value === true ? {} : value), BackupKeys.optional());
export type BackupSettings = z.infer<typeof BackupKeys>;

const WithoutBackups = z.looseObject({ backup: z.literal(false), declined: z.unknown().optional() });

/** Reads `backup: false` among the keys of a cluster as `declined: [backups]`, which is the only form that is stored. */
export function declineBackups(cluster: unknown): unknown {
  const { data } = WithoutBackups.safeParse(cluster);
  if (data === undefined) return cluster;
  const { backup: _false, declined = [], ...others } = data;
  const isComplete = !Array.isArray(declined) || declined.includes("backups");
  return { ...others, declined: isComplete ? declined : [...declined, "backups"] };
}

/** Backups are wanted unless they are declined. Settings under `backup` count more than `declined`, which errs towards keeping data. */
export const wantsBackups = (cluster: {
  readonly backup?: BackupSettings | undefined;
  readonly declined?: readonly Safeguard[] | undefined;
}): boolean => cluster.backup !== undefined || cluster.declined?.includes("backups") !== true;

/** Backup settings of a cluster; the defaults without the key `backup`. */
export const resolveBackupSettings = ({ backup }: { readonly backup?: BackupSettings | undefined }): BackupSettings =>
  backup ?? BackupKeys.parse({});

/**
 * Pseudo site name under which `Vault.configuredFile` returns the key of the operator's own bucket. No real site can
 * have this name.
 */
export const backupCredentials = ".backup";
