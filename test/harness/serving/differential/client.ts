import http from "node:http";
import http2 from "node:http2";
import https from "node:https";
import type { Readable, Writable } from "node:stream";
import { createSecureContext } from "node:tls";
import { constants, createGunzip } from "node:zlib";
import { domain, type ComparedServer } from "./server.ts";

export interface DrawnRequest {
  readonly protocol: "http" | "https" | "h2";
  readonly from: string;
  readonly method: string;
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: { readonly bytes: number; readonly chunked: boolean };
}

interface ResponseStart {
  readonly status: number | undefined;
  readonly headers: http.IncomingHttpHeaders;
  readonly body: Readable;
}

const tls = { rejectUnauthorized: false, servername: domain, secureContext: createSecureContext() };

function writeBody(stream: Writable, { body }: DrawnRequest): void {
  if (body !== undefined) stream.write(Buffer.alloc(body.bytes, "text=ä\r\n\0 0123456789"));
  stream.end();
}

/** The body without its compression, piece by piece. That of a HEAD is empty. */
export const decodeBody = ({ headers, body }: ResponseStart): AsyncIterable<Buffer> =>
  headers["content-encoding"] === "gzip" ? body.compose(createGunzip({ finishFlush: constants.Z_SYNC_FLUSH })) : body;

/** Visitors who keep their connections, as browsers do. */
export function openClient(server: ComparedServer) {
  const agents = { http: new http.Agent({ keepAlive: true }), https: new https.Agent({ keepAlive: true, ...tls }) };
  const sessions = new Map<string, http2.ClientHttp2Session>();
  const connect = (localAddress: string) => {
    const options = { ...tls, localAddress };
    const session =
      sessions.get(localAddress) ??
      http2.connect(`https://127.0.0.1:${server.https}`, options).on("error", () => sessions.delete(localAddress));
    sessions.set(localAddress, session);
    return session;
  };
  return {
    send: (request: DrawnRequest, signal: AbortSignal) =>
      new Promise<ResponseStart>((resolve, reject) => {
        const { from, method, path, body } = request;
        const protocol = request.protocol === "h2" && server.lacksHttp2 === true ? "https" : request.protocol;
        const headers = { ...request.headers };
        if (body?.chunked === false) headers["content-length"] = String(body.bytes);
        if (protocol === "h2") {
          const stream = connect(from).request(
            { ...headers, ":method": method, ":path": path, ":authority": domain },
            { signal, endStream: body === undefined },
          );
          stream.on("error", reject).on("close", () => reject(new Error("closed without an answer")));
          stream.on("response", (given) => resolve({ status: given[":status"], headers: given, body: stream }));
          writeBody(stream, request);
          return;
        }
        if (body?.chunked === true) headers["transfer-encoding"] = "chunked";
        const connection = { host: "127.0.0.1", port: server[protocol], localAddress: from, agent: agents[protocol] };
        const stream = { http, https }[protocol].request(
          { ...connection, method, path, signal, headers: { ...headers, host: domain } },
          (answer) => resolve({ status: answer.statusCode, headers: answer.headers, body: answer }),
        );
        writeBody(stream.on("error", reject), request);
      }),
    [Symbol.dispose](): void {
      for (const one of [agents.http, agents.https, ...sessions.values()]) one.destroy();
    },
  };
}
