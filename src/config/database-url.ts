import type { ConfigProblem } from "#auth/access-config.ts";

/** Names and addresses of this machine; without a host, its own socket. */
const local = /^($|localhost$|127\.|\[::1\]$|%2F)/i;

/** Says that `DATABASE_URL` leads to another machine, but not whether the way there is encrypted. */
export function findOpenDatabase(env: Readonly<Record<string, string | undefined>>): ConfigProblem[] {
  const text = env["DATABASE_URL"];
  if (text === undefined || !URL.canParse(text)) return [];
  const { hostname, searchParams } = new URL(text);
  if (local.test(hostname) || ["sslmode", "ssl", "sslrootcert"].some((name) => searchParams.has(name))) return [];
  const message = `anyone on the network path to ${hostname} can read and change the store, because nothing is encrypted; add ?sslmode=verify-full, or ?sslmode=disable to keep it unencrypted`;
  return [{ path: ["DATABASE_URL"], message }];
}
