import { OpsError } from "#core/util/errors.ts";

/** An answer with all of its text, or the reason why there was none. */
export type StorageAnswer =
  | { readonly status: number; readonly date: string | undefined; readonly body: string }
  | { readonly status: null; readonly reason: string };

/** What S3 calls the error. */
const readErrorCode = (body: string): string => /<Code>([^<]*)<\/Code>/.exec(body)?.[1] ?? "";
const readMessage = (body: string): string => /<Message>([^<]+)<\/Message>/.exec(body)?.[1] ?? "";

/** Whether the same request may succeed in a moment. All of them can be repeated without harm. */
export const isPassing = ({ status }: StorageAnswer): boolean => status === null || status === 429 || status >= 500;

interface Words {
  readonly code: string;
  readonly why: string;
  readonly hint: string;
}

const newKey = "Create a new key in Linode's Cloud Manager, under Object Storage, and give it to Nonet.";

const noObject: Words = {
  code: "storage_no_object",
  why: "the object or this version of it does not exist",
  hint: "It may have been deleted; list the bucket again.",
};

/** Refusals that have a cause of their own, by the code that S3 gives them. */
const refusals: Readonly<Record<string, Words>> = {
  InvalidAccessKeyId: {
    code: "storage_key_unknown",
    why: "its access key does not exist, or was revoked",
    hint: newKey,
  },
  SignatureDoesNotMatch: {
    code: "storage_key_unknown",
    why: "the secret key does not belong to the access key",
    hint: newKey,
  },
  NoSuchBucket: {
    code: "storage_no_bucket",
    why: "the bucket does not exist",
    hint: "Check its name and region in Linode's Cloud Manager.",
  },
  NoSuchKey: noObject,
  NoSuchVersion: noObject,
  BucketAlreadyExists: {
    code: "storage_name_taken",
    why: "another customer has a bucket of that name in the region",
    hint: "Choose another name.",
  },
  TooManyBuckets: {
    code: "storage_quota",
    why: "the account has reached its bucket limit",
    hint: "Delete one that is not needed, or ask Linode's support for a higher limit.",
  },
  InvalidBucketState: {
    code: "storage_no_lock",
    why: "the bucket was created without Object Lock, which cannot be added later",
    hint: "Use a new bucket.",
  },
};

function describeClock(date: string | undefined, now: number): Words {
  const minutes = Math.round((now - Date.parse(date ?? "")) / 60_000);
  const gap = `${String(Math.abs(minutes))} minutes ${minutes > 0 ? "ahead" : "behind"}`;
  return {
    code: "storage_clock",
    why: `this machine's clock is ${Number.isNaN(minutes) ? "off by more than 15 minutes" : gap}`,
    hint: "Set the clock, and check time synchronisation with “timedatectl”.",
  };
}

function explain(answer: StorageAnswer, now: number): Words {
  if (answer.status === null || isPassing(answer)) {
    const reason = answer.status === null ? answer.reason : `HTTP ${String(answer.status)}`;
    const why = `it is not responding (${reason})`;
    return { code: "storage_down", why, hint: "See status.linode.com, then try again." };
  }
  const { status, body, date } = answer;
  const code = readErrorCode(body);
  if (code === "RequestTimeTooSkewed") return describeClock(date, now);
  const message = readMessage(body);
  const said = [code === "" ? `HTTP ${String(status)}` : code, ...(message === "" ? [] : [message])].join(": ");
  if (code === "AccessDenied") {
    // Only refused locks come with a message.
    const hint =
      message === ""
        ? "Use an access key that is not limited to specific buckets."
        : "A lock can only be extended, and only in the same mode.";
    return { code: "storage_forbidden", why: `it is forbidden (${said})`, hint };
  }
  return (
    refusals[code] ?? { code: "storage_refused", why: `it was refused (${said})`, hint: "Fix the reported problem." }
  );
}

/** The one error of object storage: what failed, where, why, what was changed, and what to do. */
export function storageError(what: string, host: string, answer: StorageAnswer, now: number): OpsError {
  const { code, why, hint } = explain(answer, now);
  const state = isPassing(answer)
    ? "It is unknown whether the request was carried out; it is safe to retry."
    : "This request changed nothing.";
  return new OpsError({ code, message: `Could not ${what} at ${host}: ${why}.`, state, hint });
}

/** Errors of a disk, which no connection has. */
const diskCodes = ["ENOSPC", "EDQUOT", "EFBIG", "EROFS", "EIO"];

/** Whether a transfer has failed at its file on this machine. Repeating it would not help. */
export const isOfFile = (error: unknown): error is Error =>
  error instanceof Error && ("path" in error || ("code" in error && diskCodes.includes(String(error.code))));

export function fileError(what: string, cause: Error): OpsError {
  return new OpsError({
    code: "file_unusable",
    message: `Could not ${what}: the disk of this machine failed (${cause.message}).`,
    hint: "Free some disk space, or fix the reported problem. Then try again.",
    cause,
  });
}

/** The answer was not what S3 promises. */
export function unexpectedAnswer(what: string, host: string, cause: unknown): OpsError {
  return new OpsError({
    code: "storage_unexpected_answer",
    message: `Could not ${what}: ${host} did not return a valid listing.`,
    state: "Nothing was changed.",
    hint: "Check that this is the address of an object storage; if it is, please report this.",
    cause,
  });
}
