import { addressChange } from "#background/address-change/feature.ts";
import { capacity } from "#background/capacity/feature.ts";
import { comparison } from "#background/comparison/feature.ts";
import { drift } from "#background/drift/feature.ts";
import { backups } from "#background/backups/feature.ts";
import { availability } from "#background/availability/feature.ts";
import { hosting } from "#background/hosting/feature.ts";
import { maskedOptions } from "#background/masked-options/feature.ts";
import { nights } from "#background/nights/feature.ts";
import { removedSites } from "#background/removed-sites/feature.ts";
import { retirement } from "#background/region/feature.ts";
import { usage } from "#background/usage/feature.ts";
import type { Feature } from "#background/feature.ts";

/** Each may use those before it. */
export const features: readonly Feature[] = [
  drift,
  hosting,
  availability,
  capacity,
  usage,
  backups,
  nights,
  comparison,
  retirement,
  addressChange,
  maskedOptions,
  removedSites,
];
