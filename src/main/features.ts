import { backups } from "../features/backups/feature.ts";
import { availability } from "../features/hosting/availability/feature.ts";
import { hosting } from "../features/hosting/feature.ts";
import { nights } from "../features/nights/feature.ts";
import type { Feature } from "../features/feature.ts";

/** Each may use those before it. */
export const features: readonly Feature[] = [hosting, availability, backups, nights];
