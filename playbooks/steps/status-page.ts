import { joinWithAnd } from "#core/util/format.ts";
import { z } from "zod";
import { queryFact, readNode } from "#cluster/observation/query-node.ts";
import { type HttpAnswer, httpGet } from "#cluster/machine/ops/facts/http.ts";
import { leftOut } from "#cluster/web/ops/facts/left-out.ts";
import { isInService, nodesWith, type Cluster } from "#core/cluster/cluster.ts";
import { runInParallel, type PlanContext } from "#core/run/playbook.ts";
import { adminOf } from "./load-cluster.ts";
import type { Condition } from "./wait-until-true.ts";

/** Reply of the status page to `?json`. */
const Page = z.object({ ok: z.boolean(), server: z.string(), row: z.string().nullable(), file: z.string().nullable() });

/**
 * Checks a reply of the status page: it needs the database row, the file, and status 200. Returns the web server that answered,
 * and one sentence about what its page lacks.
 */
function parseStatusPage({ status, body }: HttpAnswer): { readonly server?: string; readonly missing?: string } {
  const page = Page.safeParse(parseJson(body));
  if (!page.success) {
    return {
      missing: status === 0 ? "The status page does not answer." : `The reply (HTTP ${status}) is not the status page.`,
    };
  }
  const { ok, server, row, file } = page.data;
  if (ok && status === 200) return { server };
  const missing = [...(row === null ? ["the database row"] : []), ...(file === null ? ["the file from storage"] : [])];
  return { server, missing: `The status page of ${server} lacks ${missing.join(" and ")}.` };
}

/** Returns a sentence for each reply of the status page that is incomplete or missing. */
export const findMissing = (answers: readonly HttpAnswer[]): string[] =>
  answers.flatMap((answer) => parseStatusPage(answer).missing ?? []);

/** The web servers that sent these replies. */
export const listServers = (answers: readonly HttpAnswer[]): string[] =>
  answers.flatMap((answer) => parseStatusPage(answer).server ?? []);

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/**
 * Requests the status page from the admin node, through the public address, over HTTP and HTTPS, and checks the
 * replies.
 */
export async function fetchPages(context: PlanContext, cluster: Cluster): Promise<Condition> {
  const { address } = cluster.floating.lb;
  // Round robin reaches every web server; four requests for each web server allow for retries in between.
  const times = nodesWith(cluster, "web").length * 4;
  const facts = [httpGet(`http://${address}/?json`, times), httpGet(`https://${address}/?json`, 2)] as const;
  const [http, https] = await readNode(context, cluster, adminOf(cluster), facts, 120_000);
  return checkPages(context, cluster, [...http, ...https]);
}

/**
 * Checks replies of the status page. Every reply must be complete, and every web server in service must have sent a
 * reply, unless the load balancers avoid it because its disk is full.
 */
export async function checkPages(
  context: PlanContext,
  cluster: Cluster,
  answers: readonly HttpAnswer[],
): Promise<Condition> {
  const servers = new Set<string>();
  for (const answer of answers) {
    const { server, missing } = parseStatusPage(answer);
    if (missing !== undefined) return { ok: false, sentence: missing };
    if (server !== undefined) servers.add(server);
  }
  const others = nodesWith(cluster, "web").filter((web) => isInService(web) && !servers.has(web.name));
  const silent: string[] = [];
  const reasons: string[] = [];
  await runInParallel(others, async (node) => {
    const why = await queryFact(context, cluster, node, leftOut);
    if (why.known && why.value !== null) reasons.push(` ${node.name} is left out: ${why.value}.`);
    else silent.push(node.name);
  });
  return silent.length === 0 && servers.size > 0
    ? { ok: true, sentence: `Complete page from ${joinWithAnd([...servers].toSorted())}.${reasons.join("")}` }
    : { ok: false, sentence: `No reply from ${joinWithAnd(silent)}.` };
}
