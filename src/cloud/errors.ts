import { z } from "zod";
import { interfaceSettingHint } from "#core/cluster/cloud.ts";
import { OpsError } from "#core/util/errors.ts";
import { scrub } from "#core/util/secret.ts";

const reasonList = z.array(z.object({ reason: z.string(), field: z.string().nullish() }));
type Reasons = z.infer<typeof reasonList>;

const failedRequest = z.object({
  isAxiosError: z.literal(true),
  code: z.string().optional(),
  message: z.string(),
  response: z
    .object({ status: z.number(), headers: z.looseObject({}), data: z.unknown() })
    .optional()
    .catch(undefined),
});

/** What is known about a call that failed, whichever of the two shapes of the client package it came in. */
export interface CallFailure {
  /** Null when there was no answer, or when the package refused the request before it was sent. */
  readonly status: number | null;
  /** `ECONNREFUSED`, `ECONNABORTED` ... */
  readonly code: string | null;
  readonly reasons: Reasons;
  readonly html: boolean;
  readonly header: (name: string) => string | null;
  readonly text: string;
}

function headerReader(headers: Record<string, unknown>): CallFailure["header"] {
  const lower = new Map(Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value]));
  return (name) => {
    const value = lower.get(name.toLowerCase());
    return typeof value === "string" || typeof value === "number" ? String(value) : null;
  };
}

/**
 * Understands both error shapes of the package: a bare list of reasons (its own validation; nothing was sent) and an
 * axios error (HTTP). Null for anything else. Nothing of the request, which carries the token, is kept.
 */
export function classifyError(thrown: unknown): CallFailure | null {
  const local = reasonList.safeParse(thrown);
  if (local.success)
    return { status: null, code: null, reasons: local.data, html: false, header: () => null, text: "refused locally" };
  const failed = failedRequest.safeParse(thrown);
  if (!failed.success) return null;
  const { response, code = null, message } = failed.data;
  const header = headerReader({ ...response?.headers });
  const body = z.object({ errors: reasonList }).safeParse(response?.data);
  return {
    status: response?.status ?? null,
    code,
    reasons: body.success ? body.data.errors : [],
    html: (header("content-type") ?? "").includes("text/html"),
    header,
    text: response === undefined ? message : `HTTP ${String(response.status)}`,
  };
}

/** May the call be sent again? `sure`: it was certainly not carried out; `maybe`: unknown. */
export type Retryable = { readonly kind: "sure" | "maybe" | "busy"; readonly waitMs: number | null } | null;

const neverSent = new Set(["ECONNREFUSED", "ENOTFOUND", "EAI_AGAIN", "EHOSTUNREACH", "ENETUNREACH"]);

/** The rules of Linode's own Go client (linodego, `retries.go`). `waitMs` is what `Retry-After` says. */
export function retryable(failure: CallFailure): Retryable {
  const seconds = Number(failure.header("retry-after") ?? Number.NaN);
  const waitMs = Number.isFinite(seconds) ? seconds * 1000 : null;
  const { status } = failure;
  if (status === null) {
    if (failure.code === null) return null;
    return { kind: neverSent.has(failure.code) ? "sure" : "maybe", waitMs };
  }
  if (status === 400 && failure.reasons.some(({ reason }) => reason === "Linode busy."))
    return { kind: "busy", waitMs };
  if (status === 429 || (status === 400 && failure.html)) return { kind: "sure", waitMs };
  if (status === 503 && failure.header("x-maintenance-mode") !== null) return null;
  if (status === 408 || status === 502 || status === 503 || status === 504) return { kind: "maybe", waitMs };
  return null;
}

interface Words {
  readonly code: string;
  readonly why: string;
  readonly hint: string;
}

function unauthorized(failure: CallFailure): Words {
  if (failure.reasons.some(({ reason }) => reason === "Invalid Token"))
    return {
      code: "cloud_unauthorized",
      why: "Linode does not accept the API token",
      hint: "Create a new personal access token in Linode's Cloud Manager and set LINODE_TOKEN to it.",
    };
  const scope = failure.header("x-accepted-oauth-scopes");
  const written = scope?.startsWith("object_storage:") === true ? "Linodes, IPs and Object Storage" : "Linodes and IPs";
  return {
    code: "cloud_scope",
    why: `the API token lacks the scope ${scope ?? "required for this"}`,
    hint: `Create a token with read and write access to ${written}, and read access to Events and Account.`,
  };
}

const inBlueprint = (field: string): string =>
  `Correct the ${field} in the blueprint; Linode's Cloud Manager lists the valid values.`;

