import { z } from "zod";
import { ClusterName } from "#core/cluster/cluster.ts";
import { respond, command, type CommandContext } from "#core/command/command.ts";
import { SinceText } from "#core/command/since.ts";
import { asStartTime } from "#core/command/start-time.ts";
import type { Result } from "#core/run/playbook.ts";
import { describeRequester, isFinished, type RunView } from "#core/run/run-events.ts";
import { nameRunState, shortId } from "#core/cards/run-summary.ts";
import { commandLineOf, formatFullCommand } from "#core/cards/run-queue-position.ts";
import { runCard } from "#core/cards/run-card.ts";
import { formatAgo, pluralize } from "#core/util/format.ts";
import { compose, toPlain } from "#core/util/text.ts";
import { selectColumns, type Table } from "#core/cards/table.ts";

export default command({
  name: "runs list",
  summary: "List unfinished runs and the last 20 finished ones, or who changed what since a time",
  access: "viewer",
  changes: "nothing",
  input: z.object({
    cluster: ClusterName.optional(),
    since: SinceText.optional().describe("list only the changes since this time: yesterday, monday 9:00, 7d"),
  }),
  run: async (context, { cluster = null, since }) =>
    respond(await (since === undefined ? listLatest(context, cluster) : listChanges(context, cluster, since))),
});

async function listLatest(context: CommandContext, cluster: string | null): Promise<Result> {
  const all = await context.runs.latest(null);
  const { runs, more } = cluster === null ? all : await context.runs.latest(cluster);
  const now = context.services.clock.now();
  const open = runs.filter((run) => !isFinished(run)).length;
  const count = open + more === 0 ? "No unfinished runs" : pluralize(open + more, "unfinished run");
  return {
    ok: true,
    verdict: `${count}${unlisted(more)}; the last ${runs.length - open} finished ones are listed.`,
    table: toTable(runs.map((run) => toRow(run, commandLineOf(run), now, all.runs))),
    data: { runs: runs.map(toJson) },
  };
}

async function listChanges(context: CommandContext, cluster: string | null, time: string): Promise<Result> {
  const { runs, more, since } = await context.runs.history(cluster, time);
  const all = await context.runs.latest(null);
  const now = context.services.clock.now();
  const count = runs.length === 0 ? "No changes" : pluralize(runs.length + more, "change");
  const table = toTable(runs.map((run) => toRow(run, formatFullCommand(run), now, all.runs)));
  return {
    ok: true,
    verdict: compose`${count}${cluster === null ? "" : ` of ${cluster}`} since ${asStartTime(since)}${unlisted(more)}.`,
    table: { ...table, card: selectColumns(table, ["command", "by", "since", "state", "run"]) },
    data: { runs: runs.map(toJson), since: new Date(since.at).toISOString(), more },
  };
}

function toJson(run: RunView) {
  const { id, playbook, cluster, actor, state, finishedAt } = run;
  const ok = finishedAt === null ? null : run.result?.ok === true;
  return { id, playbook, cluster, actor, state, ok, command: formatFullCommand(run), finishedAt };
}

const unlisted = (more: number): string => (more === 0 ? "" : ` (${more} of them not listed)`);

function toTable(rows: Table["rows"]): Table {
  const table = { columns: ["run", "command", "by", "state", "since", "result", "no."], rows };
  // On a phone, only the first columns of a table are visible.
  const stateFirst = selectColumns(table, ["run", "command", "state", "since", "by", "result", "no."]);
  return { ...table, card: stateFirst };
}

/** @param numbered the runs that other commands find by their number */
function toRow(run: RunView, line: string, now: number, numbered: readonly RunView[]): string[] {
  const number = String(numbered.findIndex(({ id }) => id === run.id) + 1 || "");
  const age = formatAgo(now - Date.parse(run.finishedAt ?? run.queuedAt));
  const { verdict, question } = toPlain(runCard(run));
  return [shortId(run.id), line, describeRequester(run), nameRunState(run), age, question?.text ?? verdict, number];
}
