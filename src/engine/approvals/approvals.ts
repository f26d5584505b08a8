import { hasTimeCome } from "../runs/run-queues.ts";
import { randomUUID } from "node:crypto";
import type { ApprovalOutcome, Approval } from "#core/run/approval.ts";
import { OpsError } from "#core/util/errors.ts";
import type { ChannelRef } from "#core/run/notifier.ts";
import {
  type ApprovalResponse,
  type Vote,
  isSatisfied,
  validateResponse,
  toVote,
} from "#core/run/approval-requirement.ts";
import type { Clock } from "#core/run/services.ts";
import type { RunLease, Journal, JournalTransaction } from "../journal/journal.ts";
import { consumeCode } from "./code-attempts.ts";
import type { CheckedCode } from "./one-time-codes.ts";
import { textOrNull, type Row, type Sql, type Store } from "#store/sql/store.ts";

/** Milliseconds an approval stays open. */
export const approvalTimeoutMs = 15 * 60 * 1000;

/** Whether an approval that was given may still be used, once: its plan may have changed since, or the rights of a voter. */
type ApprovalUse = "used" | "stale" | "no_rights";

interface StoredApproval {
  /** Its plan lacks the changes, which the journal has. */
  readonly approval: Approval;
  /** Milliseconds since 1970. */
  readonly expiresAt: number;
  /** `null` while it is open. */
  readonly outcome: ApprovalOutcome | null;
  /** Milliseconds since 1970. */
  readonly decidedAt: number | null;
  readonly use: ApprovalUse | null;
}

/** The approvals of all runs. Each change is committed before anybody is notified. */
export interface Approvals {
  find(id: string): Promise<StoredApproval | undefined>;
  votes(id: string): Promise<readonly Vote[]>;
  /** Opens an approval, in these channels if none shows the run yet; does nothing when this id exists. */
  request(runId: string, approval: Approval, lease: RunLease, channelRefs: readonly ChannelRef[]): Promise<void>;
  /** Returns whether this response decided the approval. @throws OpsError when it cannot count. */
  respond(response: ApprovalResponse, code: CheckedCode): Promise<boolean>;
  /** Expires the approval if it is still open, and its time is up. */
  expire(id: string, lease?: RunLease): Promise<void>;
  /** Rejects the open approval of a run; returns its id. */
  rejectOpen(runId: string, actor: string): Promise<string | undefined>;
  /** Records whether a given approval is used. Only the first call counts; returns what that one recorded. */
  recordUse(id: string, use: ApprovalUse, reason: string, lease: RunLease): Promise<ApprovalUse>;
  /** Whether the run of a decided approval may go on: what was approved takes its turn among the changes of its cluster. */
  hasTurn(id: string): Promise<boolean>;
  /** Whether any approved plan waits for its turn. */
  isAnyHeldUp(): Promise<boolean>;
  /** Records that the run has received the outcome. */
  markReceived(id: string): Promise<void>;
  /** Expires overdue approvals; returns the ids of all whose runs may go on and have not received the outcome. */
  findUnreceived(): Promise<string[]>;
}

async function find(sql: Sql, id: string): Promise<StoredApproval | undefined> {
  const row = await sql.get("select * from approvals where id = ?", [id]);
  return row === undefined ? undefined : approvalFromRow(row);
}

function approvalFromRow(row: Row): StoredApproval {
  const decidedAt = textOrNull(row["decided_at"]);
  return {
    approval: JSON.parse(String(row["json"])),
    expiresAt: Number(row["expires_at"]),
    outcome: textOrNull(row["verdict"]) as ApprovalOutcome | null,
    decidedAt: decidedAt === null ? null : Date.parse(decidedAt),
    use: textOrNull(row["fate"]) as ApprovalUse | null,
  };
}

