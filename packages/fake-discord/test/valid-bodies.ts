import { ApplicationCommandOptionType as Option, ComponentType as Type, MessageFlags } from "discord-api-types/v10";
import { ids } from "../src/sample.ts";

// Together, these bodies have every kind of object that the stand-in accepts.

const media = { url: "https://example.com/a.png" };
const emoji = { name: "👍" };
const text = { type: Type.TextDisplay, content: "text" };
const button = { type: Type.Button, style: 1, label: "Go", custom_id: "go", emoji };
const link = { type: Type.Button, style: 5, label: "Open", url: media.url };
const options = [
  { label: "A", value: "a", emoji },
  { label: "B", value: "b" },
];
const input = { type: Type.TextInput, custom_id: "input", style: 1 };

const selects = [
  { type: Type.StringSelect, options },
  { type: Type.UserSelect, default_values: [{ type: "user", id: ids.alice }] },
  { type: Type.RoleSelect, default_values: [{ type: "role", id: ids.botRole }] },
  { type: Type.MentionableSelect, default_values: [{ type: "user", id: ids.alice }] },
  { type: Type.ChannelSelect, default_values: [{ type: "channel", id: ids.ops }], channel_types: [0] },
].map((select) => ({ ...select, custom_id: "select" }));

const components = [
  ...[button, link, ...selects].map((component) => ({ type: Type.ActionRow, components: [component] })),
  { type: Type.Container, components: [text, { type: Type.Separator }] },
  { type: Type.Section, components: [text], accessory: { type: Type.Thumbnail, media } },
  { type: Type.MediaGallery, items: [{ media }] },
];

const messageParts = [
  { embeds: [{ fields: [{ name: "a", value: "b" }], footer: { text: "c" }, author: { name: "d" } }] },
  { embeds: [{ provider: media, image: media, thumbnail: media, video: media }] },
  { poll: { question: { text: "Now?", emoji }, answers: [{ poll_media: { text: "Yes", emoji } }] } },
  { allowed_mentions: { parse: ["everyone"], users: [ids.alice], roles: [ids.botRole] }, sticker_ids: ["1"] },
  { message_reference: { message_id: "1", fail_if_not_exists: false }, attachments: [{ id: "0" }] },
  { shared_client_theme: { colors: ["336699"], gradient_angle: 0, base_mix: 0 } },
];

export const messages = [
  ...messageParts.map((part) => ({ content: "text", ...part })),
  ...components.map((component) => ({ flags: MessageFlags.IsComponentsV2, components: [component] })),
];

/** Valid as an edit of a message that has the file `log.txt`. */
export const fileMessage = {
  flags: MessageFlags.IsComponentsV2,
  components: [{ type: Type.File, file: { url: "attachment://log.txt" } }],
};

const modalFields = [
  input,
  ...selects,
  { type: Type.RadioGroup, custom_id: "radio", options },
  { type: Type.CheckboxGroup, custom_id: "boxes", options },
  { type: Type.Checkbox, custom_id: "box" },
];

export const modals = [
  text,
  { type: Type.ActionRow, components: [{ ...input, label: "Name" }] },
  ...modalFields.map((component) => ({ type: Type.Label, label: "Name", component })),
].map((component) => ({ custom_id: "form", title: "Form", components: [component] }));

export const named = { name: "name", description: "Description" };
const translated = { name_localizations: { de: "name" }, description_localizations: { de: "Beschreibung" } };

const commandOptions = [
  { type: Option.String, ...translated, choices: [{ name: "a", value: "a", name_localizations: { de: "a" } }] },
  { type: Option.Integer, choices: [{ name: "a", value: 1 }] },
  { type: Option.Number, choices: [{ name: "a", value: 0.5 }] },
  { type: Option.Channel, channel_types: [0] },
  { type: Option.SubcommandGroup, options: [{ type: Option.Subcommand, ...named }] },
  ...[Option.Boolean, Option.User, Option.Role, Option.Mentionable, Option.Attachment].map((type) => ({ type })),
];

export const commands = [
  { ...named, ...translated, contexts: [0], integration_types: [0], default_member_permissions: "8" },
  ...commandOptions.map((option) => ({ ...named, options: [{ ...named, ...option }] })),
];
