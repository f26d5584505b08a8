import { setTimeout } from "node:timers/promises";
import { z } from "zod";
import { OpsError } from "#core/util/errors.ts";
import type { Secret } from "#core/util/secret.ts";
import { publicKeyOf, signRequest } from "./account-key.ts";
import { askAuthority, readJson, readPublic, readRetryAfter, type AuthorityResponse } from "./http.ts";

const Directory = z.object({
  newNonce: z.url(),
  newAccount: z.url(),
  newOrder: z.url(),
  /** URL of the renewal information (RFC 9773), which says when to renew a certificate. */
  renewalInfo: z.url().optional(),
  meta: z.object({ externalAccountRequired: z.boolean().optional() }).optional(),
});
type Directory = z.infer<typeof Directory>;

const Problem = z.object({
  type: z.string().default(""),
  detail: z.string().default("no reason was given"),
  subproblems: z.array(z.object({ identifier: z.object({ value: z.string() }).optional() })).default([]),
});

/** A successful response of the authority. */
interface Answer {
  /** URL of the created resource. */
  readonly location: string;
  readonly text: string;
  /** The header `Retry-After`; `null` without a valid one. */
  readonly retryAfterMs: number | null;
}

/** A session with an ACME authority, whose requests one account signs. */
export interface Session {
  readonly urls: Directory;
  /** URL of the account. */
  readonly account: string;
  /**
   * Sends a signed request; without a payload it only reads. It is sent again when the connection breaks, so the
   * authority may get it twice.
   * @throws CertificateRefused or OpsError `authority_unreachable`
   */
  post(url: string, payload?: object): Promise<Answer>;
}

/** What identifies an account at an ACME authority. */
interface Login {
  readonly directory: string;
  readonly email?: string | undefined;
  readonly key: Secret<string>;
  /** Whether logging in fails if the key has no account yet, instead of creating one. */
  readonly onlyReturnExisting?: boolean;
}

/** Delays before the retries of a request whose connection broke. */
const retryDelaysMs = [0, 2000];
const maxNonceTries = 10;

/** Logs in, which creates the account the first time. @throws CertificateRefused or OpsError `authority_unreachable` */
export async function openSession(login: Login, signal: AbortSignal): Promise<Session> {
  const { directory: _directory, email, key, ...options } = login;
  const urls = await readDirectory(login, signal);

  // Unused nonces are pooled, because each is valid once and requests are sent in parallel.
  let nonces: (string | null)[] = [];
  // The public key identifies the account until its URL is known.
  let identity: object = { jwk: publicKeyOf(key) };

  async function fetchNonce(): Promise<string | null> {
    const { headers } = await askAuthority(urls.newNonce, signal, { method: "HEAD" });
    return headers.get("replay-nonce");
  }

  async function send(url: string, payload: object | null, retries = 0): Promise<AuthorityResponse> {
    try {
      const nonce = nonces.pop() ?? (await fetchNonce());
      const body = signRequest(key, { ...identity, nonce, url }, payload);
      const headers = { "content-type": "application/jose+json" };
      return await askAuthority(url, signal, { method: "POST", body, headers });
    } catch (error) {
      const delayMs = retryDelaysMs[retries];
      if (signal.aborted || delayMs === undefined) throw error;

      await setTimeout(delayMs, undefined, { signal });
      return send(url, payload, retries + 1);
    }
  }

  async function post(url: string, payload: object | null, triesLeft = maxNonceTries): Promise<Answer> {
    const { ok, status, text, headers } = await send(url, payload);
    nonces.push(headers.get("replay-nonce"));
    const retryAfterMs = readRetryAfter(headers);
    if (ok) return { location: headers.get("location") ?? "", text, retryAfterMs };

    const fallback = { type: status >= 500 ? "serverInternal" : "malformed", detail: `status ${status}` };
    const refusal = toRefusal(url, readJson(text) ?? fallback, retryAfterMs);
    if (refusal.reason !== "badNonce" || triesLeft === 1) throw refusal;

    // If this nonce has expired, so have the older ones in the pool. Only the newest is kept.
    nonces = nonces.slice(-1);
    return post(url, payload, triesLeft - 1);
  }

  const contact = email === undefined ? {} : { contact: [`mailto:${email}`] };
  const { location: account } = await post(urls.newAccount, { termsOfServiceAgreed: true, ...contact, ...options });
  identity = { kid: account };
  return { urls, account, post: (url, payload) => post(url, payload ?? null) };
}

async function readDirectory({ directory, onlyReturnExisting }: Login, signal: AbortSignal): Promise<Directory> {
  const { body } = await readPublic(directory, signal);
  const urls = Directory.safeParse(body).data;
  if (urls === undefined)
    throw new CertificateRefused(`${directory} is not the directory of an ACME certificate authority.`);

  if (urls.meta?.externalAccountRequired === true && onlyReturnExisting !== true) {
    throw new CertificateRefused(
      `${new URL(directory).host} requires external account binding, which Nonet does not support. ` +
        "Set “directory” under “certificates” to https://acme-v02.api.letsencrypt.org/directory, " +
        "or provide your own certificate as “file”.",
    );
  }
  return urls;
}

/** A certificate authority refused a request, or did not complete an order. */
export class CertificateRefused extends OpsError {
  /** The refused domains; empty when the refusal is not about particular ones. */
  readonly domains: readonly string[];
  /** Delay that the authority asks for before this order is repeated; `null` if it names none. */
  readonly retryAfterMs: number | null;
  /** ACME error type, such as `rateLimited` (RFC 8555, 6.7); empty without one. */
  readonly reason: string;

  constructor(
    message: string,
    domains: readonly string[] = [],
    { retryAfterMs = null, reason = "" }: { readonly retryAfterMs?: number | null; readonly reason?: string } = {},
  ) {
    super({ code: "certificate_refused", message });
    this.domains = domains;
    this.retryAfterMs = retryAfterMs;
    this.reason = reason;
  }
}

/** Converts an ACME problem document (RFC 8555, 6.7) to an error. */
export function toRefusal(url: string, problem: unknown, retryAfterMs: number | null = null): CertificateRefused {
  const { type, detail, subproblems } = Problem.safeParse(problem).data ?? Problem.parse({});
  const domains = subproblems.flatMap(({ identifier }) => identifier?.value ?? []);
  const reason = type.slice(type.lastIndexOf(":") + 1);
  return new CertificateRefused(`${new URL(url).host} says: ${detail}`, domains, { reason, retryAfterMs });
}

/** Handler for `catch` that turns refusals with these reasons into `null`, for requests that are repeated anyway. */
export function ignoreReasons(...reasons: readonly string[]): (error: unknown) => null {
  return (error) => {
    if (error instanceof CertificateRefused && reasons.includes(error.reason)) return null;
    throw error;
  };
}

/** Polls an ACME resource until `toResult` returns something other than `null`. Validation takes some seconds. */
export async function poll<T>(
  session: Session,
  url: string,
  toResult: (text: string) => T | null | Promise<T | null>,
  signal: AbortSignal,
): Promise<T> {
  for (let tries = 0; tries < 30; tries += 1) {
    const answer = await session.post(url).catch(ignoreReasons("serverInternal", "rateLimited"));
    const result = answer === null ? null : await toResult(answer.text);
    if (result !== null) return result;

    const backoffMs = Math.min(100 * 2 ** tries, 5000);
    const delayMs = Math.max(answer?.retryAfterMs ?? 0, backoffMs);
    await setTimeout(Math.min(delayMs, 30_000), undefined, { signal });
  }
  throw new CertificateRefused(`${new URL(url).host} did not complete the order in time.`);
}
