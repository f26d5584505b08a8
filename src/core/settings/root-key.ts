import { z } from "zod";

function explainKey(text: string): string {
  if (text.includes("PRIVATE KEY")) return "this is a private key; a public one is in a file like id_ed25519.pub";
  if (text.includes("\n")) return "it has several lines; write each key on one, like ssh-ed25519 AAAA…";
  if (/\s(?:sk-)?(?:ssh|ecdsa)-\S+ AAAA/.test(text))
    return "options like from= are not supported; remove everything before the key type, and restrict networks with the “operators” setting";
  return "a public key looks like ssh-ed25519 AAAA…";
}

/** An entry of `rootKeys`. A block scalar of YAML ends with a line break. */
export const RootKeyLine = z
  .string()
  .overwrite((text) => text.replace(/\n+$/, ""))
  .regex(/^((sk-)?(ssh|ecdsa)-[\w@.-]+) AAAA[\w+/]+=*( .*)?$/, { error: ({ input }) => explainKey(String(input)) });

/** Whether a key has all its fields: its type and its numbers, each after four bytes with its length (RFC 4253, 6.6). */
export function isCompleteKey(line: string): boolean {
  const [type = "", encoded = ""] = line.split(" ");
  if (!z.base64().safeParse(encoded).success) return false;
  const bytes = new DataView(z.util.base64ToUint8Array(encoded).buffer);
  let offset = 0;
  let fields = 0;
  for (; offset + 4 <= bytes.byteLength; fields++) offset += 4 + bytes.getUint32(offset);
  return offset === bytes.byteLength && fields >= (type === "ssh-ed25519" ? 2 : 3);
}
