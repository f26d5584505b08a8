import { OpsError } from "../util/errors.ts";
import type { Risk } from "./risk.ts";
import { cleanWord } from "../command/words.ts";
import { joinWithAnd, joinWithOr, toSingleLine } from "../util/format.ts";
import { describeHiddenCharacter } from "../util/hidden-character.ts";

/** What an approval takes, as it was when it was requested. */
export interface ApprovalRequirement {
  /** How many people must approve. */
  readonly people: 1 | 2;
  /** Whether the requester may be one of them. */
  readonly self: boolean;
  /** The cluster's name, if one of them must type it; `null` when a click is enough. */
  readonly typed: string | null;
  /** Names of all who could approve. */
  readonly who: readonly string[];
  /** Of `who`, those whose chat accounts were closed. */
  readonly gone?: readonly string[];
  /** One person is enough only because nobody else could approve. */
  readonly alone: boolean;
  /** Each of them must add a one-time code. */
  readonly code: boolean;
  /** The requester can approve alone in an emergency, with a reason. */
  readonly breakGlass: boolean;
}

/** An answer to an approval. */
export interface ApprovalResponse {
  readonly approvalId: string;
  /** Of the plan or question that the person saw. */
  readonly hash: string;
  /** `break-glass` is an approval by the requester alone. */
  readonly verdict: "approved" | "rejected" | "break-glass";
  readonly actor: string;
  /** Who logged in to the machine, where `actor` is an account of it that several people may use. */
  readonly login?: string | undefined;
  readonly via: string;
  /** The cluster's name, as the person typed it. */
  readonly typed?: string;
  readonly code?: string;
  /** For a break-glass approval. */
  readonly reason?: string;
}

/** An approval by one person. */
export interface Vote {
  readonly actor: string;
  /** Whether the cluster's name was typed. */
  readonly typed: boolean;
  readonly via: string;
}

/**
 * What approving this risk takes. `who` are the people who could approve it now, including the requester if that person
 * has the right.
 */
export function requirementFor(
  risk: Exclude<Risk, "read">,
  parts: {
    readonly cluster: string | null;
    readonly requester: string;
    /** Nobody knows which person the requester is: it may be one of those who approve. */
    readonly isUnnamed?: boolean;
    readonly who: readonly string[];
    readonly oneTimeCode: boolean;
    readonly breakGlass: boolean;
  },
): ApprovalRequirement {
  const { cluster, requester, who } = parts;
  const others = who.filter((name) => name !== requester);
  if (risk === "reversible") {
    return { people: 1, self: true, typed: null, who, alone: false, code: false, breakGlass: false };
  }
  if (risk === "outage") {
    const self = others.length === 0;
    const breakGlass = parts.breakGlass && !self;
    const people = parts.isUnnamed === true && others.length > 1 ? 2 : 1;
    return { people, self, typed: null, who: self ? who : others, alone: self, code: false, breakGlass };
  }
  const alone = who.length < 2;
  const breakGlass = parts.breakGlass && !alone;
  return { people: alone ? 1 : 2, self: true, typed: cluster, who, alone, code: parts.oneTimeCode, breakGlass };
}

/** Whether these votes are enough to go on. */
export function isSatisfied(requirement: ApprovalRequirement, votes: readonly Vote[], requester: string): boolean {
  const counting = new Set(votes.flatMap(({ actor }) => (requirement.self || actor !== requester ? [actor] : [])));
  return counting.size >= requirement.people && (requirement.typed === null || votes.some(({ typed }) => typed));
}

interface OpenApproval {
  readonly hash: string;
  readonly requester: string;
  readonly risk: Risk;
  readonly need: ApprovalRequirement;
}

/** Why an answer does not count; `undefined` when it does. */
export function validateResponse(
  approval: OpenApproval,
  votes: readonly Vote[],
  response: ApprovalResponse,
): OpsError | undefined {
  const { need: requirement, requester, risk } = approval;
  const { actor } = response;
  if (response.hash !== approval.hash) {
    return new OpsError({
      code: "plan_is_stale",
      message: "The plan has changed since you opened it.",
      state: "Nothing was changed.",
      hint: "Review the new plan on this run's card and answer again.",
    });
  }
  if (response.verdict === "rejected") return undefined;
  if (response.verdict === "break-glass") return validateBreakGlass(approval, response);
  if (!requirement.self && actor === requester) {
    return new OpsError({
      code: "needs_second_person",
      message: `You started this run; risk “${risk}” needs the approval of another person.`,
      hint:
        requirement.who.length === 0
          ? "Ask someone with the required role to approve it."
          : `Ask ${joinWithOr(requirement.who)}.`,
    });
  }
  if (votes.some((vote) => vote.actor === actor)) {
    return new OpsError({
      code: "already_answered",
      message: "You have already approved; a second person must also approve.",
      hint: `Ask ${joinWithOr(requirement.who.filter((name) => name !== actor))}.`,
    });
  }
  const vote = toVote(requirement, response);
  if (response.typed !== undefined && requirement.typed !== null && !vote.typed) {
    return new OpsError({
      code: "needs_typed_name",
      fields: [{ name: "typed" }],
      message: `“${response.typed}” is not the cluster's name.`,
      state: "Nothing was changed.",
      hint: `Type ${requirement.typed} exactly.`,
    });
  }
  const isLast = votes.length + 1 >= requirement.people;
  if (isLast && requirement.typed !== null && ![...votes, vote].some(({ typed }) => typed)) {
    return new OpsError({
      code: "needs_typed_name",
      fields: [{ name: "typed" }],
      message: `This deletes data: type the cluster's name, ${requirement.typed}, to approve it.`,
      state: "Nothing was changed.",
    });
  }
  return undefined;
}

