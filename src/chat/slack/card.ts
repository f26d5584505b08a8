import type { DataTableBlock, ImageBlock, KnownBlock, TableBlock } from "@slack/types";
import type { Card } from "#core/cards/card.ts";
import type { Table } from "#core/cards/table.ts";
import { maxAltLength, pictureText } from "#render/pictures/draw.ts";
import { cardText } from "#render/message/card-text.ts";
import { notificationText } from "#render/message/notification-text.ts";
import { truncate, sanitizeLine } from "#render/message/text.ts";
import {
  actionsBlocks,
  codeBlocks,
  contextBlocks,
  escapeMrkdwn,
  headerBlock,
  proseBlocks,
  slackProseSize,
  slackSize,
} from "./blocks.ts";
import { createDataTable, createPlanBlock, pageSize } from "./new-blocks.ts";

/** The content of a Slack message. Notifications and screen readers use `text`. */
export interface SlackMessage {
  readonly blocks: KnownBlock[];
  readonly text: string;
}

interface Options {
  /** Milliseconds since 1970. */
  readonly now: number;
  /** Different for every update of a message, at most 200 characters: Slack wants new ids for changed blocks. */
  readonly revision: string | number;
  /** The id of the card's picture, once it is uploaded. */
  readonly pictureFileId?: string;
  /** Bytes of text in all blocks, at least 3,000. */
  readonly maxBytes?: number;
  /** Shows a table as text, with so many rows: modals cannot contain tables. */
  readonly textRows?: number;
  /** Whether it may have blocks that Slack might refuse; see `NewBlocks`. */
  readonly usesNewBlocks?: boolean;
}

/**
 * Bytes of text per message. Slack rejects blocks as too long somewhere above 11,000 (slackapi/bolt-js#2867); the limit is
 * not documented.
 */
const maxMessageBytes = 8000;
/** Slack allows 10,000 characters in all cells of a table. */
const maxTableBytes = 8000;
/** Slack allows 4,000 characters in an update. */
const maxFallback = 3500;
/** Slack's limits of a table: rows, with the header row, and columns. */
const maxRows = 100;
const maxColumns = 20;
/** Tables with longer cells are shown as text. */
const maxCell = 200;

/** A card as a Slack message: within Slack's limits, and none of its data can mention people or act as markup. */
export function slackMessage(card: Card, options: Options): SlackMessage {
  const { now, revision, pictureFileId, textRows: rows, maxBytes = maxMessageBytes, usesNewBlocks = false } = options;
  const canHaveTable = card.table !== null && rows === undefined;
  const table = canHaveTable ? slackTable(card.table, card.title, { maxBytes, usesNewBlocks }) : undefined;
  const plan = usesNewBlocks ? createPlanBlock(card) : undefined;
  const planSize = plan === undefined ? 0 : slackSize(JSON.stringify(plan.tasks?.map((task) => task["title"])));
  const describePicture = (isShown: boolean) =>
    truncate(sanitizeLine(pictureText(card, isShown), maxAltLength), maxAltLength, slackSize);
  // The description stays beside the picture, which Slack may fail to show.
  const description = describePicture(false);
  const alt = pictureFileId === undefined ? "" : describePicture(true);
  const parts = cardText(table === undefined ? card : { ...card, table: null }, {
    room: maxBytes - planSize - (table?.size ?? 0) - slackSize(description + alt),
    prose: slackProseSize,
    code: slackSize,
    markup: 2,
    columns: 100,
    ...(rows === undefined ? {} : { rows }),
    now,
  });
  const blocks: KnownBlock[] = [
    headerBlock(parts.title),
    ...proseBlocks(parts.question.slice(0, 1)),
    ...proseBlocks(parts.question.slice(1), "quote"),
    ...proseBlocks(parts.verdict),
    ...proseBlocks(parts.changes),
    // On a phone, all that follows takes another screen.
    ...actionsBlocks(card.actions),
    ...proseBlocks(parts.steps),
    ...(plan === undefined ? [] : [plan]),
    ...proseBlocks(parts.facts),
    ...(table === undefined ? codeBlocks(parts.table) : [table.block]),
    ...proseBlocks(parts.rows),
    ...codeBlocks(parts.diff, "diff"),
    ...codeBlocks(parts.text),
    ...(pictureFileId === undefined || alt === "" ? [] : [imageBlock(pictureFileId, alt)]),
    ...contextBlocks([description]),
    ...contextBlocks([parts.notice, parts.footer]),
  ];
  return {
    blocks: blocks.map((block, index) => ({ block_id: `${revision}.${index}`, ...block })),
    text: escapeMrkdwn(notificationText(card, now, maxFallback, (text) => escapeMrkdwn(text).length)),
  };
}

const imageBlock = (id: string, alt: string): ImageBlock => ({ type: "image", slack_file: { id }, alt_text: alt });

/** A Slack table and its size; `undefined` when it exceeds Slack's limits or its share of the message. */
function slackTable(
  { columns, rows }: Table,
  title: string,
  { maxBytes, usesNewBlocks }: Required<Pick<Options, "maxBytes" | "usesNewBlocks">>,
): { readonly block: TableBlock | DataTableBlock; readonly size: number } | undefined {
  if (columns.length === 0 || columns.length > maxColumns || rows.length >= maxRows) return undefined;
  // Slack wants as many cells in each row as in the header.
  const cells = [columns, ...rows].map((row) => columns.map((_, index) => row[index] ?? ""));
  if (cells.flat().some((cell) => cell.length > maxCell)) return undefined;
  const texts = cells.map((row) => row.map((cell) => sanitizeLine(cell, maxCell).trim() || "–"));
  const size = texts.flat().reduce((sum, cell) => sum + slackSize(cell) + 1, 0);
  if (size > Math.min(maxBytes * 0.4, maxTableBytes)) return undefined;
  const raw = texts.map((row) => row.map((text) => ({ type: "raw_text" as const, text })));
  const hasPages = usesNewBlocks && rows.length > pageSize;
  return { block: hasPages ? createDataTable(raw, title) : { type: "table", rows: raw }, size };
}
