import { z } from "zod";
import { unlessUnreachable } from "#playbooks/steps/web/ask-web-server.ts";
import { nodesWith } from "#core/cluster/cluster.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import { sumOf } from "#features/hosting/traffic/aggregate.ts";
import { joinWithAnd, pluralize } from "#core/util/format.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinSentences } from "#playbooks/steps/join-text.ts";
import { queryRole, slowQueryTimeouts, convergeNode } from "#cluster/observation/query-node.ts";
import type { PlanDetails } from "#core/run/plan.ts";
import { findServedSite } from "#core/settings/served-site.ts";
import { findMoment, formatMoment } from "#core/util/moment.ts";
import { loadCluster } from "#playbooks/steps/load-cluster.ts";
import { type PlanContext, type Run, nodeStep } from "#core/run/playbook.ts";
import { mailCount, movedMails, type MailState } from "#features/hosting/mail/ops/mail.ts";
import { readSaidMoment, badTime } from "#core/command/said-moment.ts";
import { MomentText } from "#core/command/moment-option.ts";

/** Option `until` of the commands that move mails. */
export const MailUntil = MomentText.optional().describe("only mails written before this time; the default is now");

interface Move {
  readonly cluster: string;
  readonly site: string;
  readonly state: MailState;
  readonly until?: string | undefined;
}

/** @throws OpsError `bad_time` */
function parseCutoff(until: string | undefined, now: number): number {
  if (until === undefined) return now;

  const moment = readSaidMoment(until);
  if (moment.kind === "release") throw badTime("Mails can be selected by a time, but not by a release.");
  return findMoment(moment, now).at;
}

async function selectMails({ services }: Pick<PlanContext, "services">, move: Move) {
  const cluster = await loadCluster(services, move.cluster);
  const cutoff = parseCutoff(move.until, services.clock.now());
  const { key } = findServedSite(cluster.blueprint, move.site);
  return { cluster, selection: { site: key, state: move.state, until: Math.floor(cutoff / 1000) } };
}

/**
 * Counts the mails. The plan fixes the cutoff time, so mails that arrive while it waits for approval are not moved.
 * @throws OpsError `no_mails`
 */
export async function planMailMove(
  context: PlanContext,
  move: Move,
  to: MailState,
  describe: (mails: string) => string,
): Promise<PlanDetails> {
  const { site, state } = move;
  const { cluster, selection } = await selectMails(context, move);
  const replies = await queryRole(context, cluster, "web", { count: mailCount(selection) }, slowQueryTimeouts);

  const queues: { node: string; count: number }[] = [];
  const leftOut: string[] = [];
  for (const { node, count } of replies) {
    if (!count.known) leftOut.push(`${node.name} is skipped: ${count.why}`);
    else if (count.value > 0) queues.push({ node: node.name, count: count.value });
  }

  if (queues.length === 0) {
    throw new OpsError({
      code: "no_mails",
      message: joinSentences(`${site} has no ${state} mails.`, ...leftOut),
      hint: `/mail list ${move.cluster} ${site} shows the site's mails.`,
    });
  }

  const total = sumOf(queues, ({ count }) => count);
  const mails = pluralize(total, `${state} mail`);
  const until = formatMoment({ at: selection.until * 1000, zone: "UTC" });
  return {
    summary: joinSentences(describe(`${mails} of ${site}`), ...leftOut),
    losses: to === "deleted" ? [{ kind: "mail", site, name: mails }] : [],
    input: { cluster: move.cluster, site, state, until },
    changes: queues.map(({ node, count }) => ({
      node,
      operation: "mails",
      key: site,
      changes: [{ field: String(count), have: state, want: to }],
    })),
  };
}

const MoveOutcome = z.enum(["moved", "none", "unreachable"]);

/**
 * Moves the mails on all web servers that answer. Returns a sentence about those that do not, if there are any.
 * @throws OpsError `no_web_server` if no mail was moved, and some may be on a web server that does not answer
 */
export async function moveMails(run: Run, move: Move, to: MailState): Promise<string | undefined> {
  const { cluster, selection } = await selectMails(run, move);
  const item = desiredItem(movedMails, { ...selection, to, left: 0 });
  const title = to === "deleted" ? "Delete the mails" : "Queue the mails";

  const webServers = nodesWith(cluster, "web");
  const outcomes = await run.parallel(webServers, (web) =>
    run.step({ ...nodeStep(web, "move", title), value: MoveOutcome }, async (context) => {
      const result = await unlessUnreachable(context, () => convergeNode(context, cluster, web, item));
      if (!result.known) return { sentence: result.why, value: "unreachable" as const };

      const changed = result.value.changed.length;
      if (changed === 0) return { sentence: "This web server has no such mails.", value: "none" as const };
      return { sentence: "Done.", value: "moved" as const, changed };
    }),
  );

  const unreachable = webServers.filter((_, index) => outcomes[index] === "unreachable").map(({ name }) => name);
  if (unreachable.length === 0) return undefined;

  const problem = `${joinWithAnd(unreachable)} did not answer`;
  const state = `Mails there may still be ${move.state}.`;
  const hint = `Run /cluster status ${move.cluster}, and repeat the command when all web servers answer.`;
  if (outcomes.includes("moved")) return `${problem}. ${state} ${hint}`;

  const action = to === "deleted" ? "deleted" : "sent";
  const message = `No ${move.state} mail of ${move.site} is known to have been ${action}: ${problem}.`;
  throw new OpsError({ code: "no_web_server", message, state, hint });
}
