/** How mail services differ. The README names the sources. */
export interface MailService {
  readonly ports: readonly number[];
  readonly authMethods: readonly ("PLAIN" | "LOGIN")[];
  readonly wrongPasswordReply: string;
  /** Reply to every login, even with the right password. */
  readonly disabledLoginReply?: string;
  /** Reply to the empty sender of a bounce. Without it, that is refused like an unknown domain. */
  readonly emptySenderReply?: string;
}

const microsoft365: MailService = {
  ports: [25, 587],
  authMethods: ["LOGIN"],
  wrongPasswordReply: "535 5.7.139 Authentication unsuccessful, the user credentials were incorrect.",
};

export const mailServices = {
  generic: {
    ports: [25, 465, 587, 2525],
    authMethods: ["PLAIN", "LOGIN"],
    wrongPasswordReply: "535 5.7.8 Authentication credentials invalid",
  },
  ses: {
    ports: [25, 465, 587, 2465, 2587],
    authMethods: ["PLAIN", "LOGIN"],
    wrongPasswordReply: "535 Authentication Credentials Invalid",
    emptySenderReply: "501 Invalid MAIL FROM address provided",
  },
  gmail: {
    ports: [25, 465, 587],
    authMethods: ["LOGIN", "PLAIN"],
    wrongPasswordReply: "535-5.7.8 Username and Password not accepted.\r\n535 5.7.8 BadCredentials - gsmtp",
  },
  nonstandard: {
    ports: [2525],
    authMethods: ["LOGIN"],
    wrongPasswordReply: "554 Invalid login",
  },
  microsoft365,
  microsoft365WithoutPasswords: {
    ...microsoft365,
    disabledLoginReply: "550 5.7.30 Basic authentication is not supported for Client Submission.",
  },
} satisfies Record<string, MailService>;

export type MailServiceName = keyof typeof mailServices;
