import { randomBytes } from "node:crypto";
import type { Masker } from "../core/run/masking.ts";
import { decrypt, encrypt } from "./encryption.ts";
import { parseKey } from "./key.ts";
import type { SecretRows } from "./secret-rows.ts";
import type { Store } from "./sql/store.ts";

const keyName = "journal-key";

/**
 * Encrypts the originals of masked records. Their key is a secret of the store, so they still open after its master key was changed.
 * @param owner the cluster under which the bot's own secrets are stored
 */
export async function openSealedTexts(
  store: Store,
  { load, insert }: SecretRows,
  owner: string,
): Promise<Pick<Masker, "seal" | "unseal">> {
  if ((await load(owner, keyName)) === undefined) await insert(owner, keyName, randomBytes(32).toString("hex"));
  // Loaded again, because another process may have been faster.
  const key = parseKey(String(await load(owner, keyName)), `the secret ${keyName}`);
  return {
    seal: (value) => encrypt(key, keyName, JSON.stringify(value)).toString("base64"),
    unseal: (sealed) => JSON.parse(String(decrypt(store, key, keyName, Buffer.from(sealed, "base64")))),
  };
}
