import { formatDateTime } from "#core/util/format.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { compose } from "#core/util/text.ts";
import { asDateTime } from "#core/util/spans.ts";
import { everywhere } from "#store/manual-locks.ts";
import type { State } from "#store/state.ts";
import { beginJournalTransaction } from "./journal/transaction.ts";
import { finishRun } from "./runs/finish-run.ts";

/** Higher than all runs that the bot can have started after the copy was made. */
const skippedEpochs = 1_000_000;

interface Settlement {
  /** Who brings the copy back. */
  readonly actor: string;
  /** When it was made, in ISO 8601. */
  readonly madeAt: string;
  /** Milliseconds since 1970. */
  readonly now: number;
}

/**
 * Makes the copy of a store safe to start with, because nobody knows what happened after it was made: runs that had not ended
 * are over, nobody is called for what was urgent then, and all clusters are frozen until people say what is true. Nodes take
 * changes from this bot, and none any more from the one before. Returns the number of runs that were ended.
 */
export async function settleCopy(
  { store, vault }: Pick<State, "store" | "vault">,
  { actor, madeAt, now }: Settlement,
): Promise<number> {
  return store.transaction(async (sql) => {
    const options = { now: () => now, masker: vault, routesFor: () => [] };
    const { transaction, close } = beginJournalTransaction(sql, options);
    await sql.run("delete from outbox where delivered_at is null and kind <> 'card'");
    const open = await sql.all("select id from runs where outcome is null order by created_at");
    for (const { id } of open) {
      const failure = toFailure(
        new OpsError({
          code: "bot_restored",
          message: compose`The bot was restored from a copy made on ${asDateTime(Date.parse(madeAt))}, when this run was still unfinished.`,
          state: "It is unknown what the run did after that time.",
        }),
      );
      await finishRun(transaction, String(id), { outcome: "failed", result: null, failure }, undefined, now);
    }
    await sql.run("update runs set turn = turn + ? where turn = (select max(turn) from runs)", [skippedEpochs]);
    const reason = `restored from a copy made on ${formatDateTime(Date.parse(madeAt))}; unfreeze it once the old bot is permanently stopped`;
    await sql.run(
      `insert into lines (line, actor, reason, at) values (?, ?, ?, ?)
       on conflict (line) do update set actor = excluded.actor, reason = excluded.reason, at = excluded.at`,
      [everywhere, actor, reason, new Date(now).toISOString()],
    );
    transaction.audit({ kind: "freeze.set", actor, cluster: null, data: { reason } });
    await close();
    return open.length;
  });
}
