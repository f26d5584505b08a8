import type { Hono } from "hono";
import { z } from "zod";
import { readBody } from "../body.ts";
import { readForm, refusals } from "../errors.ts";
import { snowflake } from "../fields.ts";
import type { RouteContext } from "../settings.ts";
import type { ChannelRecord, DiscordState } from "../state.ts";
import { channelView } from "../views.ts";

/** `access_tokens` and `nicks` open a group conversation, which is not played here and is refused. */
const form = z.object({ recipient_id: snowflake, access_tokens: z.null().optional(), nicks: z.null().optional() });

/** Opens the conversation of the bot and a user, or finds it again. */
export function directMessageRoutes(routes: Hono, { state, snowflakes }: RouteContext): void {
  routes.post("/users/@me/channels", async (c) => {
    const { json } = await readBody(c);
    const { recipient_id: user } = readForm(form, json);
    const bot = state.application.id;
    if (state.users.get(user)?.bot !== false) throw refusals.invalidRecipient();
    const known = [...state.channels.values()].find(
      ({ guildId, recipients }) => guildId === null && recipients.includes(user) && recipients.includes(bot),
    );
    const none = { guildId: null, parentId: null, name: "", topic: null, overwrites: [], thread: null };
    const channel = known ?? { ...none, id: snowflakes.next(), recipients: [user, bot] };
    state.channels.set(channel.id, channel);
    return c.json(channelView(state, channel));
  });
}

/** People can refuse direct messages, and get none from strangers. */
export function permitDirectMessage(state: DiscordState, { recipients }: ChannelRecord): void {
  const bot = state.application.id;
  const others = recipients.filter((id) => id !== bot);
  if (others.some((id) => state.refusesDirectMessages.has(id))) throw refusals.unwantedMessage();
  const shared = [...state.guilds.values()].filter(({ id }) => state.botIn(id));
  if (others.some((id) => shared.every(({ members }) => !members.has(id)))) throw refusals.noMutualServer();
}
