import type { UsersInfoResponse } from "@slack/web-api";
import { z } from "zod";
import { OpsError } from "#core/util/errors.ts";
import { cached } from "../cached.ts";
import { type Slack, readPages } from "./client.ts";
import { neededScope, slackErrorCode } from "./errors.ts";
import type { AllowedWorkspace } from "./origin.ts";

/** Members per page; Slack allows 999. */
const pageSize = 999;

const MemberPage = z.object({ members: z.array(z.string()) });

/** A channel, as the bot sees it. */
interface ChannelAccess {
  /** People of other organisations are in it. Assumed for a channel that the bot cannot see. */
  readonly external: boolean;
  /** The bot is a member and can post there. */
  readonly isMember: boolean;
  /** The reason for denials in a conversation that the bot cannot see. */
  readonly denial?: OpsError;
}

/** Checks people and channels with Slack, at most once a minute for each. */
export interface People {
  /** @throws OpsError unless the user is a full member of the workspace, or when Slack does not answer. */
  checkUser(user: string): Promise<void>;
  /** Whether `checkUser` accepts the user. @throws OpsError when Slack does not answer. */
  readonly isMember: (user: string) => Promise<boolean>;
  /** @throws OpsError when Slack does not answer. */
  checkChannel(channel: string): Promise<ChannelAccess>;
  /** Whether a user is in a channel that the bot is in. @throws OpsError when Slack does not answer. */
  isInChannel(user: string, channel: string): Promise<boolean>;
}

/** `now` in milliseconds. */
export function slackPeople(slack: Slack, allowed: AllowedWorkspace, monotonic: () => number): People {
  const denialOf = cached(monotonic, async (id) => {
    const { user } = await slack.call("urgent", (web) => web.users.info({ user: id }));
    return user === undefined ? "Slack does not know this account." : denialReason(user, allowed);
  });
  // The bot may be invited at any moment.
  const isLasting = ({ isMember }: ChannelAccess) => isMember;
  const accessTo = cached(
    monotonic,
    (id) => readChannelAccess(slack, id).catch(unconfirmed("this channel")),
    isLasting,
  );
  const membersOf = cached(monotonic, (id) => readMembers(slack, id).catch(unconfirmed("who is in this channel")));
  return {
    async checkUser(user) {
      const message = await denialOf(user).catch(unconfirmed("your account"));
      if (message !== undefined) throw new OpsError({ code: "forbidden", message, state: "Nothing was done." });
    },
    isMember: async (user) => (await denialOf(user)) === undefined,
    async checkChannel(channel) {
      // Direct messages between two people: the bot is not there, and they give no rights.
      return channel.startsWith("D") ? { external: false, isMember: false } : accessTo(channel);
    },
    isInChannel: async (user, channel) => (await membersOf(channel)).has(user),
  };
}

async function readMembers(slack: Slack, channel: string): Promise<ReadonlySet<string>> {
  const pages = await readPages(slack, "conversations.members", { channel, limit: pageSize });
  return new Set(pages.flatMap((page) => MemberPage.parse(page).members));
}

async function readChannelAccess(slack: Slack, id: string): Promise<ChannelAccess> {
  try {
    const { channel } = await slack.call("urgent", (web) => web.conversations.info({ channel: id }));
    const external = channel?.is_ext_shared === true || channel?.is_pending_ext_shared === true;
    return { external, isMember: channel?.is_member === true && channel.is_archived !== true };
  } catch (error) {
    const code = slackErrorCode(error);
    // Nonet has the scopes for all other conversations.
    const isGroupMessage = code === "missing_scope" && neededScope(error).includes("mpim:read");
    if (code !== "channel_not_found" && !isGroupMessage) throw error;
    const [message, hint] = isGroupMessage
      ? ["Nonet does not work in group messages, because it cannot see who is in them.", "Use a channel."]
      : ["Nonet cannot see this private channel.", "Invite it with /invite @nonet, then try again."];
    const state = "Nothing was done.";
    return { external: true, isMember: false, denial: new OpsError({ code: "forbidden", message, state, hint }) };
  }
}

/** For `catch`. */
const unconfirmed = (what: string) => (cause: unknown) => {
  throw new OpsError({
    code: "identity_unknown",
    message: `Nonet could not check ${what} with Slack.`,
    state: "Nothing was done.",
    hint: "Try again in a moment. The console on the bot's machine works without Slack.",
    cause,
  });
};

type User = NonNullable<UsersInfoResponse["user"]>;

function denialReason(user: User, { team, enterprise }: AllowedWorkspace): string | undefined {
  if (user.is_bot === true || user.is_workflow_bot === true || user.is_connector_bot === true)
    return "Bots cannot use Nonet.";
  if (user.deleted === true) return "This account was deactivated.";
  if (user.is_restricted === true || user.is_ultra_restricted === true) return "Guests cannot use Nonet.";
  const isHome = user.team_id === team || (enterprise !== null && user.enterprise_user?.enterprise_id === enterprise);
  return user.is_stranger === true || !isHome ? "Only members of this workspace can use Nonet." : undefined;
}