function validateBreakGlass(
  { need: requirement, requester }: OpenApproval,
  { actor, reason = "" }: ApprovalResponse,
): OpsError | undefined {
  if (!requirement.breakGlass) {
    return new OpsError({
      code: "no_break_glass",
      message:
        requirement.self && requirement.people === 1
          ? "You can approve this yourself; it needs no break-glass approval."
          : "Break-glass approvals are not allowed here.",
      hint: "Setting breakGlass: true in nonet.yaml allows them for emergencies.",
    });
  }
  if (actor !== requester) {
    return new OpsError({
      code: "no_break_glass",
      message: `Only ${requester}, who started this, can approve it by break-glass.`,
      hint: "You can approve it instead.",
    });
  }
  if (reason.trim() === "") {
    return new OpsError({
      code: "needs_reason",
      fields: [{ name: "reason" }],
      message: "A break-glass approval needs a reason: break-glass REASON.",
    });
  }
  const hidden = describeHiddenCharacter(reason);
  return hidden === null
    ? undefined
    : new OpsError({
        code: "needs_reason",
        message: `The reason was not accepted: ${hidden}.`,
        fields: [{ name: "reason" }],
      });
}

/** The vote in an answer. */
export function toVote(requirement: ApprovalRequirement, { actor, typed, via }: ApprovalResponse): Vote {
  return { actor, typed: requirement.typed !== null && typed?.trim() === requirement.typed, via };
}

/** What has to be typed to approve: `yes`, or the cluster's name until one person has typed it. */
export function confirmationText(requirement: ApprovalRequirement, votes: readonly Vote[]): string {
  return requirement.typed === null || votes.some(({ typed }) => typed) ? "yes" : requirement.typed;
}

/**
 * Reads a typed answer: `y`, `no`, `demo 123 456`, `break-glass the site is down`. Where data is deleted, only the exact
 * name and, from a second person, `yes` approve.
 * @throws OpsError `unclear_answer`
 */
export function parseResponse(
  requirement: ApprovalRequirement,
  text: string,
): Pick<ApprovalResponse, "verdict" | "typed" | "code" | "reason"> {
  const [, words = "", code] = /^(.*?)(?:\s+(\p{Nd}{3}[\s\p{Pd}]?\p{Nd}{3}))?$/su.exec(text.trim()) ?? [];
  const coded = code === undefined ? {} : { code };
  const [first = "", ...rest] = words.split(/\s+/);
  if (first === "break-glass") return { verdict: "break-glass", reason: rest.join(" "), ...coded };
  if (words === requirement.typed) return { verdict: "approved", typed: words, ...coded };
  const word = cleanWord(words);
  const agrees = requirement.typed === null ? /^y(es)?$/.test(word) : words === "yes" && requirement.people > 1;
  if (agrees) return { verdict: "approved", ...coded };
  if (/^no?$/.test(word)) return { verdict: "rejected" };
  throw new OpsError({
    code: "unclear_answer",
    message: `“${toSingleLine(text, 40)}” is not a valid answer; the question is still open.`,
  });
}

/** Who still has to approve. Completes “Needs approval from …”. */
export function describeApprovers(requirement: ApprovalRequirement, votes: readonly Vote[]): string {
  const missing = requirement.who.filter((name) => !votes.some(({ actor }) => actor === name));
  const anyOne = missing.length === 0 ? "someone with the required role" : joinWithOr(missing);
  const [first] = votes;
  if (first !== undefined) return `${anyOne} (approval ${votes.length} of ${requirement.people}: ${first.actor})`;
  if (requirement.alone) return `${anyOne} alone, as nobody else has permission`;
  if (requirement.people === 1) return requirement.self ? anyOne : `${anyOne} (not the requester)`;
  if (missing.length < 2) return "two people with the required role";
  return `${missing.length === 2 ? "both" : "two of"} ${joinWithAnd(missing)}`;
}

/** What else an approval takes, a sentence each. */
export function describeConditions(
  requirement: ApprovalRequirement,
  votes: readonly Vote[],
  requester: string,
): string[] {
  const word = confirmationText(requirement, votes);
  const { gone = [] } = requirement;
  return [
    ...(word === "yes" ? [] : [`Type “${word}” to confirm.`]),
    ...(gone.length === 0 ? [] : [`No longer in the chat: ${joinWithAnd(gone)}. Update people in nonet.yaml.`]),
    ...(requirement.code ? ["Each answer needs a one-time code."] : []),
    ...(requirement.breakGlass
      ? [`In an emergency ${requester} can approve alone, with a reason (“break-glass”).`]
      : []),
  ];
}

/** Who still has to approve, and how, in sentences. */
export const describeRequirement = (
  requirement: ApprovalRequirement,
  votes: readonly Vote[],
  requester: string,
): string =>
  [
    `Needs approval from ${describeApprovers(requirement, votes)}.`,
    ...describeConditions(requirement, votes, requester),
  ].join(" ");
