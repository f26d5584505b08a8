import { existsSync } from "node:fs";
import { join } from "node:path";
import { docsPath } from "../core/command/command-line.ts";
import type { NoticeInput } from "../core/monitoring/notice.ts";
import { readFormatNumber } from "../store/sql/backup.ts";

/** Of the two releases that stored it, `bd120ba0` printed layout 2. */
const formatOfLayout2 = 17;

export const layoutAdvice =
  "A script that was written against commit bd120ba0 reads other columns of /runs list, /notices list and /reviews list now. " +
  `Set NONET_JSON_LAYOUT=2 for it, or read the records; see ${docsPath("upgrading.md")}.`;

/** Whether the store, before it is migrated, may come from the release whose scripts need `layoutAdvice`. */
export function mayNeedLayout2(stateDir: string, env: NodeJS.ProcessEnv): boolean {
  const store = join(stateDir, "nonet.db");
  if (env["NONET_JSON_LAYOUT"] !== undefined || !existsSync(store)) return false;
  try {
    return readFormatNumber(store) === formatOfLayout2;
  } catch {
    // Opening the store says what is wrong with it.
    return false;
  }
}

/** What the bot says once after an update. The old version's `nonet update`, which usually installs it, cannot know that. */
export function listUpgradeNotices(stateDir: string, env: NodeJS.ProcessEnv): NoticeInput[] {
  if (!mayNeedLayout2(stateDir, env)) return [];
  const title = "Check scripts that read tables from --json";
  return [{ topic: "watch", key: "json layout", severity: "info", cluster: null, title, text: layoutAdvice }];
}
