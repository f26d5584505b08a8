import { z } from "zod";
import { loadBlueprint } from "#playbooks/steps/load-cluster.ts";
import { requireBackupAccess } from "#playbooks/backups/steps/read-backups.ts";
import { backupSheetSnapshot, type BackupSheet } from "#core/cluster/backup-access.ts";
import { ClusterName } from "#core/cluster/cluster.ts";
import { command, respond } from "#core/command/command.ts";
import { formatCommandLine } from "#core/command/command-line.ts";
import { OpsError } from "#core/util/errors.ts";
import { describeSheet, getConfirmationWord } from "#core/cluster/recovery-sheet.ts";

export default command({
  name: "backup sheet",
  summary: "Confirm that you have stored the recovery sheet, which nonet recovery-sheet prints",
  access: "admin",
  changes: ({ word }) => (word === undefined ? "nothing" : "cluster"),
  hasSecrets: true,
  input: z.object({
    cluster: ClusterName,
    word: z
      .string()
      .trim()
      .toLowerCase()
      .regex(/^[a-z0-9]{6}$/, "the confirmation word of a recovery sheet has six letters or digits")
      .optional()
      .describe("confirmation word printed on the sheet")
      .meta({ examples: ["k7qp9w"] }),
  }),
  async run({ services, actor, via }, { cluster, word }) {
    await loadBlueprint({ services }, cluster);
    const access = await requireBackupAccess(services, cluster);
    const now = services.clock.now();

    if (word === undefined) {
      if (via !== "console") throw consoleOnlyError(cluster);
      const today = new Date(now).toISOString().slice(0, 10);
      const text = describeSheet(access, cluster, today);
      return respond({ ok: true, verdict: "Print this, and store it away from this machine.", text });
    }

    if (word !== getConfirmationWord(access, cluster)) throw wrongWordError(cluster, word);
    const confirmation: BackupSheet = { at: Math.floor(now / 1000), by: actor, word };
    await services.snapshots.keep(cluster, backupSheetSnapshot, confirmation);
    return respond({ ok: true, verdict: `Recorded that ${actor} has stored the recovery sheet of ${cluster}.` });
  },
});

function consoleOnlyError(cluster: string): OpsError {
  const print = formatCommandLine("recovery-sheet", cluster);
  return new OpsError({
    code: "console_only",
    message: "The recovery sheet is shown only at the console, because it gives access to all backups.",
    state: "Nothing was shown.",
    hint:
      `${print} prints it, on the machine that runs the bot. Then confirm with the word printed on it: ` +
      `/backup sheet ${cluster} WORD`,
  });
}

function wrongWordError(cluster: string, word: string): OpsError {
  const print = formatCommandLine("recovery-sheet", cluster);
  return new OpsError({
    code: "wrong_word",
    message: `${word} is not the confirmation word of the current recovery sheet of ${cluster}.`,
    state: "Nothing was recorded.",
    hint:
      "If your sheet shows this word, it is outdated and no longer opens the backups: " +
      `print a new one with ${print}.`,
  });
}
