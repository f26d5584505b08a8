import { drawingFont, widthOf, type Weight } from "./font.ts";

/** A rectangle; `x` and `y` are its upper left corner. */
export interface Box {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
}

/** Font and alignment of a text. */
export interface TextStyle {
  readonly size: number;
  readonly fill: string;
  readonly weight?: Weight;
  /** What `x` refers to; default `start`. */
  readonly anchor?: "start" | "middle" | "end";
}

type Attributes = Readonly<Record<string, string | number>>;

/** Builds an SVG. All texts and attributes are escaped. */
export class SvgBuilder {
  readonly #parts: string[] = [];
  readonly #patterns = new Map<string, string>();

  element(name: string, attributes: Attributes): void {
    this.#parts.push(`<${name}${formatAttributes(attributes)}/>`);
  }

  rect(box: Box, attributes: Attributes): void {
    this.element("rect", { ...box, ...attributes });
  }

  path(d: string, attributes: Attributes): void {
    this.element("path", { d, fill: "none", ...attributes });
  }

  /** Draws one line of text with its baseline at `y`, truncated with an ellipsis at `maxWidth`. */
  text(x: number, y: number, text: string, style: TextStyle, maxWidth = 4000): void {
    const { size, fill, weight = "plain", anchor = "start" } = style;
    const line = truncateToPixels(replaceInvisible(text), maxWidth, size, weight);
    if (line.trim() === "") return;
    const bold = weight === "bold" ? { "font-weight": "bold" } : {};
    const attributes = { x, y, "font-size": size, fill, "text-anchor": anchor, ...bold };
    this.#parts.push(`<text${formatAttributes(attributes)}>${escapeXml(line)}</text>`);
  }

  /** Draws text centred in a box of its own background, which covers lines and patterns. */
  boxed(box: Box, text: string, style: TextStyle, ground: string): void {
    this.rect(box, { rx: 3, fill: ground });
    this.text(box.x + box.width / 2, box.y + box.height / 2 + style.size * 0.36, text, { ...style, anchor: "middle" });
  }

  /** Defines a pattern of diagonal stripes and returns its `fill`, for people who cannot distinguish the colours. */
  stripes(color: string, ground: string, crossed = false): string {
    const id = `stripes${this.#patterns.size}`;
    const key = [color, ground, crossed].join(" ");
    const known = this.#patterns.get(key);
    if (known !== undefined) return `url(#${known})`;
    this.#patterns.set(key, id);
    const line = (d: string) => `<path${formatAttributes({ d, stroke: color, "stroke-width": 2, fill: "none" })}/>`;
    this.#parts.push(
      `<defs><pattern${formatAttributes({ id, width: 8, height: 8, patternUnits: "userSpaceOnUse" })}>` +
        `<rect${formatAttributes({ width: 8, height: 8, fill: ground })}/>${line("M-2 2L2 -2M0 8L8 0M6 10L10 6")}` +
        `${crossed ? line("M6 -2L10 2M0 0L8 8M-2 6L2 10") : ""}</pattern></defs>`,
    );
    return `url(#${id})`;
  }

  /** Returns the SVG document. */
  svg(width: number, height: number, ground: string): string {
    const w = Math.ceil(width);
    const h = Math.ceil(height);
    const size = { width: w, height: h, viewBox: `0 0 ${w} ${h}`, "font-family": drawingFont.family };
    const page = { x: 0, y: 0, width: w, height: h, fill: ground };
    return [
      `<svg xmlns="http://www.w3.org/2000/svg"${formatAttributes(size)}>`,
      `<rect${formatAttributes(page)}/>`,
      ...this.#parts,
      "</svg>",
    ].join("\n");
  }
}

/** Replaces what XML cannot contain, what is invisible and what changes the text direction by `\ufffd`. */
function replaceInvisible(text: string): string {
  return text
    .toWellFormed()
    .replaceAll(/[\p{Cc}\u2028\u2029]+/gu, " ")
    .replaceAll(/[\p{Cf}\p{Co}\p{Cn}\p{Default_Ignorable_Code_Point}]/gu, "\ufffd")
    .replaceAll(/(\p{M}{3})\p{M}+/gu, "$1");
}

/** Escapes text for an element or an attribute. */
export const escapeXml = (text: string): string =>
  text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;").replaceAll('"', "&quot;");

/** The width of a text in pixels. */
export const widthOfText = (text: string, size: number, weight: Weight = "plain"): number =>
  widthOf(replaceInvisible(text), size, weight);

/** Truncates text to a width in pixels. */
function truncateToPixels(text: string, maxWidth: number, size: number, weight: Weight = "plain"): string {
  if (text.length < 2000 && widthOf(text, size, weight) <= maxWidth) return text;
  const room = maxWidth - widthOf("…", size, weight);
  let kept = "";
  let used = 0;
  for (const character of text) {
    used += widthOf(character, size, weight);
    if (used > room) break;
    kept += character;
  }
  return `${kept.trimEnd()}…`;
}

/** Truncates text to a number of UTF-16 units, between two words if possible and never within a character. */
export function truncateAtWord(text: string, maxLength: number): string {
  const line = replaceInvisible(text).replaceAll(/\s+/gu, " ").trim();
  if (line.length <= maxLength) return line;
  const kept = line
    .slice(0, maxLength - 1)
    .toWellFormed()
    .replace(/\ufffd$/, "");
  return `${kept.replace(/\s+\S{0,40}$/, "")}…`;
}

/** Wraps text at spaces into at most `maxLines` lines of a width in pixels. */
export function wrapText(text: string, maxWidth: number, size: number, maxLines: number): string[] {
  const words = replaceInvisible(text)
    .split(" ")
    .filter((word) => word !== "");
  const lines: string[] = [];
  let line = "";
  for (const [index, word] of words.entries()) {
    const longer = line === "" ? word : `${line} ${word}`;
    if (widthOf(longer, size) <= maxWidth) {
      line = longer;
      continue;
    }
    if (line !== "" && lines.length === maxLines - 1) {
      return [...lines, truncateToPixels([line, ...words.slice(index)].join(" "), maxWidth, size)];
    }
    if (line !== "") lines.push(line);
    line = truncateToPixels(word, maxWidth, size);
  }
  return line === "" ? lines : [...lines, line];
}

const round = (value: number): number => Math.round(value * 100) / 100;

const formatAttributes = (attributes: Attributes): string =>
  Object.entries(attributes)
    .map(([name, value]) => ` ${name}="${typeof value === "number" ? round(value) : escapeXml(value)}"`)
    .join("");
