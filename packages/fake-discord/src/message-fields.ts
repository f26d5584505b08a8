import { EmbedType, MessageReferenceType, PollLayoutType } from "discord-api-types/v10";
import { z } from "zod";
import { emoji, mediaUrl, refuseDuplicates, snowflake, url } from "./fields.ts";

// The numbers are those of Discord's API reference and its OpenAPI document.

const embedMedia = z.looseObject({
  url: url.nullish(),
  description: z.string().max(4096).nullish(),
  width: z.int().nullish(),
  height: z.int().nullish(),
  is_animated: z.boolean().nullish(),
  placeholder: z.string().max(64).nullish(),
  placeholder_version: z.int32().min(0).nullish(),
});

const embedField = z.looseObject({
  name: z.string().min(1).max(256),
  value: z.string().min(1).max(1024),
  inline: z.boolean().nullish(),
});

const embed = z.looseObject({
  type: z.enum(EmbedType).nullish(),
  title: z.string().max(256).nullish(),
  description: z.string().max(4096).nullish(),
  url: mediaUrl.nullish(),
  color: z.int().min(0).max(0xffffff).nullish(),
  timestamp: z.iso.datetime({ offset: true }).nullish(),
  fields: z.array(embedField).max(25).nullish(),
  footer: z.looseObject({ text: z.string().max(2048), icon_url: url.nullish() }).nullish(),
  author: z.looseObject({ name: z.string().max(256), url: url.nullish(), icon_url: url.nullish() }).nullish(),
  provider: z.looseObject({ name: z.string().max(256).nullish(), url: url.nullish() }).nullish(),
  image: embedMedia.nullish(),
  thumbnail: embedMedia.nullish(),
  video: embedMedia.nullish(),
});

const pollText = z.object({
  text: z.string().min(1).max(300).nullish(),
  emoji: emoji.extend({ name: emoji.shape.name.nullish() }).nullish(),
});

const poll = z.object({
  question: pollText,
  answers: z
    .array(z.object({ poll_media: pollText }))
    .min(1)
    .max(10),
  /** In hours, up to 32 days. */
  duration: z.int().min(1).max(768).nullish(),
  allow_multiselect: z.boolean().nullish(),
  layout_type: z.enum(PollLayoutType).nullish(),
});

const mentioned = refuseDuplicates(z.array(snowflake).max(100));

const allowedMentions = z.object({
  parse: refuseDuplicates(z.array(z.enum(["roles", "users", "everyone"]))).nullish(),
  roles: mentioned.nullish(),
  users: mentioned.nullish(),
  replied_user: z.boolean().nullish(),
});

const attachment = z.object({
  id: snowflake,
  filename: z.string().min(1).max(1024).nullish(),
  title: z.string().max(1024).nullish(),
  description: z.string().max(1024).nullish(),
  is_spoiler: z.boolean().nullish(),
  is_remix: z.boolean().nullish(),
  duration_secs: z.number().min(0).max(2_147_483_647).nullish(),
  waveform: z.string().max(400).nullish(),
});

const reference = z.object({
  type: z.literal(MessageReferenceType.Default).nullish(),
  message_id: snowflake,
  channel_id: snowflake.nullish(),
  guild_id: snowflake.nullish(),
  fail_if_not_exists: z.boolean().nullish(),
});

const theme = z.object({
  base_theme: z.int().min(0).max(4).nullish(),
  base_mix: z.int().min(0).max(100),
  colors: z.array(z.string().length(6)).min(1).max(5),
  gradient_angle: z.int().min(0).max(360),
});

/** The fields of a message that Discord lets a bot send. Which components are allowed depends on the flags. */
export const messageForm = z.object({
  content: z.string().max(2000).nullish(),
  embeds: z.array(embed).max(10).nullish(),
  components: z.array(z.unknown()).nullish(),
  flags: z.int().min(0).nullish(),
  tts: z.boolean().nullish(),
  poll: poll.nullish(),
  sticker_ids: z.array(snowflake).max(3).nullish(),
  nonce: z.union([z.string().max(25), z.int()]).nullish(),
  enforce_nonce: z.boolean().nullish(),
  message_reference: reference.nullish(),
  allowed_mentions: allowedMentions.nullish(),
  attachments: z.array(attachment).max(10).nullish(),
  shared_client_theme: theme.nullish(),
});
