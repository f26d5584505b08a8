import { z } from "zod";
import { Network } from "../cluster/network.ts";

/** Person who may transfer files by SFTP, and has no other access. */
export const SftpUser = z.strictObject({
  name: z
    .string()
    .regex(/^[a-z][a-z0-9._-]{0,31}$/, "a person's name looks like alice")
    .describe("This name identifies the person."),
  key: z
    .string()
    .trim()
    .regex(
      /^(?:ssh-ed25519|ssh-rsa|ecdsa-sha2-nistp\d+|sk-ssh-ed25519@openssh\.com|sk-ecdsa-sha2-nistp256@openssh\.com) [A-Za-z0-9+/]{60,2000}={0,2}(?: [^\0\r\n]*)?$/,
      "a public SSH key is one line, like ssh-ed25519 AAAA…: the content of ~/.ssh/id_ed25519.pub",
    )
    .describe("The person logs in with this public SSH key."),
  from: z.array(Network).min(1, "list at least one network").describe("The person may connect from these networks."),
  until: z.iso
    .datetime({ offset: true, error: "a key's expiry time looks like 2027-01-17T18:00:00Z" })
    // iptables counts seconds in 32 bits.
    .refine((until) => until > "2000" && until < "2038", "a key's expiry time must be between the years 2000 and 2037")
    .optional()
    .meta({
      description:
        "At this time, the key expires and its open sessions are terminated. By default, the key never expires.",
      examples: ["2027-01-17T18:00:00Z"],
    }),
});
export type SftpUser = z.infer<typeof SftpUser>;

/** Whether a key has reached its `until` at `now`, in milliseconds since 1970. */
export const hasKeyEnded = ({ until }: Pick<SftpUser, "until">, now: number): boolean =>
  until !== undefined && Date.parse(until) <= now;

export const sftpUserExample = {
  name: "alice",
  key: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAnQAiJ4N5HQjcxRlNlzGjTZ3bXTEYeBFW1pkB2bXyzA",
  from: ["198.51.100.0/24"],
};

/** SFTP users of a hosted site: those of the cluster and its own. Its own win where the names are equal. */
export function listSftpUsers(
  cluster: { readonly files: readonly SftpUser[] },
  site: { readonly files: readonly SftpUser[] },
): SftpUser[] {
  const ownNames = new Set(site.files.map(({ name }) => name));
  const inherited = cluster.files.filter(({ name }) => !ownNames.has(name));
  return [...inherited, ...site.files];
}

/** Those of them whose key has not ended at `now`. */
export const listCurrentUsers = (
  cluster: { readonly files: readonly SftpUser[] },
  site: { readonly files: readonly SftpUser[] },
  now: number,
): SftpUser[] => listSftpUsers(cluster, site).filter((user) => !hasKeyEnded(user, now));
