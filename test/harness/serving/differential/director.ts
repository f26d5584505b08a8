import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";

/** What PHP is to send. */
export interface PhpOrder {
  readonly status?: number;
  readonly headers?: readonly string[];
  readonly piece?: string;
}

/** One run of `page.php`. It holds its worker until it is ended, or PHP aborts it. */
export interface PhpRun {
  readonly variables: Readonly<Record<string, string>>;
  readonly ended: Promise<unknown>;
  send(order: PhpOrder): void;
  end(order?: PhpOrder): void;
}

/** The socket at which each run of `page.php` reports and takes its orders. */
export async function openDirector() {
  const folder = mkdtempSync(join(tmpdir(), "director-"));
  const path = join(folder, "socket");
  const scripts = new Map<string, (run: PhpRun) => void>();
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket.on("error", () => socket.destroy()));
    const ended = new Promise((resolve) => {
      socket.once("close", resolve);
    });
    const send = (order: PhpOrder): void => {
      if (socket.writable) socket.write(`${JSON.stringify(order)}\n`);
    };
    const end = (order: PhpOrder = {}): void => {
      send(order);
      socket.end();
    };
    createInterface(socket)
      .on("error", () => socket.destroy())
      .once("line", (line) => {
        const variables = JSON.parse(line) as Record<string, string>;
        const script = scripts.get(variables["HTTP_X_VISIT"] ?? "");
        if (script === undefined) end();
        else script({ variables, ended, send, end });
      });
  });
  await once(server.listen(path), "listening");
  const endRuns = (): void => {
    for (const socket of sockets) socket.destroy();
    sockets.clear();
    scripts.clear();
  };
  return {
    page: readFileSync(join(import.meta.dirname, "page.php"), "utf8").replace("DIRECTOR_SOCKET", path),
    /** What a run does, by its request's header `X-Visit`. */
    scripts,
    endRuns,
    [Symbol.dispose](): void {
      endRuns();
      server.close();
      rmSync(folder, { recursive: true });
    },
  };
}

export type PhpDirector = Awaited<ReturnType<typeof openDirector>>;
