import { createHash } from "node:crypto";
import { decodeBody, openClient, type DrawnRequest } from "./client.ts";
import type { PhpDirector, PhpOrder, PhpRun } from "./director.ts";
import type { ComparedServer } from "./server.ts";

/** What became of a request. The names of the values are the codes of differences. */
export interface VisitRecord {
  readonly request: DrawnRequest;
  readonly order: PhpOrder;
  readonly values: Record<string, string>;
}

interface VisitOptions {
  /** Goes on after PHP has got its order. By default, the run ends. */
  readonly onRun?: (run: PhpRun) => void;
  readonly onBytes?: (received: number) => void;
  readonly leaving?: AbortSignal;
}

/** The others name the machine, its folders, its ports or the time. */
const comparedVariables =
  /^(?:HTTP|CONTENT_|PHP_|REQUEST_(?!TIME)|QUERY_STRING|SCRIPT_NAME|DOCUMENT_URI|PATH_INFO|REMOTE_(?:ADDR|USER)|SERVER_(?:NAME|PROTOCOL)|BODY|FORM)/;

/** Sends the requests of one scene to one server, and records both ends of each. */
export function openRecorder(server: ComparedServer, director: PhpDirector, scene: string, patienceMs: number) {
  const client = openClient(server);
  const records: VisitRecord[] = [];
  /** Whether something happens before the patience ends. */
  const waitFor = (event: Promise<unknown>, furtherMs = 0): Promise<boolean> => {
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const timer = setTimeout(resolve, patienceMs + furtherMs, false);
    return Promise.race([event.then(() => true), promise]).finally(() => clearTimeout(timer));
  };
  async function visit(request: DrawnRequest, order: PhpOrder, options: VisitOptions = {}): Promise<void> {
    const { onRun = (run) => run.end(), onBytes, leaving = new AbortController().signal } = options;
    const values: Record<string, string> = { runs: "0", end: "none" };
    const id = `${scene}-${records.push({ request, order, values })}`;
    director.scripts.set(id, (run) => {
      values["runs"] = String(Number(values["runs"]) + 1);
      for (const [name, value] of Object.entries(run.variables))
        if (comparedVariables.test(name)) values[`php:${name}`] = value;
      run.send(order);
      onRun(run);
    });
    try {
      const answer = await client.send({ ...request, headers: { ...request.headers, "x-visit": id } }, leaving);
      const hash = createHash("md5");
      let bytes = 0;
      for await (const piece of decodeBody(answer)) {
        hash.update(piece);
        bytes += piece.length;
        onBytes?.(bytes);
      }
      leaving.throwIfAborted();
      Object.assign(values, {
        end: "complete",
        status: String(answer.status),
        body: `${bytes} bytes, ${hash.digest("hex")}`,
      });
      for (const [name, value] of Object.entries(answer.headers))
        if (name !== ":status") values[`header:${name}`] = String(value);
    } catch (error) {
      values["end"] = leaving.aborted ? "left" : String(error);
    }
  }
  return {
    records,
    visit,
    waitFor,
    /** Records with the scene's first request whether something happens. */
    async noteEvent(code: string, event: Promise<unknown>): Promise<void> {
      const happened = await waitFor(event);
      Object.assign(records[0]?.values ?? {}, { [`event:${code}`]: happened ? "happened" : "missed" });
    },
    [Symbol.dispose](): void {
      client[Symbol.dispose]();
      director.endRuns();
    },
  };
}

export type VisitRecorder = ReturnType<typeof openRecorder>;
