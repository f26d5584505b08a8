import type { ApprovalOutcome, Approval } from "#core/run/approval.ts";
import { isSatisfied, requirementFor, type ApprovalRequirement } from "#core/run/approval-requirement.ts";
import type { RunView } from "#core/run/run-events.ts";
import type { ChannelRef } from "#core/run/notifier.ts";
import { approvalTimeoutMs, type Approvals } from "./approvals.ts";
import type { RunLease } from "../journal/journal.ts";
import type { DurableRun } from "../runs/run.ts";

/** The run that needs an approval. */
type Approvable = Pick<RunView, "playbook" | "cluster" | "input" | "risk" | "actor">;

/** Who can approve, by the configuration at the time of each call. */
export interface ApprovalRules {
  /** Names of all who could approve the run; the requester is among them if that person's rights suffice. */
  approvers(run: Approvable): readonly string[];
  mayApprove(person: string, run: Approvable): boolean;
  /** Channels in which others can approve a run that no channel shows, as one from the console of the machine. */
  approvalChannelsOf?(run: Approvable): readonly ChannelRef[];
  /** Names of all who can review a break-glass approval by this person. */
  reviewersOf?(actor: string): readonly string[];
  /** Whether the configuration names this person; the account of the machine's owner may have several users. */
  isPerson(name: string): boolean;
  /** Whether the person who started the run could still start it. */
  mayRequest(run: Approvable): boolean;
  /** Of these people, whom no chat lets in any more. */
  findClosedAccounts?(names: readonly string[]): Promise<readonly string[]>;
  /** Whether approving data loss takes a one-time code: from everybody (`null`), or from this person. */
  needsCode(person: string | null): boolean;
  /** Whether break-glass approvals are allowed. */
  breakGlass(): boolean;
}

export interface ApprovalContext {
  readonly record: Omit<Approvable, "risk"> & { readonly id: string };
  readonly lease: RunLease;
  readonly approvals: Approvals;
  readonly rules: ApprovalRules;
  readonly cancelled: AbortSignal;
}

/** A plan or a question to approve, with its hash. */
export interface ApprovalRequest extends Omit<Approval, "requester" | "expiresAt" | "need"> {
  readonly step: { readonly name: string; readonly title: string };
}

/** Milliseconds after which a run that waits for its turn looks whether it has come; usually it is woken. */
const longestTurnMs = 24 * 3600_000;

/**
 * Requests an approval and waits for its outcome. The run is suspended meanwhile and holds no worker; a plan that nobody has
 * approved holds up no other run either, so an approved one waits for its turn.
 */
export async function requestApproval(
  run: DurableRun,
  context: ApprovalContext,
  request: ApprovalRequest,
): Promise<ApprovalOutcome> {
  const { record, lease, approvals, cancelled } = context;
  const { clock } = run.services;
  const { id } = request;
  const findOrRequest = async () => {
    const found = await approvals.find(id);
    if (found !== undefined) return found;
    cancelled.throwIfAborted();
    const approval = await createApproval(context, request, clock.now());
    const { risk, cluster } = request;
    const isForOthers = approval.need.people > 1 || !approval.need.self;
    const channelRefs = isForOthers ? (context.rules.approvalChannelsOf?.({ ...record, risk, cluster }) ?? []) : [];
    await approvals.request(record.id, approval, lease, channelRefs);
    return approvals.find(id);
  };
  return run.wait(request.step, {
    signal: approvalSignal(id),
    begin: async () => {
      const stored = await findOrRequest();
      if (stored?.outcome === null) return Math.max(0, stored.expiresAt - clock.now());
      return (await approvals.hasTurn(id)) ? 0 : longestTurnMs;
    },
    isOver: async () => ((await approvals.find(id))?.outcome ?? null) !== null && approvals.hasTurn(id),
    end: async () => {
      await approvals.expire(id, lease);
      const stored = await approvals.find(id);
      if (stored?.outcome === null || !(await approvals.hasTurn(id))) return null;
      await approvals.markReceived(id);
      const value = stored?.outcome ?? "expired";
      const seconds =
        stored === undefined ? 0 : ((stored.decidedAt ?? clock.now()) - stored.expiresAt + approvalTimeoutMs) / 1000;
      return { sentence: sentences[request.plan === null ? "question" : "plan"][value], value, seconds };
    },
  });
}

/** The signal that wakes the run that waits for this approval. */
export const approvalSignal = (approvalId: string): string => `approval ${approvalId}`;

/**
 * Decides whether a given approval may be used: `currentHash` is the hash of what would be done now, and rights may have
 * been revoked since. The decision is stored, so a replay gets the same.
 */
export async function finalizeApproval(context: ApprovalContext, id: string, currentHash: string) {
  const { approvals, lease } = context;
  const stored = await approvals.find(id);
  if (stored === undefined) throw new TypeError(`there is no approval ${id}`);
  const isStale = stored.approval.hash !== currentHash;
  const reason = isStale
    ? "The plan has changed since it was approved."
    : await findLostRight(context, stored.approval);
  const use = await approvals.recordUse(id, isStale ? "stale" : reason === "" ? "used" : "no_rights", reason, lease);
  return { use, reason: reason === "" ? "The earlier approval was no longer valid." : reason };
}

/** Why the votes no longer suffice; empty when they do. */
async function findLostRight(context: ApprovalContext, approval: Approval): Promise<string> {
  const { rules, approvals } = context;
  const votes = await approvals.votes(approval.id);
  const run = { ...context.record, risk: approval.risk };
  const revoked = votes.find(({ actor }) => !rules.mayApprove(actor, run));
  if (revoked !== undefined) return `${revoked.actor} approved this but no longer has permission; nothing was changed.`;
  if (votes.some(({ via }) => via === "break-glass")) {
    return rules.breakGlass() ? "" : "Break-glass approvals are no longer allowed; nothing was changed.";
  }
  const isEnough = isSatisfied(currentRequirement(context, approval), votes, approval.requester);
  return isEnough ? "" : "Another person must now approve this as well; nothing was changed.";
}

function currentRequirement(
  { rules, record }: ApprovalContext,
  { risk, cluster }: Pick<ApprovalRequest, "risk" | "cluster">,
): ApprovalRequirement {
  const who = rules.approvers({ ...record, cluster, risk });
  const settings = { oneTimeCode: rules.needsCode(null), breakGlass: rules.breakGlass() };
  const isUnnamed = !rules.isPerson(record.actor);
  return requirementFor(risk, { cluster, requester: record.actor, isUnnamed, who, ...settings });
}

async function createApproval(context: ApprovalContext, request: ApprovalRequest, now: number): Promise<Approval> {
  const { step: _step, ...details } = request;
  const expiresAt = new Date(now + approvalTimeoutMs).toISOString();
  const need = currentRequirement(context, request);
  const gone = (await context.rules.findClosedAccounts?.(need.who)) ?? [];
  return { ...details, requester: context.record.actor, expiresAt, need: gone.length === 0 ? need : { ...need, gone } };
}

const sentences = {
  plan: {
    approved: "The plan was approved.",
    rejected: "The plan was rejected; nothing was changed.",
    expired: "The approval expired; nothing was changed.",
  },
  question: { approved: "Approved.", rejected: "Rejected.", expired: "The approval expired." },
};
