import { channelOf, readableChannel, type Call } from "./call.ts";
import { messageShape } from "./chat.ts";
import { strangerTeam, type FakeChannel, type FakeUser } from "./people.ts";
import { Refusal } from "./refusal.ts";
import type { Shape } from "./shape.ts";
import type { FakeMessage } from "./workspace.ts";

export function authTest({ workspace, token, tokens }: Call): Shape {
  const { teamName, domain, teamId, botUserId, botId, appId, appName, enterpriseId } = workspace.population;
  const team = { url: `https://${domain}.slack.com/`, team: teamName, team_id: teamId };
  if (token === tokens.app) return { app_name: appName, app_id: appId };
  return {
    ...team,
    user: appName,
    user_id: botUserId,
    bot_id: botId,
    is_enterprise_install: false,
    ...(enterpriseId === null ? {} : { enterprise_id: enterpriseId }),
  };
}

export function teamsList({ workspace }: Call): Shape {
  const { teamId, teamName } = workspace.population;
  return { teams: [{ id: teamId, name: teamName }] };
}

export function openConnection({ openSocket }: Call): Shape {
  return { url: openSocket() };
}

function userShape(user: FakeUser, { workspace, tokens }: Call): Shape {
  const { id, name, realName, kind } = user;
  const teamId = kind === "stranger" ? strangerTeam : workspace.population.teamId;
  const email = tokens.hasScope("users:read.email") ? { email: `${name}@acme.example` } : {};
  const profile = { real_name: realName, display_name: name, ...email };
  if (kind === "deleted") return { id, team_id: teamId, name, deleted: true, is_bot: false, profile };
  return {
    id,
    team_id: teamId,
    name,
    real_name: realName,
    deleted: false,
    is_bot: kind === "bot",
    is_admin: kind === "admin",
    is_owner: false,
    is_restricted: kind === "guest" || kind === "single-channel guest",
    is_ultra_restricted: kind === "single-channel guest",
    is_app_user: false,
    ...(kind === "stranger" ? { is_stranger: true } : {}),
    tz: user.timezone ?? "Etc/UTC",
    profile,
  };
}

export function userInfo(call: Call): Shape {
  const user = call.workspace.users.get(call.args.need("user"));
  if (user === undefined) throw new Refusal("user_not_found");
  return { user: userShape(user, call) };
}

/** Slack tells of others only what they have scheduled, not for how long they have paused notifications by hand. */
export function dndTeamInfo({ args, workspace }: Call): Shape {
  const ids = args.need("users").split(",").filter(Boolean);
  if (ids.length === 0) throw new Refusal("no_users_provided");
  // "Up to 50 users"; what happens with more is not documented.
  if (ids.length > 50) throw new Refusal("invalid_arguments");
  const users = ids.map((id) => {
    const user = workspace.users.get(id);
    if (user === undefined) throw new Refusal("user_not_visible");
    const { start = 1, end = 1 } = user.doNotDisturb ?? {};
    return [id, { dnd_enabled: end > 1, next_dnd_start_ts: start, next_dnd_end_ts: end }] as const;
  });
  return { users: Object.fromEntries(users) };
}

export function teamInfo({ workspace }: Call): Shape {
  const { teamId: id, teamName: name, domain, enterpriseId } = workspace.population;
  return { team: { id, name, domain, ...(enterpriseId === null ? {} : { enterprise_id: enterpriseId }) } };
}

export function botInfo({ workspace, args }: Call): Shape {
  const { botId, appId, appName, botUserId } = workspace.population;
  if ((args.text("bot") ?? botId) !== botId) throw new Refusal("bot_not_found");
  return { bot: { id: botId, deleted: false, name: appName, app_id: appId, user_id: botUserId, updated: 0 } };
}

function channelShape({ id, name, kind, archived }: FakeChannel, { workspace }: Call): Shape {
  return {
    id,
    name,
    is_channel: kind !== "private",
    is_group: kind === "private",
    is_im: false,
    is_mpim: kind === "mpim",
    is_private: kind === "private" || kind === "mpim",
    is_archived: archived,
    is_shared: kind === "shared",
    is_ext_shared: kind === "shared",
    is_org_shared: false,
    context_team_id: workspace.population.teamId,
  };
}

export function conversationInfo(call: Call): Shape {
  const channel = readableChannel(call, "read");
  const { id, kind, archived, members } = channel;
  const isMember = members.has(call.workspace.population.botUserId);
  const user = [...members].find((each) => each !== call.workspace.population.botUserId);
  if (kind === "im") return { channel: { id, is_im: true, is_archived: archived, user } };
  return { channel: { ...channelShape(channel, call), is_member: isMember } };
}

