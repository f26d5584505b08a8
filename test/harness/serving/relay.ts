import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { freePort } from "../nodes/sshd.ts";

/** Passes on what comes from one socket, and its end, after a delay. */
function forward(from: Socket, to: Socket, delayMs: number): void {
  from.on("data", (chunk) => setTimeout(() => to.write(chunk), delayMs));
  from.on("close", () => setTimeout(() => to.end(), delayMs));
  // `close` follows, and tells the other side.
  from.on("error", () => from.destroy());
}

/**
 * The network between a balancer and a web server on this machine. Its delay widens the moment in which one side has closed a
 * connection, and the other does not know yet.
 */
export async function openRelay(findTarget: () => number | undefined, delayMs: number) {
  const port = await freePort();
  const open = new Set<Socket>();
  const server = createServer({ noDelay: true }, (near) => {
    const target = findTarget();
    if (target === undefined) return void near.destroy();
    const far = connect({ host: "127.0.0.1", port: target, noDelay: true });
    open.add(near.on("close", () => open.delete(near)));
    forward(near, far, delayMs);
    forward(far, near, delayMs);
  });
  const admit = async () => void (await once(server.listen(port, "127.0.0.1"), "listening"));
  await admit();
  return {
    port,
    countConnections: (): number => open.size,
    /** As a balancer's firewall does: new connections are refused, and open ones go on. */
    drain: (): void => void server.close(),
    admit,
    close(): void {
      server.close();
      for (const socket of open) socket.destroy();
    },
  };
}
