import { Secret as Key, TOTP } from "otpauth";
import { OpsError } from "#core/util/errors.ts";
import type { OpenVault } from "#store/vault.ts";
import type { OneTimeCodes } from "#core/command/command.ts";

/** What a one-time code is worth, before it is used up. */
export type CheckedCode =
  | { readonly kind: "needless" | "wrong" }
  | { readonly kind: "missing"; readonly problem: OpsError }
  /** `step` counts the periods of 30 seconds since 1970; each is accepted once, in rising order. */
  | { readonly kind: "right"; readonly step: number };

/** One-time codes by RFC 6238: six digits, valid for 30 seconds, and for the period before and after. */
export interface CodeChecker extends OneTimeCodes {
  check(actor: string, code: string | undefined): Promise<CheckedCode>;
}

const period = 30;

/** `now` is in milliseconds since 1970. */
export function openOneTimeCodes(vault: OpenVault, now: () => number): CodeChecker {
  const totp = (actor: string, base32: string) =>
    new TOTP({ issuer: "Nonet", label: actor, period, secret: Key.fromBase32(base32) });
  return {
    check: async (actor, code) => {
      const secret = await vault.oneTimeSecret(actor);
      if (secret === undefined) return notEnrolled;
      if (code === undefined) return noCode;
      // Apps show 123 456, and some keyboards type full-width digits.
      const token = code.normalize("NFKC").replaceAll(/[\s\p{Cf}\p{Pd}]/gu, "");
      if (!/^\d{6}$/.test(token)) return notSixDigits;
      const timestamp = now();
      const delta = totp(actor, secret.reveal()).validate({ token, timestamp, window: 1 });
      return delta === null
        ? { kind: "wrong" }
        : { kind: "right", step: Math.floor(timestamp / 1000 / period) + delta };
    },
    enroll: async (actor) => {
      const secret = await vault.newOneTimeSecret(actor, () => new Key({ size: 20 }).base32);
      if (secret === undefined) {
        throw new OpsError({
          code: "enrolled",
          message: "You are already enrolled for one-time codes; their secret is shown only once.",
          hint: "An admin can remove the secret with /totp forget; then enroll again.",
        });
      }
      return totp(actor, secret.reveal()).toString();
    },
    forget: (actor) => vault.forgetOneTimeSecret(actor),
  };
}

const missing = (message: string, hint: string): CheckedCode => ({
  kind: "missing",
  problem: new OpsError({ code: "needs_code", message, hint, fields: [{ name: "code" }] }),
});

const notEnrolled = missing(
  "This approval needs a one-time code, and you are not enrolled.",
  "Type /totp enroll at the console, then answer again with a code.",
);
const notSixDigits = missing(
  "A one-time code has six digits.",
  "Answer again with the code that your authenticator app shows now.",
);
const noCode = missing("This approval needs your one-time code.", "Answer again and add the code at the end.");
