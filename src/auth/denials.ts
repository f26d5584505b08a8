import { isPrivateSession } from "#core/command/caller.ts";
import { programRight } from "#core/command/program-option.ts";
import { OpsError } from "#core/util/errors.ts";
import type { Risk } from "#core/run/risk.ts";
import { joinWithAnd, joinWithOr } from "#core/util/format.ts";
import {
  clustersOf,
  type AuthorizationRequest,
  type NearMiss,
  type DenialReason,
  type RequestedAction,
  peopleWhoCan,
  channelOf,
  ruleApplies,
  type PolicyContext,
} from "./evaluate.ts";
import { type Principal, formatGrant } from "./principals.ts";
import { rolesWith } from "./rules.ts";
import type { AgentRefusal } from "#core/command/agent-use.ts";

/** The denial for a person without an account in the configuration. It reveals nothing about other people. */
export function unknownUserError({ caller, action }: AuthorizationRequest): OpsError {
  return new OpsError({
    code: "forbidden",
    message: `${subject(action)} needs an account in nonet.yaml, and ${caller.id} has none.`,
    state: stateAfter(action),
    hint: "Ask an administrator of this bot to add you there.",
  });
}

/**
 * The denial for a known person: the right that is missing, and whom to ask. Names of others are only given at the consoles
 * and in listed channels, where no strangers can read them.
 */
export function denialError(
  policy: PolicyContext,
  { caller, action }: AuthorizationRequest,
  principal: Principal,
  foundReason: DenialReason,
): OpsError {
  const denial: DenialReason = caller.external === true ? { kind: "external" } : foundReason;
  const mayNamePeople = isPrivateSession(caller) || channelOf(policy, caller) !== undefined;
  const team = omitSiteRules(policy);
  const names = mayNamePeople
    ? peopleWhoCan(team, action).flatMap(({ name }) => (name === principal.name ? [] : [name]))
    : [];
  return new OpsError({
    code: denial.kind === "second" || denial.kind === "unnamed" ? "needs_second_person" : "forbidden",
    message: `${subject(action)} ${reason(team, action, principal, denial)}.`,
    state: stateAfter(action),
    hint: hintFor(denial, names),
  });
}

/** The roles and people of single sites are customers, whose names a denial must not tell to another one. */
function omitSiteRules(policy: PolicyContext): PolicyContext {
  const roles = Object.entries(policy.accessConfig.roles).map(
    ([role, rules]) => [role, rules.filter(({ where }) => where?.["site"] === undefined)] as const,
  );
  return { ...policy, accessConfig: { ...policy.accessConfig, roles: Object.fromEntries(roles) } };
}

function reason(
  { accessConfig }: PolicyContext,
  action: RequestedAction,
  { name, roles }: Principal,
  denial: DenialReason,
): string {
  switch (denial.kind) {
    case "external":
      return "is not allowed in a channel that other organisations can read";
    case "unbound":
      return "is only allowed in the team's channels, and this is not one of them";
    case "elsewhere":
      return `is not allowed in the channel ${denial.channel.name}, which is only for ${joinWithOr(denial.channel.clusters ?? []) || "no cluster"}`;
    case "second":
      return `needs the approval of another person, because ${name} started it`;
    case "unnamed":
      return `needs a named person, and the account ${name} may be shared`;
    case "agent":
      return `is not available to agents, because ${agentRefusals[denial.why]}`;
    case "program":
      return `is not allowed for ${name} with a program, because that also requires permission to run /${programRight} for the site`;
    case "role": {
      if (denial.near.length > 0) return `is not allowed for ${name}: ${denial.near.map(describeNearMiss).join("; ")}`;
      const needed = joinWithOr(rolesWith(accessConfig.roles, (rule) => ruleApplies(rule, action)));
      const has = roles.map(formatGrant);
      return `needs the role ${needed}, and ${name} ${has.length === 0 ? "has none" : `is ${joinWithAnd(has)}`}`;
    }
  }
}

const agentRefusals: Readonly<Record<AgentRefusal | "decides", string>> = {
  decides: "only people may make this decision",
  "has secrets": "a secret or a sign-in is involved",
  "runs any code": "a program can read all of a site's data; only the site's declared commands can be proposed",
  "needs no approval": "it can act without an approval",
  undeclared: "it does not declare what it changes",
};

const describeNearMiss = ({ role, only }: NearMiss): string => `${role} can do it only ${joinWithAnd(only)}`;

function hintFor({ kind }: DenialReason, names: readonly string[]): string {
  if (kind === "external") return "Use a channel of your own team.";
  if (kind === "unbound") return "The team's channels are listed in nonet.yaml.";
  if (kind === "elsewhere") return "Use a channel that is meant for that cluster.";
  if (kind === "unnamed")
    return `Ask ${joinWithOr(names)}, or log in to the machine with your own account (your “console” login in nonet.yaml) and use sudo.`;
  return names.length === 0 ? "Roles are assigned in nonet.yaml." : `Ask ${joinWithOr(names)}.`;
}

const stateAfter = (action: RequestedAction): string =>
  "command" in action ? "Nothing was done." : "This answer does not count.";

const risks: Record<Risk, string> = {
  read: "a read-only run",
  reversible: "a reversible change",
  outage: "an outage",
  dataloss: "a loss of data",
};

const verbs = { approve: "Approving", stop: "Stopping", break: "Break-glass approval of" };

/** `/cluster build on prod`, `Approving an outage on prod`. */
function subject(action: RequestedAction): string {
  const clusters = clustersOf(action) ?? [];
  const where = clusters.length === 0 ? "" : ` on ${joinWithAnd(clusters)}`;
  if ("command" in action) return `/${action.command.name}${where}`;
  return `${verbs[action.kind]} ${risks[action.run.risk]}${where}`;
}
