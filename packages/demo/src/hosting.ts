import { execFile } from "node:child_process";
import dns from "node:dns";
import { existsSync } from "node:fs";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { isIP } from "node:net";
import { userInfo } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Blueprint } from "#core/cluster/cluster.ts";
import { docsPath } from "#core/command/command-line.ts";
import { startAuthority } from "#packages/fake-authority/src/authority.ts";
import { installPackages } from "#packages/lab/src/host-packages.ts";

/** What sites need in the lab, which has neither name servers nor Let's Encrypt. */
export interface Hosting {
  /** Keys of the cluster's blueprint. */
  readonly settings: Pick<Blueprint, "files" | "certificates">;
  /** Has all domains resolve to the cluster, for the bot and the authority. Returns what people need to move a site in. */
  serve(address: string): Promise<string[]>;
  close(): Promise<void>;
}

/** Installs Pebble, the certificate authority for tests, where it is missing. */
export async function installAuthority(user: string, report: (line: string) => void): Promise<void> {
  if (!existsSync("/usr/bin/pebble")) await installPackages(["pebble"], user, report);
}

/** Lets the user of this machine bring files from `operator`, and starts a certificate authority. Its files go into `folder`. */
export async function openHosting(folder: string, operator: string, report: (line: string) => void): Promise<Hosting> {
  await mkdir(folder, { recursive: true, mode: 0o700 });
  await installAuthority("the demo", report);
  const authority = await startAuthority({ folder, httpPort: 80 });
  const root = join(folder, "authority.pem");
  await writeFile(root, await authority.root());
  const { file, isUsual } = await findKey(folder);
  const key = (await readFile(`${file}.pub`, "utf8")).trim();
  return {
    settings: {
      files: [{ name: "you", key, from: [`${operator}/32`] }],
      certificates: { directory: authority.directory },
    },
    async serve(address) {
      await authority.leadTo(address);
      resolveAllTo(address);
      return [
        `Sites: import a site under any domain, as described in ${docsPath("sites/import-and-export.md")}.`,
        `  For SFTP, use the key ${file}${isUsual ? "" : ", so add -i with this path to the command"}.`,
        "  The demo's certificate authority issues the site's certificate within a minute. To visit the site from this machine:",
        `  curl --cacert ${root} --connect-to ::${address} https://DOMAIN/`,
      ];
    },
    close: () => authority.close(),
  };
}

/** The key that `sftp` takes by itself, or else one that is made for the demo. */
async function findKey(folder: string): Promise<{ readonly file: string; readonly isUsual: boolean }> {
  const usual = ["ed25519", "ecdsa", "rsa"].map((type) => join(userInfo().homedir, ".ssh", `id_${type}`));
  const found = usual.find((file) => existsSync(file) && existsSync(`${file}.pub`));
  if (found !== undefined) return { file: found, isUsual: true };
  const file = join(folder, "sftp-key");
  if (!existsSync(file))
    await promisify(execFile)("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-C", "", "-f", file]);
  return { file, isUsual: false };
}

/** As the DNS records of all domains would have it, for this process. */
export function resolveAllTo(address: string): void {
  const { lookup } = dns;
  const isDomain = (host: string): boolean => host.includes(".") && isIP(host) === 0;
  Object.assign(dns, {
    lookup: (host: string, ...rest: unknown[]): unknown =>
      Reflect.apply(lookup, dns, [isDomain(host) ? address : host, ...rest]),
  });
}
