import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer, request as ask } from "node:https";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";

/** A request of a client, with what it signed. */
export interface AcmeRequest {
  readonly method: string;
  /** As the client sees it. */
  readonly url: URL;
  /** Address of the account that signed it; empty without any. */
  readonly account: string;
  readonly payload: Readonly<Record<string, unknown>>;
}

export interface AcmeAnswer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly text: string;
}

interface Options {
  /** Where Pebble listens. */
  readonly innerPort: number;
  readonly certificate: string;
  readonly key: string;
  /** Answers, with the help of Pebble; `null` breaks the connection. */
  readonly answer: (request: AcmeRequest, askPebble: () => Promise<AcmeAnswer>) => Promise<AcmeAnswer | null>;
}

/**
 * Stands before Pebble. Clients sign the address that they ask, and Pebble makes its addresses from the header `Host`, so that header is
 * passed on and nothing needs to be rewritten.
 */
export async function openAuthorityFront({ innerPort, certificate, key, answer }: Options) {
  const handle = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { method = "", url = "", headers } = request;
    const body = await text(request);
    const askPebble = async (): Promise<AcmeAnswer> => {
      // `fetch` would send a header `Host` of its own.
      const asked = ask({ host: "localhost", port: innerPort, path: url, method, headers }).end(body);
      const [inner] = (await once(asked, "response")) as [IncomingMessage];
      const { "content-length": _, ...others } = inner.headers as Record<string, string>;
      return { status: inner.statusCode ?? 0, headers: others, text: await text(inner) };
    };
    const asked = { method, url: new URL(url, `https://${headers.host}`), ...readSigned(body) };
    const given = await answer(asked, askPebble).catch(() => null);
    if (given === null) response.destroy();
    else response.writeHead(given.status, given.headers).end(given.text);
  };
  const server = createServer({ cert: certificate, key }, (request, response) => void handle(request, response));
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  return {
    port: (server.address() as AddressInfo).port,
    close: () => {
      server.close();
      server.closeAllConnections();
    },
  };
}

/** Opens a signed request (RFC 7515, 7.2.2). Pebble checks the signature. */
function readSigned(body: string): Pick<AcmeRequest, "account" | "payload"> {
  const read = (text: string) => (text === "" ? {} : JSON.parse(text)) as Readonly<Record<string, string>>;
  const { protected: header = "", payload = "" } = read(body);
  const decode = (part: string) => read(Buffer.from(part, "base64url").toString());
  return { account: decode(header)["kid"] ?? "", payload: decode(payload) };
}