/** One page of a list, with a cursor to the next. */
function page<T>({ args }: Call, all: readonly T[], usual: number): { items: T[]; next: string } {
  const limit = Number(args.text("limit") ?? usual);
  if (!Number.isInteger(limit) || limit < 1 || limit > 1000) throw new Refusal("invalid_limit");
  const cursor = args.text("cursor");
  const start = cursor === undefined ? 0 : Number(Buffer.from(cursor, "base64").toString());
  if (!Number.isInteger(start) || start < 0) throw new Refusal("invalid_cursor");
  const end = start + limit;
  return { items: all.slice(start, end), next: end < all.length ? Buffer.from(String(end)).toString("base64") : "" };
}

/** The values of `types`, with the scope that each takes and the kinds of channels it means. */
const conversationTypes: Readonly<Record<string, readonly [scope: string, kinds: readonly FakeChannel["kind"][]]>> = {
  public_channel: ["channels:read", ["public", "shared"]],
  private_channel: ["groups:read", ["private"]],
  mpim: ["mpim:read", ["mpim"]],
  im: ["im:read", ["im"]],
};

/** The conversations that the bot is in. */
export function ownConversations(call: Call): Shape {
  const { args, tokens, token, workspace } = call;
  const kinds = (args.text("types") ?? "public_channel").split(",").flatMap((type) => {
    const [scope, meant] = conversationTypes[type] ?? [];
    if (scope === undefined || meant === undefined) throw new Refusal("invalid_types");
    tokens.needScope(token, [scope]);
    return meant;
  });
  const own = [...workspace.channels.values()].filter(
    ({ kind, archived, members }) =>
      kinds.includes(kind) &&
      members.has(workspace.population.botUserId) &&
      !(archived && args.flag("exclude_archived")),
  );
  const { items, next } = page(call, own, 100);
  return { channels: items.map((each) => channelShape(each, call)), response_metadata: { next_cursor: next } };
}

export function userList(call: Call): Shape {
  const { items, next } = page(call, [...call.workspace.users.values()], 1000);
  return { members: items.map((each) => userShape(each, call)), response_metadata: { next_cursor: next } };
}

export function conversationMembers(call: Call): Shape {
  const { members } = readableChannel(call, "read");
  const { items, next } = page(call, [...members], 100);
  return { members: items, response_metadata: { next_cursor: next } };
}

/** Whether a message was posted between `oldest` and `latest`. */
function isInRange({ args }: Call, { ts }: FakeMessage): boolean {
  const oldest = Number(args.text("oldest") ?? 0);
  const latest = Number(args.text("latest") ?? Infinity);
  return args.flag("inclusive")
    ? Number(ts) >= oldest && Number(ts) <= latest
    : Number(ts) > oldest && Number(ts) < latest;
}

export function history(call: Call): Shape {
  const channel = readableChannel(call, "history");
  if (!channel.members.has(call.workspace.population.botUserId)) throw new Refusal("not_in_channel");
  const all = call.workspace.messages.filter(
    (each) =>
      each.channel === channel.id &&
      each.threadTs === null &&
      each.onlyFor === null &&
      !each.deleted &&
      isInRange(call, each),
  );
  // With `oldest` alone, the first page begins there. Each page shows its newest message first.
  const fromOldest = call.args.has("oldest") && !call.args.has("latest");
  const { items, next } = page(call, fromOldest ? all : all.toReversed(), 100);
  return {
    messages: (fromOldest ? items.toReversed() : items).map((each) => messageShape(each, call.workspace.population)),
    has_more: next !== "",
    response_metadata: { next_cursor: next },
  };
}

export function replies(call: Call): Shape {
  const channel = readableChannel(call, "history");
  if (!channel.members.has(call.workspace.population.botUserId)) throw new Refusal("not_in_channel");
  const ts = call.args.need("ts");
  if (call.workspace.find(channelOf(call).id, ts) === undefined) throw new Refusal("thread_not_found");
  const all = call.workspace.messages.filter(
    (each) =>
      each.channel === channel.id &&
      (each.ts === ts || (each.threadTs === ts && isInRange(call, each))) &&
      each.onlyFor === null &&
      !each.deleted,
  );
  const { items, next } = page(call, all, 1000);
  return {
    messages: items.map((each) => messageShape(each, call.workspace.population)),
    has_more: next !== "",
    response_metadata: { next_cursor: next },
  };
}