/** What a refusal means, by the field that it names. */
const fieldWords: Readonly<Record<string, Omit<Words, "why">>> = {
  region: { code: "cloud_unknown_region", hint: inBlueprint("region") },
  type: { code: "cloud_unknown_type", hint: inBlueprint("type") },
  image: { code: "cloud_unknown_image", hint: "Update Nonet, which chooses the image, then try again." },
  interface_generation: { code: "cloud_interface_setting", hint: interfaceSettingHint },
};

const refusal = (failure: CallFailure): string => {
  const text = failure.reasons.map(({ reason, field }) => (field == null ? reason : `${field}: ${reason}`)).join("; ");
  return `Linode refused it (${text === "" ? failure.text : text})`;
};

/** What Linode has none left of, with status 403, or does not give this account, with 400. */
function outOfStockOrQuota(failure: CallFailure): Words | null {
  const why = refusal(failure);
  if (/out of stock|sold out|not (?:currently )?available in \w+ (?:selected )?region|no capacity/i.test(why))
    return { code: "cloud_out_of_stock", why, hint: "Choose another type or region, or try again later." };
  if (/limit|maximum number|contact support|technical justification/i.test(why))
    return { code: "cloud_quota", why, hint: "Remove what is not needed, or ask Linode's support for a higher limit." };
  return null;
}

function refusedRequest(failure: CallFailure): Words {
  const why = refusal(failure);
  const [words] = failure.reasons.flatMap(({ field }) => fieldWords[field ?? ""] ?? []);
  if (words !== undefined) return { ...words, why };
  return { code: "cloud_refused", why, hint: "Fix the reported problem, then try again." };
}

function explain(failure: CallFailure): Words {
  const { status } = failure;
  if (status === 401) return unauthorized(failure);
  const shortage = status === 400 || status === 403 ? outOfStockOrQuota(failure) : null;
  if (shortage !== null) return shortage;
  if (status === 403)
    return { code: "cloud_forbidden", why: "the token's user lacks permission", hint: "Grant it in Cloud Manager." };
  if (status === 404) return { code: "cloud_not_found", why: "it does not exist", hint: "It may have been deleted." };
  if (status === 429)
    return {
      code: "cloud_limited",
      why: "the Linode API's rate limit was still exceeded after several retries",
      hint: "Wait a few minutes, then run the same command again.",
    };
  if (status === 503 && failure.header("x-maintenance-mode") !== null)
    return { code: "cloud_maintenance", why: "the Linode API is in maintenance", hint: "See status.linode.com." };
  if (status === null ? failure.code !== null : status >= 500 || failure.html)
    return {
      code: "cloud_down",
      why: `the Linode API is not responding (${failure.text})`,
      hint: "See status.linode.com, then run the same command again.",
    };
  return refusedRequest(failure);
}

/** Answers that Nonet has no explanation of its own for, so their errors name the request. */
const unexplained = new Set(["cloud_refused", "cloud_forbidden", "cloud_not_found", "cloud_down"]);

/** The one error of this folder: what failed, why, what to do. Holds neither the token nor the body that was sent. */
export function cloudError(
  what: string,
  request: string | null,
  failure: CallFailure,
  secrets: readonly string[],
): OpsError {
  const { code, why, hint } = explain(failure);
  const isNamed = request !== null && failure.status !== null && unexplained.has(code);
  const asked = isNamed ? ` The request was ${request}.` : "";
  return new OpsError({ code, message: `Could not ${what}: ${scrub(why, secrets)}.${asked}`, hint });
}

const namedFields = 3;

/** @throws OpsError when the answer is not what the API promises. It names request and fields, not values. */
export function parseAnswer<T>(what: string, request: string | null, schema: z.ZodType<T>, answer: unknown): T {
  const parsed = schema.safeParse(answer);
  if (parsed.success) return parsed.data;
  const { issues } = parsed.error;
  const fields = issues.slice(0, namedFields).map(({ path, message }) => {
    const field = path.length === 0 ? "body" : `field ${z.core.toDotPath(path)}`;
    return `${field}: ${message.replace(/^Invalid input: /, "")}`;
  });
  if (issues.length > namedFields) fields.push(`and ${issues.length - namedFields} more`);
  throw new OpsError({
    code: "cloud_unexpected_answer",
    message: `Could not ${what}: the Linode API sent an unexpected response to ${request ?? "a request"} (${fields.join("; ")}).`,
    hint: "The API may have changed. Please report it, with the file that `nonet doctor --report FILE` writes.",
  });
}

/** Was it answered with this status-derived code? */
export function hasCode(thrown: unknown, code: string): boolean {
  return thrown instanceof OpsError && thrown.code === code;
}

/** For `catch`: what does not exist is `null`. */
export function ignoreNotFound(error: unknown): null {
  if (hasCode(error, "cloud_not_found")) return null;
  throw error;
}
