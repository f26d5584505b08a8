import { z } from "zod";
import { maxLabelLength, type SuggestedCommand } from "#core/command/action.ts";
import { ClusterName } from "#core/cluster/cluster.ts";
import { respond, command } from "#core/command/command.ts";
import { shortId } from "#core/cards/run-summary.ts";
import { noticeToJson, type Notice } from "#core/monitoring/notice.ts";
import { formatAgo, formatDuration, pluralize, toSingleLine } from "#core/util/format.ts";
import { plainText } from "#core/util/text.ts";
import { uniqueCommands } from "#playbooks/steps/inspection/inspection.ts";
import { describeMute } from "./shared/mutes.ts";
import { selectColumns, type Table } from "#core/cards/table.ts";
import { warnIf } from "#core/cards/result-state.ts";

export default command({
  name: "notices list",
  summary: "List open alerts and notices, who is working on what, and what is muted",
  access: "viewer",
  changes: "nothing",
  input: z.object({ cluster: ClusterName.optional() }),
  async run({ notices, services }, { cluster }) {
    const all = await notices.open(null);
    const open = all.filter((notice) => cluster === undefined || notice.cluster === cluster);
    const taken = await notices.taken(cluster ?? null);
    const now = services.clock.now();
    const mutes = await notices.mutes(cluster ?? null);
    const text = [
      ...taken.map((notice) => describeTaken(notice, now)),
      ...mutes.map((mute) => plainText(describeMute(mute, now))),
    ].join("\n");
    const count = open.length === 0 ? "No unacknowledged notices" : pluralize(open.length, "unacknowledged notice");
    const rows = open.map((notice) => row(notice, now, all.indexOf(notice) + 1));
    const isBad = [...open, ...taken].some(({ severity }) => severity !== "info");
    const result = {
      ok: true,
      verdict: `${count}${taken.length === 0 ? "" : `, ${taken.length} being worked on`}.`,
      ...(open.length === 0 ? {} : { table: toTable(rows) }),
      ...(text === "" ? {} : { text }),
      ...(open.length === 0 ? {} : { next: suggestCommands(open, cluster) }),
      data: { notices: open.map(noticeToJson), taken: taken.map(noticeToJson) },
    };
    return respond(warnIf(isBad, result));
  },
});

const describeTaken = ({ title, severity, firstAt, acknowledgedBy }: Notice, now: number): string =>
  `${acknowledgedBy} is working on: ${title} (${severity}, for ${formatDuration(now - firstAt)})`;

function toTable(rows: Table["rows"]): Table {
  const table = { columns: ["id", "severity", "notice", "times", "since", "details", "no."], rows };
  // On a phone, only the first columns of a table are visible.
  const noticeFirst = selectColumns(table, ["notice", "since", "severity", "times", "details", "no.", "id"]);
  return { ...table, card: noticeFirst };
}

function row({ id, severity, title, count, firstAt, text }: Notice, now: number, number: number): string[] {
  return [shortId(id), severity, title, String(count), formatAgo(now - firstAt), plainText(text), String(number)];
}

/** What helps with the first few notices, and to acknowledge what is listed. */
function suggestCommands(open: readonly Notice[], cluster: string | undefined): SuggestedCommand[] {
  const help = open.flatMap(({ title, next }) => {
    const first = next.find(({ command }) => !command.startsWith("/notices "));
    if (first === undefined) return [];
    // Beside others, “Show run” does not say which.
    return open.length === 1 ? first : { ...first, label: toSingleLine(`${first.label}: ${title}`, maxLabelLength) };
  });
  const label = open.length === 1 ? "Acknowledge" : "Acknowledge all";
  return [...uniqueCommands(help).slice(0, 3), { command: `/notices ack ${cluster ?? "all"}`, label }];
}
