import {
  ButtonStyle,
  ComponentType,
  MessageFlags,
  type APIActionRowComponent,
  type APIAllowedMentions,
  type APIButtonComponentWithCustomId,
  type APIComponentInContainer,
  type APIContainerComponent,
  type APIMediaGalleryComponent,
} from "discord.js";
import type { CardAction } from "#core/command/action.ts";
import type { Card, CardState } from "#core/cards/card.ts";
import { buttonsOf } from "#render/message/buttons.ts";
import { cardText, type CardText } from "#render/message/card-text.ts";
import { maxAltLength, pictureText } from "#render/pictures/draw.ts";
import { truncate, sanitizeLine, utf16Length } from "#render/message/text.ts";
import { codeBlock, escapeMarkdown, escapedLength } from "./markdown.ts";
import { formatProse, proseLength } from "./prose.ts";
import { pictureName } from "#render/message/files.ts";

/** The content of a Discord message. */
export interface DiscordMessage {
  readonly components: APIContainerComponent[];
  readonly flags: MessageFlags;
  readonly allowed_mentions: APIAllowedMentions;
}

/** Characters per message. Discord allows 4,000 and does not document how it counts them. */
const maxText = 3600;
/** Characters of a picture's description where there is no picture. */
const maxDescription = 500;
/** Two rows of five. */
const maxButtons = 10;
/** Characters of a label; Discord allows 80 but does not show them all. */
const maxLabel = 38;

// The headline shows the same as a symbol, for people who cannot tell the colours apart.
const colors: Record<CardState, number> = {
  waiting: 0x80848e,
  running: 0x3498db,
  asking: 0xf0b232,
  done: 0x248046,
  failed: 0xda373c,
  dropped: 0x80848e,
};

/** Information is not green: it need not be good news. */
const chooseColor = ({ state, sign }: Card): number => colors[sign === "information" ? "running" : state];

const styles = {
  primary: ButtonStyle.Primary,
  danger: ButtonStyle.Danger,
  plain: ButtonStyle.Secondary,
} as const satisfies Record<CardAction["style"], ButtonStyle>;

interface Options {
  /** Milliseconds since 1970. */
  readonly now: number;
  /** Whether the card's picture is attached to the message; otherwise its description is shown. */
  readonly hasPicture?: boolean;
}

/** A card as a Discord message (Components V2): within Discord's limits, and none of its data can mention people or act as markup. */
export function discordMessage(card: Card, { now, hasPicture = false }: Options): DiscordMessage {
  const description = sanitizeLine(pictureText(card, hasPicture), maxAltLength);
  // The alternative text of a picture does not count against Discord's limit.
  const alt = hasPicture ? description : truncate(description, maxDescription, escapedLength);
  const rows = actionRows(card.actions);
  const labelLength = rows.flatMap((row) => row.components).reduce((sum, { label = "" }) => sum + label.length, 0);
  const parts = cardText(card, {
    room: maxText - labelLength - (hasPicture ? 0 : escapedLength(alt)),
    prose: proseLength,
    code: utf16Length,
    // Two pairs of asterisks, the mark of a quote and a line break, and one more for code fences and headings.
    markup: 8,
    // On a phone, more would wrap.
    columns: 30,
    now,
  });
  const components: APIComponentInContainer[] = [
    ...textComponents([
      `## ${escapeMarkdown(parts.title)}`,
      ...parts.question.map((line, at) => (at === 0 ? formatProse(line) : `> ${formatProse(line)}`)),
      ...[...parts.verdict, ...parts.changes].map(formatProse),
    ]),
    // On a phone, all that follows takes another screen.
    ...rows,
    ...textComponents([...parts.steps, ...parts.facts].map(formatProse)),
    ...textComponents([codeBlock(parts.table, "text")]),
    ...textComponents(parts.rows.map(formatProse)),
    ...textComponents([codeBlock(parts.diff, "diff")]),
    ...textComponents([codeBlock(parts.text, "text")]),
    ...(hasPicture ? [gallery(alt)] : textComponents([escapeMarkdown(alt)])),
    ...textComponents(smallText(parts)),
  ];
  return {
    components: [{ type: ComponentType.Container, accent_color: chooseColor(card), components }],
    flags: MessageFlags.IsComponentsV2,
    allowed_mentions: { parse: [] },
  };
}

function textComponents(lines: readonly string[]): APIComponentInContainer[] {
  const content = lines.filter((line) => line !== "").join("\n");
  return content.trim() === "" ? [] : [{ type: ComponentType.TextDisplay, content }];
}

const smallText = ({ notice, footer }: CardText): string[] =>
  [notice, footer].flatMap((line) => (line === "" ? [] : [`-# ${escapeMarkdown(line)}`]));

const gallery = (alt: string): APIMediaGalleryComponent => ({
  type: ComponentType.MediaGallery,
  items: [{ media: { url: `attachment://${pictureName}` }, description: alt }],
});

function actionRows(actions: readonly CardAction[]): APIActionRowComponent<APIButtonComponentWithCustomId>[] {
  const buttons = buttonsOf(actions, { most: maxButtons, maxId: 100, maxLabel }).map(
    ({ id, label, style }): APIButtonComponentWithCustomId => ({
      type: ComponentType.Button,
      custom_id: id,
      label,
      style: styles[style],
    }),
  );
  return [buttons.slice(0, 5), buttons.slice(5)].flatMap((components) =>
    components.length === 0 ? [] : [{ type: ComponentType.ActionRow, components }],
  );
}
