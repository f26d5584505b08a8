import { X509Certificate } from "node:crypto";
import { z } from "zod";
import type { AcmeAnswer, AcmeRequest } from "./front.ts";
import { createAuthorityLimits, type AuthorityLimits } from "./limits.ts";
import { createProblem, refuseByCaa, refuseNames } from "./refusals.ts";

/** What may be changed while an authority runs. */
export interface AuthorityRules {
  /** Domains that it refuses when they are ordered. */
  blocked: readonly string[];
  /** Whether it says which domains it refuses, as Let's Encrypt does. */
  namesDomains: boolean;
  /** Domains with a new CAA record for another authority: they and those below are refused after they were proven. */
  forbidden: readonly string[];
  readonly limits: AuthorityLimits;
  /** Whether it wants all certificates renewed now, as before it revokes them. */
  isRevoking: boolean;
  /** After which it wants to be asked again for an order in process (Boulder, wfe2/wfe.go, orderRetryAfter). */
  pauseSeconds: number;
  /** Whether accounts have to be made elsewhere first. */
  needsOtherAccount: boolean;
  /** Changes the next answer to such a request, or breaks the connection before it (`null`). */
  spoil: { directory?: Spoil; order?: Spoil; finalize?: Spoil; certificate?: Spoil };
}

type Spoil = (answer: AcmeAnswer) => AcmeAnswer | null;

export const usualRules = (): AuthorityRules => ({
  blocked: [],
  namesDomains: true,
  forbidden: [],
  isRevoking: false,
  needsOtherAccount: false,
  pauseSeconds: 3,
  spoil: {},
  limits: { certificates: 50, duplicates: 5, failures: 5 },
});

const Order = z.object({
  status: z.string(),
  expires: z.coerce.date(),
  identifiers: z.array(z.object({ value: z.string() })).transform((all) => all.map(({ value }) => value).toSorted()),
  authorizations: z.array(z.string()),
  finalize: z.string(),
});
const Authorization = z.object({
  status: z.string(),
  identifier: z.object({ value: z.string() }),
  challenges: z.any(),
});

interface KnownOrder extends z.infer<typeof Order> {
  readonly account: string;
  /** Serial number of the certificate that it replaces. */
  readonly replaces: string | undefined;
  /** What its client was told when it was new. */
  readonly answer: AcmeAnswer;
}

interface Issued {
  readonly account: string;
  readonly certificate: X509Certificate;
}

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;
const path = "/renewal-info/";

const readJson = (text: string): unknown => (text.startsWith("{") ? JSON.parse(text) : null);

/** The serial number in the id of a certificate (RFC 9773, 4.1), as Node.js writes it. */
const readSerial = (id: string): string => {
  const hex = Buffer.from(id.split(".")[1] ?? "", "base64url").toString("hex");
  return BigInt(`0x0${hex}`).toString(16).toUpperCase();
};

/** Boulder, core/objects.go, RenewalInfoSimple. */
function findWindow({ validFromDate, validToDate }: X509Certificate) {
  const life = validToDate.getTime() - validFromDate.getTime();
  const ideal = validToDate.getTime() - life / (life < 10 * dayMs ? 2 : 3);
  return { start: ideal - life / 100, end: ideal + life / 100 };
}

/**
 * Has Pebble refuse what Let's Encrypt refuses, by the source of that (letsencrypt/boulder, August 2026). An order counts as pending until its
 * client has seen that it failed. A week is as much shorter as certificates live shorter than 90 days, so that trials can renew theirs.
 */
