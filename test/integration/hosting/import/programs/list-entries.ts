import { execFileSync } from "node:child_process";
import { isUtf8 } from "node:buffer";
import { posix } from "node:path";
import { gunzipSync, inflateRawSync } from "node:zlib";

/** A file, link or device in an archive, as the tests read it: with none of the product's code. */
export interface ListedEntry {
  /** `null` where it is not UTF-8, so that only a guess tells its letters. */
  readonly name: string | null;
  readonly bytes: number;
  /** `null` for links and devices, and for a compression that is not read here. */
  readonly content: Buffer | null;
}

const compressions = { "1f8b": "gzip", "425a68": "bzip2", fd377a: "xz", "28b52f": "zstd" };

/** The entries of an archive without its folders; `null` for anything else, such as a dump. */
export function listEntries(archive: Buffer): ListedEntry[] | null {
  const start = archive.toString("hex", 0, 3);
  const program = Object.entries(compressions).find(([mark]) => start.startsWith(mark))?.[1];
  if (program === "gzip") return listEntries(gunzipSync(archive));
  if (program !== undefined) return listEntries(execFileSync(program, ["-dc"], { input: archive, maxBuffer: 2 ** 30 }));
  if (archive.toString("latin1", 0, 2) === "PK") return [...readZip(archive)];
  if (archive.toString("latin1", 0, 3) === "JPA") return [...readJpa(archive)];
  if (archive.toString("latin1", 0, 13) === "package.json\0") return [...readWpress(archive)];
  return archive.toString("latin1", 257, 262) === "ustar" ? [...readTar(archive)] : null;
}

function toEntry(name: Buffer, content: Buffer | null, bytes = content?.length ?? 0): ListedEntry {
  return { name: isUtf8(name) ? posix.normalize(`./${name.toString()}`) : null, bytes, content };
}

/** A field that ends at its first zero byte. */
function readField(block: Buffer, at: number, length: number): Buffer {
  const field = block.subarray(at, at + length);
  return field.includes(0) ? field.subarray(0, field.indexOf(0)) : field;
}

function* readZip(archive: Buffer): Generator<ListedEntry> {
  const end = archive.lastIndexOf("PK\u0005\u0006");
  let at = archive.readUInt32LE(end + 16);
  while (archive.toString("latin1", at, at + 4) === "PK\u0001\u0002") {
    const head = archive.subarray(at);
    const raw = head.subarray(46, 46 + head.readUInt16LE(28));
    at += 46 + raw.length + head.readUInt16LE(30) + head.readUInt16LE(32);
    const name = isUtf8(raw) ? Buffer.from(raw.toString().replaceAll("\\", "/")) : raw;
    if (name.toString().endsWith("/")) continue;
    const local = archive.subarray(head.readUInt32LE(42));
    const packed = local
      .subarray(30 + local.readUInt16LE(26) + local.readUInt16LE(28))
      .subarray(0, head.readUInt32LE(20));
    const method = head.readUInt16LE(10);
    if (head.readUInt16LE(40) >> 12 === 0o12) yield toEntry(name, null);
    else if (method === 8) yield toEntry(name, inflateRawSync(packed));
    else yield toEntry(name, method === 0 ? packed : null, head.readUInt32LE(24));
  }
}

function* readTar(archive: Buffer): Generator<ListedEntry> {
  let longName: Buffer | null = null;
  for (let at = 0; (archive[at] ?? 0) !== 0;) {
    const name = longName ?? readField(archive, at, 100);
    const size = Number.parseInt(readField(archive, at + 124, 12).toString(), 8);
    const type = archive.toString("latin1", at + 156, at + 157);
    const content = archive.subarray(at + 512, at + 512 + size);
    at += 512 + Math.ceil(size / 512) * 512;
    // GNU tar writes a long name, or the long target of a link, as an entry before the one that has it.
    if (type === "L") longName = readField(content, 0, size);
    if ("LKxg".includes(type)) continue;
    longName = null;
    if (type !== "5") yield toEntry(name, type === "0" ? content : null);
  }
}

function* readJpa(archive: Buffer): Generator<ListedEntry> {
  for (let at = archive.readUInt16LE(3); at < archive.length;) {
    const name = archive.subarray(at + 7, at + 7 + archive.readUInt16LE(at + 5));
    const about = archive.subarray(at + 7 + name.length);
    const packed = archive.subarray(at + archive.readUInt16LE(at + 3)).subarray(0, about.readUInt32LE(2));
    at += archive.readUInt16LE(at + 3) + packed.length;
    if (about[0] === 2) yield toEntry(name, null);
    if (about[0] === 1) yield toEntry(name, about[1] === 1 ? inflateRawSync(packed) : packed);
  }
}

function* readWpress(archive: Buffer): Generator<ListedEntry> {
  for (let at = 0; (archive[at] ?? 0) !== 0;) {
    const path = posix.join(readField(archive, at + 281, 4088).toString(), readField(archive, at, 255).toString());
    const content = archive.subarray(at + 4377).subarray(0, Number(readField(archive, at + 255, 14).toString()));
    at += 4377 + content.length;
    // Its paths begin below wp-content, but for the plugin's own files.
    const name = ["package.json", "database.sql"].includes(path) ? path : `wp-content/${path}`;
    yield toEntry(Buffer.from(name), content);
  }
}
