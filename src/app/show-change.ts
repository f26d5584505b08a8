import { clustersOf, type RunContext } from "#auth/evaluate.ts";
import type { Caller } from "#core/command/caller.ts";
import { findChangeScope, type Command, type CommandContext } from "#core/command/command.ts";
import type { Announcement } from "#core/run/announcement.ts";
import { channelRefOf, type ChannelRef } from "#core/run/notifier.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import type { BotApiContext } from "./context.ts";

/** The caller's channel; none for a console, which follows its runs itself. */
export function getOwnChannels(caller: Caller): readonly ChannelRef[] {
  const channelRef = channelRefOf(caller);
  return channelRef === null ? [] : [channelRef];
}

/** Where the card of a run appears: where it was asked for, and that of a change in the team's channels, too. */
export function listRunChannels({ authorizer }: BotApiContext, caller: Caller, run: RunContext): readonly ChannelRef[] {
  const own = getOwnChannels(caller);
  if (run.risk === "read") return own;
  const team = authorizer.channelRefsOf(caller, run.cluster === null ? [] : [run.cluster]);
  // Nobody has chosen a channel, so others may not be able to approve in that one. A plan can risk more than its playbook.
  const isUnchosen = team.length > 0 && authorizer.channelRefsOf(caller).length === 0;
  const risk = run.risk === "dataloss" ? run.risk : "outage";
  return [...new Set([...team, ...own, ...(isUnchosen ? authorizer.approvalChannelsOf({ ...run, risk }) : [])])];
}

/** Who hears of a command that answers at once. */
export interface Audience extends Pick<Announcement, "channelRefs" | "overruled"> {
  /** Whether the answer itself is for the channel where it was typed. That one is not among `channelRefs` then. */
  readonly isShared: boolean;
}

/** Follows from the command's declaration. Ask before it runs. */
export async function findAudience(
  { authorizer, services }: BotApiContext,
  caller: Caller,
  use: { readonly command: Command; readonly input: object; readonly context: CommandContext },
): Promise<Audience> {
  const { command, input, context } = use;
  const scope = findChangeScope(command, input);
  const nobody = { isShared: false, channelRefs: [], overruled: [] };
  if (scope === "nothing" || scope === "own account") return nobody;
  const own = channelRefOf(caller);
  const isInTeam = own !== null && caller.external !== true && authorizer.channelRefsOf(caller).includes(own);
  if (scope === "card") return { ...nobody, isShared: isInTeam };

  const named = scope === "cluster" ? (clustersOf({ kind: "use", command, input }) ?? []) : [];
  const team = authorizer.channelRefsOf(caller, named.length > 0 ? named : await services.clusters.list());
  const overruled = ((await command.overrules?.(context, input)) ?? []).filter((name) => name !== context.actor);
  // An answer mentions nobody.
  const isShared = isInTeam && overruled.length === 0;
  return { isShared, channelRefs: team.filter((channelRef) => !isShared || channelRef !== own), overruled };
}

/** Tells channels of a change that has been made. @throws OpsError `not_announced` */
export async function announceChange({ engine }: BotApiContext, announcement: Announcement): Promise<void> {
  if (announcement.channelRefs.length === 0) return;
  await engine.announce(announcement).catch((cause: unknown) => {
    throw new OpsError({
      code: "not_announced",
      message: `Nonet could not announce this change in the channel. ${toFailure(cause).message}`,
      state: `The change was made: ${announcement.text}`,
      hint: "Tell your team yourself.",
      cause,
    });
  });
}