/** Looks each run up by its id: for `run_id in (…)` with these conditions, SQLite would read all runs there ever were. */
const isApprovedWhere = (condition: string): string =>
  `verdict = 'approved' and exists (select 1 from runs where runs.id = run_id and outcome is null and line is not null and ${condition})`;
const isUnreceived = "heard = 0 and run_id in (select id from runs where outcome is null)";

export function openApprovals(store: Store, journal: Journal, clock: Clock): Approvals {
  const at = () => new Date(clock.now()).toISOString();
  const isHeldUp = () => isApprovedWhere(`(begun_at is null or not ${hasTimeCome(clock.now())})`);
  const awaitsTurn = () => isApprovedWhere(`begun_at is null and ${hasTimeCome(clock.now())}`);
  const expire = (id: string, lease?: RunLease) =>
    journal.transaction(async (transaction) => {
      // The caller may have been woken by a jump of the clock, which this transaction has followed.
      const overdue = await transaction.get("select id from approvals where id = ? and expires_at <= ?", [
        id,
        clock.now(),
      ]);
      if (overdue !== undefined) await close(transaction, { id, outcome: "expired", actor: null, at: at() }, lease);
    });
  return {
    find: (id) => find(store, id),
    votes: (id) => loadVotes(store, id),
    request: (...request) => journal.transaction((transaction) => requestIn(transaction, ...request)),
    respond: async (response, code) => {
      // An error is thrown after the commit, because wrong one-time codes are counted.
      const result = await journal.transaction((transaction) =>
        respond(transaction, response, { code, now: clock.now() }),
      );
      if (result instanceof OpsError) throw result;
      return result;
    },
    expire,
    rejectOpen: (runId, actor) =>
      journal.transaction(async (transaction) => {
        const open = await transaction.get("select id from approvals where run_id = ? and verdict is null", [runId]);
        if (open === undefined) return undefined;
        const id = String(open["id"]);
        await close(transaction, { id, outcome: "rejected", actor, at: at() });
        return id;
      }),
    recordUse: (id, use, reason, lease) =>
      journal.transaction(async (transaction) => {
        const record = "update approvals set fate = ? where id = ? and fate is null returning run_id";
        const row = await transaction.get(record, [use, id]);
        if (row === undefined) return (await find(transaction, id))?.use ?? use;
        if (use !== "used") {
          await transaction.append(String(row["run_id"]), { kind: "approval.refused", id, why: use, reason }, lease);
        }
        return use;
      }),
    hasTurn: async (id) =>
      (await store.get(`select id from approvals where id = ? and ${isHeldUp()}`, [id])) === undefined,
    isAnyHeldUp: async () =>
      (await store.get(`select id from approvals where ${awaitsTurn()} and ${isUnreceived}`)) !== undefined,
    markReceived: (id) => store.run("update approvals set heard = 1 where id = ?", [id]),
    findUnreceived: async () => {
      const overdue = `select id from approvals where verdict is null and expires_at <= ? and ${isUnreceived}`;
      for (const row of await store.all(overdue, [clock.now()])) await expire(String(row["id"]));
      const decided = `select id from approvals where verdict is not null and not (${isHeldUp()}) and ${isUnreceived}`;
      const rows = await store.all(decided);
      return rows.map((row) => String(row["id"]));
    },
  };
}

async function requestIn(
  transaction: JournalTransaction,
  ...[runId, approval, lease, channelRefs]: Parameters<Approvals["request"]>
): Promise<void> {
  const plan = approval.plan && { ...approval.plan, changes: [] };
  const created = await transaction.get(
    `insert into approvals (id, run_id, json, expires_at) values (?, ?, ?, ?)
     on conflict (id) do nothing returning id`,
    [approval.id, runId, JSON.stringify({ ...approval, plan }), Date.parse(approval.expiresAt)],
  );
  if (created === undefined) return;
  await transaction.append(runId, { kind: "approval.requested", approval }, lease);
  if ((await transaction.get("select place from run_places where run_id = ?", [runId])) !== undefined) return;
  for (const channelRef of channelRefs) await transaction.showCard(runId, channelRef);
}

