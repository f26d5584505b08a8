import { z } from "zod";
import { formatClientConfig } from "#core/command/agent-access.ts";
import { formatCommandLine } from "#core/command/command-line.ts";
import { respond, command } from "#core/command/command.ts";
import { OpsError } from "#core/util/errors.ts";

export default command({
  name: "access token",
  summary: "Create the token that an AI assistant connects with, at the console only",
  access: "admin",
  changes: "all clusters",
  hasSecrets: true,
  input: z.object({
    agent: z
      .string()
      .describe("name of the agent in nonet.yaml")
      .meta({ examples: ["assistant"] }),
  }),
  async run({ via, issueAgentToken }, { agent }) {
    if (via !== "console") {
      throw new OpsError({
        code: "console_only",
        message: "An agent's token can only be created at the console, because it must not appear in chat.",
        state: "No token was created.",
        hint: `On the machine that runs the bot, type: ${formatCommandLine("run", "'/access token NAME'")}`,
      });
    }
    const { person, url, token } = await issueAgentToken(agent);
    return respond({
      ok: true,
      verdict: `The agent ${agent}, which acts for ${person}, has a new token. Any earlier token no longer works.`,
      text: `Put this into the configuration of its MCP client. The token is not shown again.\n${formatClientConfig({ url, token })}`,
      data: { url, token },
    });
  },
});
