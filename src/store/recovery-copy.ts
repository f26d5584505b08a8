import { createCipheriv, createDecipheriv, randomBytes, scrypt } from "node:crypto";
import { mkdirSync, rmSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { gunzip, gzip } from "node:zlib";
import { z } from "zod";
import { OpsError } from "../core/util/errors.ts";
import { Secret } from "../core/util/secret.ts";
import type { MasterKey } from "./key.ts";
import { copySqlite } from "./sql/backup.ts";
import { copyToSqlite } from "./sql/from-postgres.ts";
import type { Sql, Store } from "./sql/store.ts";

/** All that a bot needs to start again on another machine, but for its tokens of Linode. */
export interface RecoveryCopy {
  /** When it was made, in ISO 8601. */
  readonly at: string;
  /** The store as one SQLite file, whatever database it was in. */
  readonly store: Buffer;
  /** 64 hexadecimal digits. */
  readonly key: Secret<string>;
  /** `nonet.yaml`, what it names, and `.env`: by their paths from the folder of `nonet.yaml`. */
  readonly files: ReadonlyMap<string, Buffer>;
}

interface RecoverySource extends Pick<RecoveryCopy, "at" | "files"> {
  readonly store: Store;
  readonly key: MasterKey;
  /** That of this process; the copy of the store lies there for a moment. */
  readonly stateDir: string;
  /** Accepts the copy of the store. */
  readonly check: (copy: Sql) => Promise<void>;
}

const Contents = z.object({
  at: z.iso.datetime(),
  key: z.string(),
  store: z.int(),
  files: z.array(z.tuple([z.string(), z.int()])),
});

const base64 = z.base64().transform((text) => Buffer.from(text, "base64"));
/** The first line. Its limits keep a damaged one from taking all memory. */
const Head = z.object({
  nonet: z.literal("recovery copy"),
  version: z.literal(1),
  scrypt: z.object({
    N: z.int().max(2 ** 17),
    r: z.int().max(8),
    p: z.int().max(8),
    salt: base64,
  }),
  /** AES-256-GCM. */
  nonce: base64,
  tag: base64,
});
type Cost = Omit<z.infer<typeof Head>["scrypt"], "salt">;

/** 32 MB of memory: OWASP's "Password Storage Cheat Sheet" counts it as strong as N = 2^17, p = 1. */
const cost: Cost = { N: 2 ** 15, r: 8, p: 3 };

/** Makes one text of a bot that may be at work, which only the password opens. @throws OpsError `backup_failed` */
export async function packRecoveryCopy(source: RecoverySource, password: Secret<string>): Promise<string> {
  const store = await readStore(source);
  const files = [...source.files];
  const contents: z.infer<typeof Contents> = {
    at: source.at,
    key: source.key.secret.export().toString("hex"),
    store: store.length,
    files: files.map(([name, content]) => [name, content.length]),
  };
  const parts = [Buffer.from(`${JSON.stringify(contents)}\n`), store, ...files.map(([, content]) => content)];
  const packed = await promisify(gzip)(Buffer.concat(parts));
  const salt = randomBytes(16);
  const nonce = randomBytes(12);
  const cipher = createCipheriv("aes-256-gcm", await deriveKey(password, salt, cost), nonce);
  const encrypted = Buffer.concat([cipher.update(packed), cipher.final()]).toString("base64");
  const head: z.input<typeof Head> = {
    nonet: "recovery copy",
    version: 1,
    scrypt: { ...cost, salt: salt.toString("base64") },
    nonce: nonce.toString("base64"),
    tag: cipher.getAuthTag().toString("base64"),
  };
  return `${JSON.stringify(head)}\n${encrypted}\n`;
}

async function readStore({ store, stateDir, check }: RecoverySource): Promise<Buffer> {
  const folder = join(stateDir, "recovery-copy");
  // What a killed process left.
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { mode: 0o700 });
  try {
    if (store.kind === "postgres") await copyToSqlite(store, folder);
    const file = join(folder, "copy.db");
    await copySqlite(store.kind === "postgres" ? join(folder, "nonet.db") : store.name, file, check);
    return await readFile(file);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** @throws OpsError `recovery_copy_unreadable`, also for one that is incomplete or was changed. */
export async function openRecoveryCopy(text: string, password: Secret<string>): Promise<RecoveryCopy> {
  try {
    const end = text.indexOf("\n");
    const { scrypt: derivation, nonce, tag } = Head.parse(JSON.parse(text.slice(0, end)));
    const key = await deriveKey(password, derivation.salt, derivation);
    const decipher = createDecipheriv("aes-256-gcm", key, nonce, { authTagLength: 16 }).setAuthTag(tag);
    const encrypted = Buffer.from(text.slice(end), "base64");
    const packed = Buffer.concat([decipher.update(encrypted), decipher.final()]);
    return unpack(await promisify(gunzip)(packed));
  } catch (cause) {
    throw new OpsError({
      code: "recovery_copy_unreadable",
      message:
        "The backup of the bot's store cannot be decrypted: it is damaged, or the password belongs to another cluster.",
      cause,
    });
  }
}

function unpack(bytes: Buffer): RecoveryCopy {
  let at = bytes.indexOf("\n");
  const { store, key, files, ...contents } = Contents.parse(JSON.parse(bytes.toString("utf8", 0, at)));
  at += 1;
  const take = (length: number) => bytes.subarray(at, (at += length));
  return {
    ...contents,
    key: new Secret(key),
    store: take(store),
    files: new Map(files.map(([name, length]) => [name, take(length)])),
  };
}

function deriveKey(password: Secret<string>, salt: Buffer, { N, r, p }: Cost): Promise<Buffer> {
  const { promise, resolve, reject } = Promise.withResolvers<Buffer>();
  // OpenSSL needs a little more than the 128 * N * r bytes of the algorithm.
  const options = { N, r, p, maxmem: 256 * N * r };
  scrypt(password.reveal(), salt, 32, options, (error, key) => (error === null ? resolve(key) : reject(error)));
  return promise;
}
