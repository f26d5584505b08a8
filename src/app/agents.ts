import { findClosedAccounts } from "#auth/closed-accounts.ts";
import { agentPath, type AgentAccess } from "#core/command/agent-access.ts";
import { findPlaybookUse } from "#core/command/agent-use.ts";
import { agentCaller, type Caller } from "#core/command/caller.ts";
import { docsPath } from "#core/command/command-line.ts";
import { suggestName } from "#core/command/words.ts";
import type { Playbook } from "#core/run/playbook.ts";
import type { RunAgent } from "#core/run/run-events.ts";
import { OpsError } from "#core/util/errors.ts";
import { describeHiddenCharacter } from "#core/util/hidden-character.ts";
import type { BotApiContext } from "./context.ts";
import { endSentence } from "#core/util/format.ts";

const maxReasonLength = 300;
const nothingStarted = "Nothing was started.";

/** See `BotApi.identifyAgent`. */
export async function identifyAgent(
  { engine, authorizer, isMember }: BotApiContext,
  token: string,
): Promise<Caller | undefined> {
  const holder = await engine.agentTokens.findHolder(token);
  if (holder === undefined) return undefined;
  const caller = agentCaller(holder.name);
  if (authorizer.nameOf(caller) !== holder.person) return undefined;
  const closed = isMember === undefined ? [] : await findClosedAccounts(authorizer.people(), [holder.person], isMember);
  return closed.length === 0 ? caller : undefined;
}

/** See `CommandContext.issueAgentToken`. */
export async function issueAgentToken(
  { engine, authorizer, webUrl }: BotApiContext,
  name: string,
): Promise<AgentAccess> {
  const agents = authorizer.agents();
  const agent = agents.find((each) => each.name === name);
  const state = "No token was created.";
  if (agent === undefined) {
    const meant = suggestName(
      name,
      agents.map((each) => each.name),
    );
    const hint = `List it under agents in nonet.yaml, with a person from people, and reload (${docsPath("bot/ai-agents.md")}).`;
    throw new OpsError({
      code: "unknown_agent",
      message: endSentence(`There is no agent ${name}${meant}`),
      state,
      hint,
    });
  }
  const url = webUrl?.() ?? null;
  if (url === null) {
    const message =
      "Agents connect to the address of the web console, but this bot was started without the web console.";
    throw new OpsError({ code: "no_web_console", message, state, hint: "Restart the bot." });
  }
  return { name, person: agent.person, url: `${url}${agentPath}`, token: await engine.agentTokens.issue(agent) };
}

/**
 * The agent behind a run that this caller starts; `undefined` for a person. The playbook is judged here once more, because the code of a
 * command can start any.
 * @throws OpsError `forbidden`, `needs_proposal` or `needs_reason`
 */
export function admitAgentRun({ via, id: name, reason }: Caller, playbook: Playbook): RunAgent | undefined {
  if (via !== "agent") return undefined;
  const use = findPlaybookUse(playbook);
  if (use === "read") return { name };
  if (use !== "propose") throw peopleOnlyError(`The playbook ${playbook.name}`);
  if (reason === undefined) {
    const hint = "Propose it with a reason, and people will decide.";
    throw new OpsError({
      code: "needs_proposal",
      message: "This command makes a change.",
      state: nothingStarted,
      hint,
    });
  }
  return { name, reason: readReason(reason) };
}

/** One line, which a card shows whole. @throws OpsError `needs_reason` */
function readReason(given: string): string {
  const reason = given.replaceAll(/\s+/g, " ").trim();
  const fits = reason !== "" && reason.length <= maxReasonLength;
  const problem = fits
    ? describeHiddenCharacter(given)
    : `it has ${reason.length} characters, and must have 1 to ${maxReasonLength}`;
  if (problem === null) return reason;
  throw new OpsError({
    code: "needs_reason",
    message: `The reason was not accepted: ${problem}.`,
    state: nothingStarted,
  });
}

/** Guards what is no command, and so has no declaration to go by. @throws OpsError `forbidden` */
export function refuseAgent({ via }: Caller, what: string): void {
  if (via === "agent") throw peopleOnlyError(what);
}

const peopleOnlyError = (what: string): OpsError =>
  new OpsError({
    code: "forbidden",
    message: `${what} is not available to agents.`,
    state: "Nothing was done.",
    hint: "Ask a person.",
  });
