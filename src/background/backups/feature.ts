import { backupCheck, findBackupSummary } from "#features/backups/checks/backup-check.ts";
import { createBackupJob } from "./job.ts";
import type { Feature } from "../feature.ts";

/** Backups of databases, files and the bot's own store. */
export const backups: Feature = {
  checks: [backupCheck],

  summarize: (states) => ({ backups: findBackupSummary(states) }),

  createBackgroundJob: (context) => ({
    failure: "The backups of a cluster could not be looked after.",
    visit: createBackupJob(context),
  }),
};