/** Records the outcome of an approval, unless it has one. */
async function close(
  transaction: JournalTransaction,
  { id, outcome, actor, at }: { id: string; outcome: ApprovalOutcome; actor: string | null; at: string },
  lease?: RunLease,
): Promise<void> {
  const row = await transaction.get(
    "update approvals set verdict = ?, actor = ?, decided_at = ? where id = ? and verdict is null returning run_id",
    [outcome, actor, at, id],
  );
  if (row !== undefined) {
    await transaction.append(String(row["run_id"]), { kind: "approval.decided", id, verdict: outcome, actor }, lease);
  }
}

/** Returns whether the response decided the approval, or why it cannot count. */
async function respond(
  transaction: JournalTransaction,
  response: ApprovalResponse,
  { code, now }: { readonly code: CheckedCode; readonly now: number },
): Promise<boolean | OpsError> {
  const { approvalId: id, actor } = response;
  const at = new Date(now).toISOString();
  // Locks the approval until this transaction ends.
  const row = await transaction.get("update approvals set heard = heard where id = ? returning *", [id]);
  const stored = row && approvalFromRow(row);
  if (row === undefined || stored?.outcome !== null) return approvalClosed(stored?.outcome ?? null);
  if (now >= stored.expiresAt) {
    await close(transaction, { id, outcome: "expired", actor: null, at });
    return approvalClosed("expired");
  }
  const { approval } = stored;
  const runId = String(row["run_id"]);
  const votes = await loadVotes(transaction, id);
  const invalid = validateResponse(approval, votes, response);
  if (invalid !== undefined) return invalid;
  if (response.verdict === "rejected") {
    await close(transaction, { id, outcome: "rejected", actor, at });
    return true;
  }
  const wrongCode = await consumeCode(transaction, actor, code, now);
  if (wrongCode !== undefined) return wrongCode;
  if (response.verdict === "break-glass") {
    await recordBreakGlass(transaction, runId, response, at);
  } else {
    const vote = toVote(approval.need, response);
    await transaction.run("insert into votes values (?, ?, ?, ?, ?)", [id, actor, vote.typed ? 1 : 0, vote.via, at]);
    const isEnough = isSatisfied(approval.need, [...votes, vote], approval.requester);
    // The only vote of an approval is journaled as its outcome.
    if (!isEnough || approval.need.people > 1) await transaction.append(runId, { kind: "approval.voted", id, ...vote });
    if (!isEnough) return false;
  }
  await close(transaction, { id, outcome: "approved", actor, at });
  return true;
}

/** Stores and journals a break-glass approval, and opens its review. */
async function recordBreakGlass(sql: JournalTransaction, runId: string, response: ApprovalResponse, at: string) {
  const { approvalId: id, actor, login, reason = "" } = response;
  const review = randomUUID().slice(0, 8);
  await sql.run("insert into votes values (?, ?, 0, 'break-glass', ?)", [id, actor, at]);
  const values = [review, runId, actor, reason, at];
  await sql.run("insert into reviews (id, run_id, actor, reason, at) values (?, ?, ?, ?, ?)", values);
  await sql.append(runId, { kind: "glass.broken", id, actor, login, reason, review });
}

/** Votes for an approval, oldest first. */
async function loadVotes(sql: Sql, id: string): Promise<Vote[]> {
  const rows = await sql.all("select actor, typed, via from votes where approval_id = ? order by at, actor", [id]);
  return rows.map((row) => ({ actor: String(row["actor"]), typed: row["typed"] === 1, via: String(row["via"]) }));
}

function approvalClosed(outcome: ApprovalOutcome | null): OpsError {
  return new OpsError({
    code: "approval_closed",
    message: outcome === null ? "There is no such approval." : `This was already ${outcome}.`,
    hint: "Run the command again to request a new approval.",
  });
}
