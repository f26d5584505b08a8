import type { Playbook } from "../run/playbook.ts";
import type { Command } from "./command.ts";
import { takesSecretUrl } from "./option.ts";

/** The path of the MCP server on the web console's address. */
export const agentPath = "/mcp";

/** How an agent can use a command, or why it cannot. */
export type AgentUse = "read" | "propose" | AgentRefusal;
export type AgentRefusal = "has secrets" | "needs no approval" | "undeclared";

/** Decides by the command's declaration alone, so that new commands and those of extensions need no entry in any list. */
export function findAgentUse({ playbook, changes, hasSecrets, input }: Command): AgentUse {
  if (hasSecrets === true || Object.values(input.shape).some(takesSecretUrl)) return "has secrets";
  if (playbook !== undefined) return findPlaybookUse(playbook);
  if (changes === undefined) return "undeclared";
  return changes === "nothing" ? "read" : "needs no approval";
}

/** The same for a playbook. One without a plan runs without an approval. */
export function findPlaybookUse(playbook: Playbook): AgentUse {
  if (playbook.hasSecrets === true) return "has secrets";
  if (playbook.risk === "read") return "read";
  return playbook.plan === undefined ? "needs no approval" : "propose";
}

export const isAgentRefusal = (use: AgentUse): use is AgentRefusal => use !== "read" && use !== "propose";

/** An agent, and the person for whom it acts. */
export interface TokenHolder {
  readonly name: string;
  readonly person: string;
}

/** The tokens of agents. They are random, and only their hashes are stored. */
export interface AgentTokens {
  /** Makes an agent's token; its earlier one stops working. */
  issue(holder: TokenHolder): Promise<string>;
  /** `undefined` for a token that was replaced or deleted, or never existed. */
  findHolder(token: string): Promise<TokenHolder | undefined>;
  /** Deletes the tokens of all other agents, so that an agent that is listed again does not get its old one back. */
  keepOnly(holders: readonly TokenHolder[]): Promise<void>;
}

/** What a client needs to connect as an agent. */
export interface AgentAccess extends TokenHolder {
  readonly url: string;
  readonly token: string;
}

/** The entry for `mcp.json` and similar files of MCP clients. */
export const formatClientConfig = ({ url, token }: Pick<AgentAccess, "url" | "token">): string =>
  JSON.stringify(
    { mcpServers: { nonet: { type: "http", url, headers: { Authorization: `Bearer ${token}` } } } },
    null,
    2,
  );