export function createAuthorityRules(rules: AuthorityRules, lifeMs: number) {
  const limits = createAuthorityLimits(rules.limits, 7 * dayMs * Math.min(lifeMs / (90 * dayMs), 1));
  /** By the address that ends them. */
  const orders = new Map<string, KnownOrder>();
  const certificates = new Map<string, Issued>();
  /** Sets of names that had a certificate. */
  const known = new Set<string>();
  /** Addresses of looks at a domain that failed. */
  const failed = new Set<string>();

  /** Boulder, wfe2/wfe.go, validateReplacementOrder, and sa/saro.go, ReplacementOrderExists. */
  const refuseReplacement = (serial: string, account: string, names: readonly string[]): AcmeAnswer | null => {
    const old = certificates.get(serial);
    if (old === undefined)
      return createProblem(404, "malformed", `no current certificate with serial "${serial}" exists`);
    const isReplaced = [...orders.values()].some(
      (one) => one.replaces === serial && (isOpen(one) || ["processing", "valid"].includes(one.status)),
    );
    if (isReplaced)
      return createProblem(409, "alreadyReplaced", `certificate "${serial}" already has a replacement order`);
    if (old.account !== account)
      return createProblem(403, "unauthorized", `certificate "${serial}" is of another account`);
    const isRelated = names.some((name) => old.certificate.checkHost(name.replace("*", "any")) !== undefined);
    return isRelated ? null : createProblem(400, "malformed", `certificate "${serial}" has none of these names`);
  };

  /** Boulder, wfe2/wfe.go and ra/ra.go, NewOrder. */
  const decideOrder = ({ payload, account }: AcmeRequest, answer: AcmeAnswer): AcmeAnswer => {
    const order = Order.parse(readJson(answer.text));
    const names = order.identifiers;
    const replaces = typeof payload["replaces"] === "string" ? readSerial(payload["replaces"]) : undefined;
    const refusal = replaces === undefined ? null : refuseReplacement(replaces, account, names);
    const old = certificates.get(replaces ?? "");
    const { start, end } = old === undefined ? { start: 0, end: 0 } : findWindow(old.certificate);
    const isExempt = start <= Date.now() && Date.now() < end;
    const decided =
      refusal ??
      (isExempt ? null : limits.refuseOrder(account, names, known.has(names.join()))) ??
      refuseNames(names, rules.blocked);
    if (decided !== null)
      return rules.namesDomains
        ? decided
        : createProblem(decided.status, "rejectedIdentifier", "no certificate for this order");
    const same = [...orders.values()].find(
      (one) => isOpen(one) && one.account === account && one.identifiers.join() === names.join(),
    );
    if (same !== undefined) return same.answer;
    orders.set(order.finalize, { ...order, account, replaces, answer });
    return answer;
  };

  /** Takes note of what a client is told. */
  const follow = ({ url, payload, account }: AcmeRequest, { status, text }: AcmeAnswer): void => {
    if (text.startsWith("-----BEGIN CERTIFICATE")) {
      const certificate = new X509Certificate(text);
      certificates.set(readSerial(`.${Buffer.from(certificate.serialNumber, "hex").toString("base64url")}`), {
        account,
        certificate,
      });
    }
    const body = status < 300 ? readJson(text) : null;
    const order = Order.safeParse(body).data;
    const last = orders.get(order?.finalize ?? "");
    if (order !== undefined && last !== undefined) orders.set(order.finalize, { ...last, status: order.status });
    if (last !== undefined && "csr" in payload) {
      const names = last.identifiers.join();
      limits.countCertificate(last.identifiers, last.replaces !== undefined || known.has(names));
      known.add(names);
    }
    const looked = Authorization.safeParse(body).data;
    if (looked?.status !== "invalid" || failed.has(url.href)) return;
    failed.add(url.href);
    limits.countFailure(account, looked.identifier.value);
    for (const one of orders.values())
      if (one.authorizations.includes(url.href)) orders.set(one.finalize, { ...one, status: "invalid" });
  };

  const tellWindow = (id: string): AcmeAnswer => {
    const found = certificates.get(readSerial(id));
    if (found === undefined) return createProblem(404, "malformed", "Requested certificate was not found");
    // Boulder, core/objects.go, RenewalInfoImmediate.
    const past = { start: Date.now() - hourMs, end: Date.now() - hourMs / 2 };
    const { start, end } = rules.isRevoking ? past : findWindow(found.certificate);
    const suggestedWindow = { start: new Date(start), end: new Date(end) };
    const headers = { "content-type": "application/json", "retry-after": String(6 * 3600) };
    return { status: 200, headers, text: JSON.stringify({ suggestedWindow }) };
  };

  const decide = async (request: AcmeRequest, askPebble: () => Promise<AcmeAnswer>): Promise<AcmeAnswer> => {
    const { url, payload } = request;
    if (url.pathname.startsWith(path)) return tellWindow(url.pathname.slice(path.length));
    const ended = "csr" in payload ? orders.get(url.href) : undefined;
    const refusal = ended?.status === "ready" ? refuseByCaa(ended.identifiers, rules.forbidden) : null;
    const answer = refusal ?? (await askPebble());
    const nonce = answer.headers["replay-nonce"];
    if ("identifiers" in payload && answer.status === 201) {
      const decided = decideOrder(request, answer);
      return { ...decided, headers: { ...decided.headers, ...(nonce !== undefined && { "replay-nonce": nonce }) } };
    }
    if (Order.safeParse(readJson(answer.text)).data?.status === "processing")
      return { ...answer, headers: { ...answer.headers, "retry-after": String(rules.pauseSeconds) } };
    if (url.pathname !== "/dir") return answer;
    const meta = { externalAccountRequired: rules.needsOtherAccount };
    const directory = { ...(readJson(answer.text) as object), renewalInfo: new URL(path.slice(0, -1), url), meta };
    return { ...answer, text: JSON.stringify(directory) };
  };

  return async (request: AcmeRequest, askPebble: () => Promise<AcmeAnswer>): Promise<AcmeAnswer | null> => {
    const answer = await decide(request, askPebble);
    follow(request, answer);
    const kind = findKind(request, answer);
    const spoil = kind === null ? undefined : rules.spoil[kind];
    if (kind === null || spoil === undefined) return answer;
    delete rules.spoil[kind];
    return spoil(answer);
  };
}

/** Whether it still waits for its client. */
const isOpen = ({ status, expires }: KnownOrder): boolean =>
  ["pending", "ready"].includes(status) && expires.getTime() > Date.now();

function findKind({ url, payload }: AcmeRequest, { text }: AcmeAnswer): keyof AuthorityRules["spoil"] | null {
  if (url.pathname === "/dir") return "directory";
  if ("identifiers" in payload) return "order";
  if ("csr" in payload) return "finalize";
  return text.startsWith("-----BEGIN CERTIFICATE") ? "certificate" : null;
}
