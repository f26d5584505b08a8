/** The path of the MCP server on the web console's address. */
export const agentPath = "/mcp";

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
