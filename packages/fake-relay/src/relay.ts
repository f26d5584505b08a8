import { once } from "node:events";
import { createServer, type Server, type Socket } from "node:net";
import { createSecureContext, type SecureContext, TLSSocket } from "node:tls";
import { selfSigned } from "./certificate.ts";
import { type Account, Dialogue, GOODBYE, type Mail, type Mode, MOST_BYTES, READY_FOR_TLS } from "./dialogue.ts";
import { type MailServiceName, mailServices } from "./services.ts";

export interface RelayOptions {
  readonly host: string;
  /** 0 takes any free port. */
  readonly port: number;
  readonly user: string;
  readonly password: string;
  /** The domains that the account may send from. */
  readonly domains: readonly string[];
}

export interface Relay {
  readonly port: number;
  /** The PEM that a client has to trust. */
  readonly certificate: string;
  readonly mails: Mail[];
  /** Each password that was tried. */
  readonly logins: string[];
  /** Each answer from 400 up. */
  readonly refusals: string[];
  /** Replies to `RCPT` for addresses that it is not to accept. */
  readonly recipientReplies: Map<string, string>;
  /** Answers as that mail service from now on, on the same port. */
  setService(name: MailServiceName): void;
  /** `off` ends all connections, and so does the end of `hang`. */
  setMode(mode: Mode): Promise<void>;
  setPassword(password: string): void;
  close(): Promise<void>;
}

interface Shared {
  readonly account: Account;
  readonly secureContext: SecureContext;
  readonly refusals: string[];
}

function converse(socket: Socket, shared: Shared): void {
  const dialogue = new Dialogue(shared.account, socket instanceof TLSSocket);
  let rest = "";
  const read = (chunk: Buffer): void => {
    const lines = (rest + chunk.toString("latin1")).split("\r\n");
    rest = lines.pop() ?? "";
    if (rest.length > MOST_BYTES) socket.destroy();
    for (const line of lines) {
      const answer = dialogue.answer(line);
      if (answer === undefined) continue;
      if (/^[45]/.test(answer)) shared.refusals.push(answer);
      socket.write(`${answer}\r\n`);
      if (answer !== GOODBYE && answer !== READY_FOR_TLS) continue;
      // What came after STARTTLS in the clear is dropped.
      socket.off("data", read);
      if (answer === GOODBYE) socket.end();
      else {
        const secure = new TLSSocket(socket, { isServer: true, secureContext: shared.secureContext });
        converse(
          secure.on("error", () => socket.destroy()),
          shared,
        );
      }
      return;
    }
  };
  socket.on("data", read);
}

async function listen(server: Server, host: string, port: number): Promise<number> {
  await once(server.listen(port, host), "listening");
  const address = server.address();
  return typeof address === "object" && address !== null ? address.port : port;
}

export async function startRelay({ host, port: wanted, user, password, domains }: RelayOptions): Promise<Relay> {
  const pair = await selfSigned(host);
  const account: Account = {
    user,
    password,
    domains,
    mails: [],
    logins: [],
    recipientReplies: new Map(),
    service: mailServices.generic,
    mode: "up",
  };
  const shared: Shared = { account, secureContext: createSecureContext(pair), refusals: [] };
  const sockets = new Set<Socket>();
  const server = createServer({ noDelay: true }, (socket) => {
    sockets.add(socket);
    socket.on("close", () => sockets.delete(socket)).on("error", () => socket.destroy());
    if (account.mode === "hang") return void socket.resume();
    socket.write("220 fake-relay ESMTP\r\n");
    converse(socket, shared);
  });
  const port = await listen(server, host, wanted);
  const setMode = async (mode: Mode): Promise<void> => {
    const before = account.mode;
    if (mode === before) return;
    account.mode = mode;
    if (mode === "off") server.close();
    if (mode === "off" || before === "hang") for (const socket of sockets) socket.destroy();
    if (before === "off") await listen(server, host, port);
  };
  return {
    port,
    certificate: pair.cert,
    mails: account.mails,
    logins: account.logins,
    refusals: shared.refusals,
    recipientReplies: account.recipientReplies,
    setService: (name) => {
      account.service = mailServices[name];
    },
    setMode,
    setPassword: (changed) => {
      account.password = changed;
    },
    close: () => setMode("off"),
  };
}
