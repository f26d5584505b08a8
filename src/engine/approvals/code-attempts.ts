import { OpsError } from "#core/util/errors.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { compose } from "#core/util/text.ts";
import { asTime } from "#core/util/spans.ts";
import type { JournalTransaction } from "../journal/journal.ts";
import type { CheckedCode } from "./one-time-codes.ts";

/** Wrong codes in a row after which a person has to wait. */
const freeAttempts = 5;
/** Wrong codes in a row after which the team is told. */
const reportedAttempts = 10;

/**
 * Marks a one-time code as used, and counts wrong ones for the person, whatever they were typed for: after five in a row
 * each costs twice the wait of the one before, up to an hour, so that they cannot be guessed. Returns why it is not accepted.
 */
export async function consumeCode(
  transaction: JournalTransaction,
  actor: string,
  code: CheckedCode,
  now: number,
): Promise<OpsError | undefined> {
  if (code.kind === "needless") return undefined;
  if (code.kind === "missing") return code.problem;
  const row = await transaction.get("select failures, blocked_until from code_uses where actor = ?", [actor]);
  const blockedUntil = Number(row?.["blocked_until"] ?? 0);
  if (now < blockedUntil) {
    return new OpsError({
      code: "too_many_codes",
      message: compose`After ${String(row?.["failures"])} wrong one-time codes you have to wait until ${asTime(blockedUntil + minuteMs)}.`,
      hint: "If you did not enter them, someone else is using your account: tell your team.",
    });
  }
  if (code.kind === "right") {
    const used = await transaction.get(
      `insert into code_uses (actor, step) values (?, ?)
       on conflict (actor) do update set step = excluded.step, failures = 0, blocked_until = 0
       where code_uses.step < excluded.step returning step`,
      [actor, code.step],
    );
    if (used !== undefined) return undefined;
  }
  const failures = Number(row?.["failures"] ?? 0) + 1;
  const wait = failures < freeAttempts ? 0 : Math.min(60, 2 ** (failures - freeAttempts)) * minuteMs;
  await transaction.run(
    `insert into code_uses (actor, step, failures, blocked_until) values (?, 0, ?, ?)
     on conflict (actor) do update set failures = excluded.failures, blocked_until = excluded.blocked_until`,
    [actor, failures, wait === 0 ? 0 : now + wait],
  );
  if (failures >= reportedAttempts) {
    await transaction.raiseNotice({
      topic: "watch",
      key: `codes:${actor}`,
      severity: "critical",
      cluster: null,
      title: `${failures} wrong one-time codes from ${actor}`,
      text: `Someone is guessing one-time codes with the account of ${actor}. Ask ${actor}; if it is someone else, remove the account from nonet.yaml.`,
    });
  }
  return new OpsError({
    code: "wrong_code",
    fields: [{ name: "code" }],
    message: code.kind === "right" ? "This one-time code has already been used." : "This one-time code is wrong.",
    hint: "Wait for the next code and answer again.",
  });
}
