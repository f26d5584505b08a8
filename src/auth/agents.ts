import { z } from "zod";
import type { Identity } from "#core/command/caller.ts";
import { Grant, Name, requireUnique, type Principal } from "./principals.ts";

/** An AI assistant, which reads and proposes for a person. */
const Agent = z.strictObject({
  name: Name.meta({ description: "The agent's name on cards and in the audit log.", examples: ["assistant"] }),
  person: Name.meta({
    description: "The person that the agent acts for. It never has more rights than this person.",
    examples: ["alice"],
  }),
  roles: z
    .array(Grant)
    .prefault(["viewer"])
    .meta({
      description: "Roles, everywhere or on one cluster. With `operator` it can propose changes.",
      examples: [["viewer", "operator on staging"]],
    }),
  channel: Name.meta({
    description: "The channel that shows the agent's proposals. The channel's limits also apply to the agent.",
    examples: ["ops"],
  }),
});
export type Agent = z.infer<typeof Agent>;

export const Agents = z
  .array(Agent)
  .default([])
  .superRefine((agents, context) => requireUnique(agents, ["name"], context))
  .describe("[AI assistants](bot/ai-agents.md) that can read, and propose changes. They need `web`.");

interface Members {
  readonly agents: readonly Agent[];
  readonly people: readonly Principal[];
}

/** The agents whose person is listed. Any other has no access. */
export const listActiveAgents = ({ agents, people }: Members): Agent[] =>
  agents.filter(({ person }) => people.some(({ name }) => name === person));

/** `undefined` for the account of a person, and for an agent without access. */
export const findAgent = (members: Members, { via, id }: Identity): Agent | undefined =>
  via === "agent" ? listActiveAgents(members).find(({ name }) => name === id) : undefined;

/** The person for whom this account acts, if it is that of an agent with access. */
export const findAgentsPerson = (members: Members, identity: Identity): Principal | undefined =>
  members.people.find(({ name }) => name === findAgent(members, identity)?.person);
