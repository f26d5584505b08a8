import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";

/** The fonts are dependencies, because the renderer silently omits text without one. */
const folder = join(dirname(createRequire(import.meta.url).resolve("dejavu-fonts-ttf/package.json")), "ttf");
const files = {
  plain: join(folder, "DejaVuSansCondensed.ttf"),
  bold: join(folder, "DejaVuSansCondensed-Bold.ttf"),
} as const;

/** The font of pictures. */
export const drawingFont = { family: "DejaVu Sans Condensed", files: Object.values(files) };
/** The font of terminal screenshots. */
export const terminalFont = {
  family: "DejaVu Sans Mono",
  files: ["DejaVuSansMono.ttf", "DejaVuSansMono-Bold.ttf"].map((name) => join(folder, name)),
};

export type Weight = keyof typeof files;

/** The width of a text in pixels. Ignores kerning, which can only make text narrower. */
export function widthOf(text: string, size: number, weight: Weight = "plain"): number {
  const { advances, unitsPerEm } = (metrics[weight] ??= readMetrics(readFileSync(files[weight])));
  let units = 0;
  for (const character of text) units += advances.get(character.codePointAt(0) ?? 0) ?? unitsPerEm;
  return (units * size) / unitsPerEm;
}

/** Read on first use. */
const metrics: Partial<Record<Weight, Metrics>> = {};

interface Metrics {
  readonly unitsPerEm: number;
  /** By code point; others count as one em. */
  readonly advances: ReadonlyMap<number, number>;
}

/** Reads the character widths from the tables `head`, `hhea`, `hmtx` and `cmap` (format 4) of a TrueType font. */
function readMetrics(font: Buffer): Metrics {
  const tables = new Map(
    Array.from({ length: font.readUInt16BE(4) }, (_, at) => {
      const entry = 12 + 16 * at;
      return [font.toString("latin1", entry, entry + 4), font.readUInt32BE(entry + 8)] as const;
    }),
  );
  const table = (name: string): number => {
    const at = tables.get(name);
    if (at === undefined) throw new TypeError(`the font has no table ${name}`);
    return at;
  };
  const unitsPerEm = font.readUInt16BE(table("head") + 18);
  const lastAdvance = font.readUInt16BE(table("hhea") + 34) - 1;
  const hmtx = table("hmtx");
  const advanceOf = (glyph: number) => font.readUInt16BE(hmtx + 4 * Math.min(glyph, lastAdvance));
  const glyphs = [...glyphsOf(font, table("cmap"))];
  return { unitsPerEm, advances: new Map(glyphs.map(([code, glyph]) => [code, advanceOf(glyph)])) };
}

function* glyphsOf(font: Buffer, cmap: number): Generator<readonly [code: number, glyph: number]> {
  const subtables = Array.from(
    { length: font.readUInt16BE(cmap + 2) },
    (_, at) => cmap + font.readUInt32BE(cmap + 8 + 8 * at),
  );
  const start = subtables.find((at) => font.readUInt16BE(at) === 4);
  if (start === undefined) throw new TypeError("the font has no cmap of format 4");
  const double = font.readUInt16BE(start + 6);
  const ends = start + 14;
  const starts = start + 16 + double;
  const deltas = starts + double;
  const offsets = starts + 2 * double;
  for (let at = 0; at < double; at += 2) {
    const first = font.readUInt16BE(starts + at);
    const last = font.readUInt16BE(ends + at);
    const delta = font.readUInt16BE(deltas + at);
    const offset = font.readUInt16BE(offsets + at);
    for (let code = first; code <= last && code < 0xffff; code += 1) {
      const listed = offset === 0 ? code : font.readUInt16BE(offsets + at + offset + 2 * (code - first));
      const glyph = offset === 0 || listed !== 0 ? (listed + delta) & 0xffff : 0;
      if (glyph !== 0) yield [code, glyph];
    }
  }
}
