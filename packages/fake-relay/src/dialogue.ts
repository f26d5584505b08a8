import type { MailService } from "./services.ts";

export type Mode = "up" | "off" | "later" | "hang";

export interface Mail {
  readonly from: string;
  readonly to: string[];
  /** Headers and body, with CRLF, read as UTF-8. */
  readonly text: string;
  readonly at: number;
}

/** What all connections share. */
export interface Account {
  readonly user: string;
  readonly domains: readonly string[];
  readonly mails: Mail[];
  readonly logins: string[];
  /** Replies to `RCPT` for addresses that are not accepted. */
  readonly recipientReplies: Map<string, string>;
  service: MailService;
  password: string;
  mode: Mode;
}

export const READY_FOR_TLS = "220 2.0.0 Ready to start TLS";
export const GOODBYE = "221 2.0.0 Bye";
export const MOST_BYTES = 10_000_000;
const LONGEST_LINE = 998;
const OK = "250 2.0.0 OK";
const OUT_OF_ORDER = "503 5.5.1 Bad sequence of commands";
const ADDRESS = /^(?:[\w.!#$%&'*+/=?^`{|}~-]+|"[ !#-~]*")@[a-z\d-]+(?:\.[a-z\d-]+)+$/i;

const decoded = (base64: string): string => Buffer.from(base64, "base64").toString();

/** One SMTP conversation: lines in (one character for each byte), answers out. STARTTLS begins a new one. */
export class Dialogue {
  readonly #account: Account;
  readonly #encrypted: boolean;
  #greeted = false;
  #known = false;
  #from: string | undefined;
  #to: string[] = [];
  /** Takes the next line where that is no command. */
  #next: ((line: string) => string | undefined) | undefined;

  constructor(account: Account, encrypted: boolean) {
    this.#account = account;
    this.#encrypted = encrypted;
  }

  answer(line: string): string | undefined {
    const next = this.#next;
    this.#next = undefined;
    if (next !== undefined) return next(line);
    if (line.length > LONGEST_LINE) return "500 5.5.2 Line too long";
    const [verb = "", ...words] = line.split(" ");
    switch (verb.toUpperCase()) {
      case "EHLO":
        return this.#hello(words[0]);
      case "HELO":
        return this.#hello(words[0]).startsWith("250") ? "250 fake-relay" : "501 5.5.4 A name is needed";
      case "STARTTLS":
        return this.#encrypted ? OUT_OF_ORDER : READY_FOR_TLS;
      case "AUTH":
        return this.#auth(words[0] ?? "", words[1]);
      case "MAIL":
        return this.#mail(line);
      case "RCPT":
        return this.#recipient(line);
      case "DATA":
        return this.#data();
      case "RSET":
        this.#reset();
        return OK;
      case "NOOP":
        return OK;
      case "QUIT":
        return GOODBYE;
      default:
        return "500 5.5.2 Command not recognized";
    }
  }

  #reset(): void {
    this.#from = undefined;
    this.#to = [];
  }

  #hello(name: string | undefined): string {
    if (!name) return "501 5.5.4 A name is needed";
    this.#greeted = true;
    this.#reset();
    const next = this.#encrypted ? `AUTH ${this.#account.service.authMethods.join(" ")}` : "STARTTLS";
    return `250-fake-relay\r\n250-SIZE ${MOST_BYTES}\r\n250-8BITMIME\r\n250 ${next}`;
  }

  #ask(question: string, given: string | undefined, take: (answer: string) => string): string {
    if (given !== undefined) return take(decoded(given));
    this.#next = (line) => take(decoded(line));
    return `334 ${btoa(question)}`;
  }

  #auth(method: string, given: string | undefined): string {
    if (!this.#encrypted) return "530 5.7.0 Must issue a STARTTLS command first";
    if (!this.#greeted || this.#known) return OUT_OF_ORDER;
    const isOffered = this.#account.service.authMethods.some((offered) => offered === method.toUpperCase());
    if (!isOffered) return "504 5.5.4 Unrecognized authentication type";
    if (/^plain$/i.test(method))
      return this.#ask("", given, (all) => this.#login(all.split("\0")[1], all.split("\0")[2]));
    return this.#ask("Username:", given, (user) =>
      this.#ask("Password:", undefined, (password) => this.#login(user, password)),
    );
  }

  #login(user = "", password = ""): string {
    this.#account.logins.push(password);
    const { disabledLoginReply, wrongPasswordReply } = this.#account.service;
    if (disabledLoginReply !== undefined) return disabledLoginReply;
    this.#known = user === this.#account.user && password === this.#account.password;
    return this.#known ? "235 2.7.0 Authentication successful" : wrongPasswordReply;
  }

  #maySendAs(address: string): boolean {
    return this.#account.domains.includes(address.slice(address.lastIndexOf("@") + 1).toLowerCase());
  }

  #mail(line: string): string {
    if (!this.#known) return "530 5.7.0 Authentication required";
    if (this.#from !== undefined) return OUT_OF_ORDER;
    const from = /^MAIL FROM:<(.*)>(?: [^>]*)?$/i.exec(line)?.[1];
    if (from === undefined || (from !== "" && !ADDRESS.test(from))) return "501 5.1.7 Bad sender address syntax";
    if (this.#account.mode === "later") return "451 4.3.0 Try again later";
    const { emptySenderReply } = this.#account.service;
    if (from === "" && emptySenderReply !== undefined) return emptySenderReply;
    if (!this.#maySendAs(from)) return "550 5.7.1 The sender's domain is not verified for this account";
    this.#from = from;
    return OK;
  }

  #recipient(line: string): string {
    if (this.#from === undefined) return OUT_OF_ORDER;
    const to = /^RCPT TO:<(.*)>$/i.exec(line)?.[1] ?? "";
    if (!ADDRESS.test(to)) return "501 5.1.3 Bad recipient address syntax";
    const reply = this.#account.recipientReplies.get(to);
    if (reply !== undefined) return reply;
    this.#to.push(to);
    return OK;
  }

  #data(): string {
    if (this.#to.length === 0) return OUT_OF_ORDER;
    const lines: string[] = [];
    let bytes = 0;
    const take = (line: string): string | undefined => {
      if (line === ".") return this.#finish(lines, bytes);
      bytes += line.length + 2;
      if (bytes <= MOST_BYTES) lines.push(line.replace(/^\./, ""));
      this.#next = take;
      return undefined;
    };
    this.#next = take;
    return "354 End data with <CR><LF>.<CR><LF>";
  }

  #finish(lines: string[], bytes: number): string {
    const envelope = { from: this.#from ?? "", to: this.#to };
    this.#reset();
    if (bytes > MOST_BYTES) return "552 5.3.4 Message too big";
    if (lines.some((line) => line.length > LONGEST_LINE)) return "500 5.5.2 Line too long";
    if (lines.some((line) => /[\r\n]/.test(line))) return "500 5.5.2 Bare CR or LF";
    const text = Buffer.from(`${lines.join("\r\n")}\r\n`, "latin1").toString();
    const head = (text.split("\r\n\r\n", 1)[0] ?? "").replaceAll(/\r\n[ \t]/g, " ");
    const authors = [...head.matchAll(/^From:(.*)$/gim)].map(
      ([, value = ""]) => /<([^<>]*)>\s*$/.exec(value)?.[1] ?? value.trim(),
    );
    if (authors.length !== 1 || !this.#maySendAs(authors[0] ?? ""))
      return "550 5.7.1 The From header is not a verified sender";
    this.#account.mails.push({ ...envelope, text, at: Date.now() });
    return `250 2.0.0 OK: queued as ${this.#account.mails.length}`;
  }
}
