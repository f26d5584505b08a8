import type { RunAgent, RunOrigin } from "#core/run/run-events.ts";
import { OpsError } from "#core/util/errors.ts";
import { hourMs } from "#core/util/time-units.ts";
import type { Sql } from "#store/sql/store.ts";

/** For each agent. Every proposal is a card in the channel, and every unfinished read holds one of the engine's workers. */
export const agentLimits = { openProposals: 3, proposalsPerHour: 10, unfinishedReads: 4 } as const;

/** For all agents together: reads, and proposals that are still being planned. */
export const placesOfAgents = 16;

/** The SQL condition for rows of `runs` that only an agent stands behind; see `isAgentsAlone`. */
export const ofAgentAlone =
  "(agent is not null and not exists (select 1 from approvals where run_id = runs.id and verdict = 'approved'))";

/**
 * Refuses a further run of an agent. Call it in the transaction that stores the run, at the time `at` (ISO 8601).
 * @throws OpsError `agent_limit`
 */
export async function checkAgentLimits(sql: Sql, { agent, risk }: RunOrigin, at: string): Promise<void> {
  if (agent === undefined) return;
  // Locks one row for all agents, so that two requests at once cannot both take the last place.
  await sql.run("update agent_tokens set person = person where agent = (select min(agent) from agent_tokens)");
  await checkOwnLimits(sql, agent, risk, at);
  const busy = await sql.get(
    `select count(*) as runs from runs where outcome is null and agent is not null
       and not exists (select 1 from approvals where run_id = runs.id)`,
  );
  if (Number(busy?.["runs"]) < placesOfAgents) return;
  throw new OpsError({
    code: "agent_limit",
    message: `All agents together have ${placesOfAgents} commands in progress, which is the limit.`,
    state: "Nothing was started.",
    hint: "Try again in a few seconds.",
  });
}

async function checkOwnLimits(sql: Sql, agent: RunAgent, risk: RunOrigin["risk"], at: string): Promise<void> {
  const count = async (condition: string, ...values: string[]): Promise<number> => {
    const row = await sql.get(`select count(*) as runs from runs where agent = ? and ${condition}`, [
      agent.name,
      ...values,
    ]);
    return Number(row?.["runs"]);
  };
  const { openProposals, proposalsPerHour, unfinishedReads } = agentLimits;

  if (risk === "read") {
    if ((await count("outcome is null and risk = 'read'")) < unfinishedReads) return;
    throw limitError(
      `${agent.name} has ${unfinishedReads} read-only commands in progress.`,
      "Wait until one of them has finished.",
    );
  }
  if ((await count(`outcome is null and risk <> 'read' and ${ofAgentAlone}`)) >= openProposals) {
    throw limitError(`${agent.name} has ${openProposals} open proposals.`, "Wait until people have decided on one.");
  }
  const hourAgo = new Date(Date.parse(at) - hourMs).toISOString();
  if ((await count("risk <> 'read' and created_at > ?", hourAgo)) >= proposalsPerHour) {
    throw limitError(
      `${agent.name} has made ${proposalsPerHour} proposals within an hour.`,
      "Ask a person to run the command.",
    );
  }
}

const limitError = (message: string, hint: string): OpsError =>
  new OpsError({
    code: "agent_limit",
    message: `${message} That is the limit for an agent.`,
    state: "Nothing was started.",
    hint,
  });
