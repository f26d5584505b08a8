import { crc32 } from "node:zlib";

/** What archives hold: a text, the bytes of an archive in it, or a text with its mode, such as the target of a link. */
export type Entries = Readonly<Record<string, string | Buffer | { readonly mode: number; readonly text: string }>>;

const readEntries = (entries: Entries) =>
  Object.entries(entries).map(([path, entry]) => {
    const [mode, text] = typeof entry === "string" || Buffer.isBuffer(entry) ? [0, entry] : [entry.mode, entry.text];
    return { path, mode, content: Buffer.from(text) };
  });

/** A zip archive, entry by entry, as no program here would write it. */
export function zip(entries: Entries): Buffer {
  const files: Buffer[] = [];
  const directory: Buffer[] = [];
  let offset = 0;
  for (const { path, mode, content } of readEntries(entries)) {
    const title = Buffer.from(path);
    // Names in UTF-8, not compressed, made on 1 January 2024.
    const about = Buffer.alloc(26);
    about.writeUInt16LE(20, 0);
    about.writeUInt16LE(0x800, 2);
    about.writeUInt16LE(0x5821, 8);
    about.writeUInt32LE(crc32(content), 10);
    about.writeUInt32LE(content.length, 14);
    about.writeUInt32LE(content.length, 18);
    about.writeUInt16LE(title.length, 22);
    const place = Buffer.alloc(14);
    place.writeUInt32LE(mode * 65_536, 6);
    place.writeUInt32LE(offset, 10);
    const file = Buffer.concat([Buffer.from("PK\u0003\u0004"), about, title, content]);
    const madeOn = Buffer.from([20, mode === 0 ? 0 : 3]);
    directory.push(Buffer.concat([Buffer.from("PK\u0001\u0002"), madeOn, about, place, title]));
    files.push(file);
    offset += file.length;
  }
  const end = Buffer.alloc(18);
  for (const at of [4, 6]) end.writeUInt16LE(files.length, at);
  end.writeUInt32LE(Buffer.concat(directory).length, 8);
  end.writeUInt32LE(offset, 12);
  return Buffer.concat([...files, ...directory, Buffer.from("PK\u0005\u0006"), end]);
}

/** A tar archive, where a mode may make an entry a link or a device. */
export function tar(entries: Entries): Buffer {
  const blocks = readEntries(entries).flatMap(({ path, mode, content }) => {
    const kind = new Map([
      [0o120000, "2"],
      [0o020000, "3"],
      [0o010000, "6"],
    ]).get(mode & 0o170000);
    const head = Buffer.alloc(512);
    const octal = (value: number, length: number) => `${value.toString(8).padStart(length - 1, "0")}\0`;
    head.write(path, 0);
    head.write(octal((mode || 0o644) & 0o7777, 8), 100);
    head.write(octal(0, 8) + octal(0, 8) + octal(kind === undefined ? content.length : 0, 12) + octal(0, 12), 108);
    head.write(`        ${kind ?? "0"}`, 148);
    if (kind === "2") head.write(content.toString(), 157);
    head.write("ustar\u000000", 257);
    head.write(octal(1, 8) + octal(3, 8), 329);
    head.write(
      `${octal(
        head.reduce((sum, byte) => sum + byte, 0),
        7,
      )} `,
      148,
    );
    return kind === undefined ? [head, content, Buffer.alloc((512 - (content.length % 512)) % 512)] : [head];
  });
  return Buffer.concat([...blocks, Buffer.alloc(1024)]);
}
