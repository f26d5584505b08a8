import type { HomeView, KnownBlock } from "@slack/types";
import type { CardAction } from "#core/command/action.ts";
import type { LastStatus, Overview } from "#core/command/bot-api.ts";
import { runCard } from "#core/cards/run-card.ts";
import { describeLock } from "#core/cards/run-queue-position.ts";
import { shortId } from "#core/cards/run-summary.ts";
import { pluralize } from "#core/util/format.ts";
import { compose, joinText, type Text } from "#core/util/text.ts";
import { asTime, asCommand } from "#core/util/spans.ts";
import { describeRequester, type RunView } from "#core/run/run-events.ts";
import { cardHeadline, progressLine, type TextLine } from "#render/message/checklist.ts";
import { fitLinesWithOverflow } from "#render/message/fit-lines.ts";
import { sanitizeLine, truncateLine } from "#render/message/text.ts";
import { stateSymbols } from "#render/terminal.ts";
import type { HomeCommand } from "./home-commands.ts";
import { describeHealth, healthMarks } from "./home-health.ts";
import { siteBlocks, type HomeSites } from "./home-sites.ts";
import { actionsBlocks, headerBlock, proseBlocks, slackProseSize } from "./blocks.ts";

/** A cluster and its last check; `undefined` if the person has just lost the right to see it. */
interface ClusterHealth {
  readonly name: string;
  readonly status: LastStatus | undefined;
}

/** A command that the person can use. */
type Button = Pick<HomeCommand, "label" | "line" | "cluster">;

/** What the home tab of a person shows. */
export interface HomeContent extends Pick<Overview, "runs" | "locks"> {
  /** The person's name in the configuration; `null` for a stranger. */
  readonly person: string | null;
  readonly clusters: readonly ClusterHealth[];
  readonly sites: HomeSites;
  readonly commands: readonly Button[];
  /** Links to the cards of runs that wait for this person, by the id of the run. */
  readonly cardLinks: ReadonlyMap<string, string | undefined>;
}

/** Bytes of each list; all of them together stay below the limit of a message. */
const maxListBytes = 2500;
/** Clusters with buttons of their own: Slack allows 100 blocks in a view. */
const maxClusters = 20;

const commandPrefix = "home:";

/** The command of a button of the home tab; `undefined` for other buttons. */
export const homeCommandOf = (id: string): string | undefined =>
  id.startsWith(commandPrefix) ? id.slice(commandPrefix.length) : undefined;

const commandButtons = (commands: readonly Button[], about: string | null): KnownBlock[] =>
  actionsBlocks(
    commands
      .filter(({ cluster }) => cluster === about)
      .map(({ label, line }): CardAction => ({ id: commandPrefix + line, label, style: "plain", fields: [] })),
  );

/** The home tab: what waits for this person, the clusters and sites, and what else goes on. `now` in milliseconds since 1970. */
export function homeView(content: HomeContent, now: number): HomeView {
  const { person, clusters, sites, commands, cardLinks, runs, locks } = content;
  const section = (title: string, lines: readonly TextLine[], emptyText = ""): KnownBlock[] => {
    const shown = lines.length === 0 && emptyText !== "" ? [textLine(emptyText)] : lines;
    return shown.length === 0 ? [] : [headerBlock(title), ...proseBlocks(shown)];
  };
  const waiting = runs.filter((run) => isWaitingFor(run, person));
  const others = runs.filter((run) => !waiting.includes(run));
  const waitingLines = fitList(waiting, (run) => waitingLine(run, cardLinks.get(run.id), now));
  const runLines = fitList(others, (run) => runLine(run, now));
  const lockLines = fitList(locks, (lock) => textLine(describeLock(lock)));
  const first = clusters.slice(0, maxClusters);
  const rest = clusters.slice(maxClusters);
  const clusterBlocks = [
    headerBlock("Clusters"),
    ...first.flatMap((cluster) => [
      ...proseBlocks([clusterLine(cluster), ...backupLine(cluster)]),
      ...commandButtons(commands, cluster.name),
    ]),
    ...proseBlocks(
      clusters.length === 0 ? [textLine("There are no clusters that you may see.")] : fitList(rest, clusterLine),
    ),
  ];
  const isOnlyForSites = clusters.length === 0 && sites.all.length > 0;
  const blocks = [
    ...section("Waiting for your approval", waitingLines, "Nothing is waiting for your approval."),
    ...(isOnlyForSites ? [] : clusterBlocks),
    ...siteBlocks(sites),
    ...section("Active runs", runLines),
    ...section("Locks", lockLines),
    { type: "divider" } as const,
    ...commandButtons(commands, null),
    ...proseBlocks([
      textLine("Changes are planned and approved in a channel, where the team sees them."),
      textLine(compose`Updated at ${asTime(now)}.`),
    ]),
  ];
  return { type: "home", blocks };
}

const textLine = (text: Text): TextLine => ({ strong: "", plain: truncateLine(text, 400).line });

function fitList<T>(items: readonly T[], toLine: (item: T) => TextLine): readonly TextLine[] {
  const size = ({ strong, plain, url = "" }: TextLine) =>
    slackProseSize(strong) + slackProseSize(plain) + url.length + 1;
  const limits = { most: maxListBytes, size };
  return fitLinesWithOverflow(items, toLine, limits, (left) => `… ${pluralize(left, "more line")}`);
}

/** Whether a run asks for an approval that this person can still give. */
export function isWaitingFor({ state, approval }: RunView, person: string | null): boolean {
  if (state !== "waiting" || approval === null || person === null) return false;
  return approval.need.who.includes(person) && approval.votes.every(({ actor }) => actor !== person);
}

/** `✓ demo · healthy, checked at 14:05 UTC`. */
const clusterLine = ({ name, status }: ClusterHealth): TextLine => ({
  strong: `${healthMarks[status?.health.level ?? "unknown"]} ${sanitizeLine(name, 60)}`,
  plain: status === undefined ? "" : compose` · ${describeHealth(status.health)}`,
});

/** `Backups: everything up to 2026-01-01 14:05 UTC can be restored`. */
const backupLine = ({ status }: ClusterHealth): TextLine[] =>
  status?.backups
    ? [textLine(compose`${status.backups.ok ? "" : `${stateSymbols.failed[0]} `}Backups: ${status.backups.text}.`)]
    : [];

/** A run that is approved on its card. */
function waitingLine(run: RunView, url: string | undefined, now: number): TextLine {
  const line = runLine(run, now);
  if (url !== undefined) return { ...line, url };
  return {
    ...line,
    plain: compose`${line.plain} · To get its card, type ${asCommand(`/runs show ${shortId(run.id)}`)} in a channel.`,
  };
}

function runLine(run: RunView, now: number): TextLine {
  const card = runCard(run);
  const status = card.question?.text ?? (card.verdict || progressLine(card, now));
  const source = `${shortId(run.id)}, started by ${describeRequester(run)}`;
  return {
    strong: cardHeadline(card, 100),
    plain: compose` · ${joinText([sanitizeLine(source, 80), truncateLine(status, 400).line], " · ")}`,
  };
}
