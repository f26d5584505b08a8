import { z } from "zod";
import { convergeNode, queryFact } from "#cluster/observation/query-node.ts";
import { ageOf, isClusterUser } from "#cluster/database/checks/sessions.ts";
import { endedSession } from "#cluster/database/ops/ended-session.ts";
import type { DatabaseSession } from "#cluster/database/ops/facts/database-sessions.ts";
import { unprotectedTables } from "#cluster/database/ops/facts/unprotected-tables.ts";
import type { Observed } from "#core/cluster/fact.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import { playbook } from "#core/run/playbook.ts";
import { OpsError } from "#core/util/errors.ts";
import { formatDuration, nameSome, pluralize } from "#core/util/format.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { listSentences } from "../steps/join-text.ts";
import { loadCluster } from "../steps/load-cluster.ts";
import { DatabaseNode, describeClient, describeWork, readSessions } from "./steps/read-sessions.ts";

const idHint = "the id of a session is a number from /db sessions";

/** Ends one session, if it still does what the plan showed. */
export const dbKill = playbook({
  name: "db kill",
  summary: "Terminate one database session; its open transaction is rolled back",
  access: "operator",
  input: clusterInput.extend({
    id: z.coerce
      .number(idHint)
      .int(idHint)
      .min(1, idHint)
      .describe("its id in /db sessions")
      .meta({ examples: [1234] }),
    node: DatabaseNode,
  }),
  risk: "reversible",
  // A session may be what a running change waits for.
  isApart: true,

  async plan(context, input) {
    const cluster = await loadCluster(context.services, input.cluster);
    const { node, sessions } = await readSessions(context, cluster, input.node);
    const session = sessions.find(({ id }) => id === input.id);
    if (session === undefined && context.isAgain === true) return { summary: describeGone(input.id) };
    requireClient(input.cluster, node.name, input.id, session);
    const rollback =
      session.transaction &&
      `, and the ${pluralize(session.transaction.changedRows, "row")} that it has not committed are rolled back`;
    const warning =
      mayWrite(session) && describePartialWrites(await queryFact(context, cluster, node, unprotectedTables));
    return {
      input: { ...input, node: node.name },
      summary: `Terminates session ${session.id} of ${describeClient(cluster, session)} on ${node.name}. For ${formatDuration(ageOf(session) * 1000)}: ${describeWork(session)}`,
      impact: `No outage expected. Its client gets an error${rollback ?? ""}.`,
      losses: mayWrite(session) ? [{ kind: "transaction", name: `what session ${session.id} has not committed` }] : [],
      warnings: listSentences(warning),
      changes: [
        {
          node: node.name,
          operation: endedSession.name,
          key: String(session.id),
          changes: [{ field: "session", have: identify(session), want: "ended" }],
        },
      ],
    };
  },

  async run(run, input) {
    const cluster = await loadCluster(run.services, input.cluster);
    const approved = run.coverage?.plan?.changes[0]?.changes[0]?.have;
    const verdict = await run.step(
      { name: "kill", title: `Terminate session ${input.id}`, value: z.string() },
      async (context) => {
        const { node, sessions } = await readSessions(context, cluster, input.node);
        const session = sessions.find((one) => one.id === input.id && identify(one) === approved);
        if (session === undefined) return { sentence: describeGone(input.id), value: describeGone(input.id) };
        const { id, host, transaction, query } = session;
        const doing = {
          transactionSince: transaction?.since ?? null,
          queryId: transaction === null ? (query?.id ?? null) : null,
        };
        const { changed } = await convergeNode(
          context,
          cluster,
          node,
          desiredItem(endedSession, { id, host, ...doing, ended: true }),
          30_000,
        );
        const value = changed.length === 0 ? describeGone(id) : `Session ${id} on ${node.name} has ended.`;
        return { sentence: value, value, changed: changed.length };
      },
    );
    return {
      ok: true,
      verdict,
      next: [{ command: `/db sessions ${input.cluster}`, label: "Show the sessions", isOptional: true }],
    };
  },
});

const mayWrite = ({ query, transaction }: DatabaseSession): boolean =>
  transaction !== null || (query !== null && !/^(?:select|show)\b/i.test(query.text));

/** Names all such tables, because a query may reach one through a trigger, a view or a procedure. */
function describePartialWrites(tables: Observed<readonly string[]>): string {
  if (tables.known && tables.value.length === 0) return "";
  const names = tables.known ? nameSome(tables.value) : "Nonet could not list them";
  return `A write to a table without transactions, such as MyISAM, is not rolled back and may stay half done (${names}).`;
}

/** Says which connection it is, and which of its transactions or queries. A pooled connection keeps its id for other work. */
function identify({ user, host, transaction, query }: DatabaseSession): string {
  const client = `${user} at ${host}`;
  if (transaction !== null)
    return `${client}, in its transaction since ${new Date(transaction.since * 1000).toISOString().slice(11, 19)} UTC`;
  return query === null ? `${client}, idle` : `${client}, in query ${query.id}`;
}

const describeGone = (id: number): string =>
  `Nothing was terminated: session ${id} has already finished its query or transaction.`;

/** @throws OpsError `no_such_session` or `own_session` */
function requireClient(
  cluster: string,
  node: string,
  id: number,
  session: DatabaseSession | undefined,
): asserts session {
  if (session !== undefined && !isClusterUser(session.user)) return;
  const next = [{ command: `/db sessions ${cluster} ${node}`, label: "Show the sessions" }];
  const hint = `/db sessions ${cluster} lists the sessions that can be terminated.`;
  throw new OpsError(
    session === undefined
      ? { code: "no_such_session", message: `${node} has no session ${id}.`, hint, next }
      : {
          code: "own_session",
          message: `Session ${id} belongs to replication or to Nonet (${session.user}), so Nonet never terminates it.`,
          hint,
          next,
        },
  );
}
