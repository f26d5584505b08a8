import type { RunContext, RequestedAction } from "#auth/evaluate.ts";
import type { Caller } from "#core/command/caller.ts";
import type { Command, NoticeActions, ReviewActions } from "#core/command/command.ts";
import type { Notice } from "#core/monitoring/notice.ts";
import { toPlain } from "#core/util/text.ts";
import { getCommand, requireOneMatch, type BotApiContext } from "./context.ts";
import { viewNotice, viewNotices } from "./visible-runs.ts";

const isAbout = (cluster: string | null) => (notice: Notice) => cluster === null || notice.cluster === cluster;

/** Notices and mutes, under the rights of one person. */
export function createNoticeActions(context: BotApiContext, caller: Caller, actor: string): NoticeActions {
  const { notices, mutes } = context.engine;
  return {
    open: async (cluster) =>
      toPlain(await viewNotices(context, caller, (await notices.open()).filter(isAbout(cluster)))),
    taken: async (cluster) =>
      toPlain(await viewNotices(context, caller, (await notices.taken()).filter(isAbout(cluster)))),
    closedChannels: async () => toPlain(await notices.closedChannels()),
    unreached: async () => (await context.findUnreached?.()) ?? [],
    acknowledge: async (id) => {
      const notice = requireOneMatch("notice", id, await notices.beginning(id), ({ title }) => title);
      return toPlain(await viewNotice(context, caller, await acknowledgeNotice(context, notice, caller)));
    },
    // These were authorized with the command, whose option names the cluster.
    mutes: (cluster) => mutes.list(cluster),
    mute: (mute, milliseconds) => mutes.set({ ...mute, actor }, milliseconds),
    unmute: (cluster, about) => mutes.lift(cluster, about, actor),
  };
}

/**
 * Acknowledges a notice for a person who may see it, or a break-glass approval for one who may review it.
 * @throws OpsError a denial, `not_open` or `own_review`.
 */
export async function acknowledgeNotice(context: BotApiContext, notice: Notice, caller: Caller): Promise<Notice> {
  const { commands, engine, allow } = context;
  const action: RequestedAction =
    notice.topic === "glass" ? reviewAction(commands, notice.actor) : noticeReadAccess(commands, notice);
  return engine.notices.acknowledge(notice.id, allow(caller, action));
}

/** Reviews of break-glass approvals, under the rights of one person. */
export function createReviewActions(
  { commands, engine, allow }: BotApiContext,
  caller: Caller,
  actor: string,
): ReviewActions {
  const { reviews } = engine;
  return {
    open: () => reviews.open(),
    acknowledge: async (id) => {
      const review = (await reviews.open()).find((open) => open.id === id);
      return reviews.acknowledge(id, review ? allow(caller, reviewAction(commands, review.actor)) : actor);
    },
  };
}

/** To review the break-glass approval of this person. */
const reviewAction = (commands: readonly Command[], reviewOf: string | null): RequestedAction => ({
  kind: "use",
  command: getCommand(commands, "reviews ack"),
  input: {},
  reviewOf,
});

/** Who may see the runs of a notice's cluster may see the notice. */
export function noticeReadAccess(commands: readonly Command[], { cluster }: Notice): RequestedAction {
  const run: RunContext = { playbook: "", input: null, cluster, risk: "read", actor: "" };
  return { kind: "see", command: getCommand(commands, "runs show"), run };
}
