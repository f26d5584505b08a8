import { z } from "zod";
import { ClusterName } from "#core/cluster/cluster.ts";
import { respond, command } from "#core/command/command.ts";
import { assessHealth } from "#core/monitoring/health.ts";
import type { CheckRound } from "#core/monitoring/monitoring.ts";
import { formatAgo, joinWithAnd, pluralize, formatDuration, formatUtcTime } from "#core/util/format.ts";
import { plainText } from "#core/util/text.ts";
import { describeClosedChannel, noticeToJson } from "#core/monitoring/notice.ts";
import { describeMute } from "./shared/mutes.ts";

/** Commands that it offers at most. */
const maxCommands = 3;

export default command({
  name: "watch status",
  summary: "Show monitoring status: last checks, problems, next checks and mutes",
  access: "viewer",
  changes: "nothing",
  input: z.object({ cluster: ClusterName.optional() }),
  async run({ services, notices }, { cluster }) {
    const now = services.clock.now();
    const rounds = (await services.monitor.rounds()).filter(
      (round) => cluster === undefined || round.cluster === cluster,
    );
    const mutes = await notices.mutes(cluster ?? null);
    const closed = await notices.closedChannels();
    const unreached = await notices.unreached();
    const open = rounds.flatMap((round) => round.open);
    const watched = rounds.map((round) => ({ ...round, health: assessHealth({ round, now }).cluster }));
    const doubts = watched.flatMap(({ cluster: name, health: { isStale, observedAt } }) =>
      isStale
        ? [`The last full check of ${name} was ${formatAgo(now - (observedAt ?? 0))}, so it may have other problems.`]
        : [],
    );
    const columns = ["cluster", "last check", "took", "nodes", "problems", "paused by", "health"];
    const text = [
      ...closed.map((notice) => describeClosedChannel(notice, now)),
      ...unreached,
      ...rounds.flatMap((round) => detailsOf(round, now)),
      ...mutes.map((mute) => plainText(describeMute(mute, now))),
    ].join("\n");
    return respond({
      ok: open.length === 0 && closed.length === 0 && doubts.length === 0,
      verdict: [summarizeRounds(rounds, cluster), ...doubts, ...closed.map(({ title }) => `${title}.`)].join(" "),
      next: [
        ...(closed.length === 0 ? [] : [{ command: "/notices list", label: "List the notices" }]),
        ...rounds
          .filter((round) => round.open.length > 0)
          .map((round) => ({ command: `/cluster status ${round.cluster}`, label: `Status of ${round.cluster}` })),
      ].slice(0, maxCommands),
      ...(rounds.length === 0
        ? {}
        : { table: { columns, rows: watched.map((round) => [...rowOf(round, now), round.health.level]) } }),
      ...(text === "" ? {} : { text }),
      data: {
        // The snapshot is what /cluster status shows.
        rounds: watched.map((round) => JSON.parse(JSON.stringify({ ...round, snapshot: undefined }))),
        mutes: mutes.map((mute) => ({ ...mute })),
        closedChannels: closed.map(noticeToJson),
        unreached,
      },
    });
  },
});

function summarizeRounds(rounds: readonly CheckRound[], cluster: string | undefined): string {
  if (rounds.length === 0) {
    const subject = cluster === undefined ? "No cluster is monitored" : `${cluster} is not monitored`;
    return `${subject} yet. Monitoring starts some seconds after a cluster is built, unless nonet.yaml turns it off.`;
  }
  const count = rounds.reduce((sum, { open }) => sum + open.length, 0);
  return `${pluralize(rounds.length, "cluster")} monitored: ${count === 0 ? "no problems" : pluralize(count, "problem")}.`;
}

const rowOf = ({ cluster, at, tookMs, nodes, silent, open, explainedBy }: CheckRound, now: number): string[] => [
  cluster,
  formatAgo(now - at),
  `${(tookMs / 1000).toFixed(1)} s`,
  silent.length === 0 ? `all ${nodes} answer` : `${joinWithAnd(silent)} of ${nodes} did not answer`,
  String(open.length),
  explainedBy ?? "nothing",
];

/** A line for each problem, and one for the next checks. */
function detailsOf({ cluster, schedules, open }: CheckRound, now: number): string[] {
  const next = schedules.map(({ name, everyMs, at }) => {
    const left = at + everyMs - now;
    return `${name} ${left <= 0 ? "now" : `in ${formatDuration(left)}`}`;
  });
  return [
    ...open.map(({ key, severity, title, since, told: isReported }) => {
      const reported = isReported ? "" : ", not reported";
      return `${cluster}: ${title} (${severity}, since ${formatUtcTime(since)}, ${formatDuration(now - since)}${reported}; “${key}”)`;
    }),
    ...(next.length === 0 ? [] : [`${cluster}: next checks: ${next.join(", ")}`]),
  ];
}
