import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";

/** A way to a host on this machine that can be cut. */
export interface Cable {
  readonly port: number;
  /** As when the host loses its power: nothing is answered any more, not even a goodbye. */
  cut(): void;
  /** Holds the host's answers back until the returned function is called. */
  hold(): () => void;
  /** Resolves once a client that was cut off has destroyed its socket, and not only said goodbye. */
  readonly destroyed: Promise<void>;
  close(): void;
}

/** Passes everything on until it is cut. */
export async function cableTo(hostPort: number): Promise<Cable> {
  const destroyed = Promise.withResolvers<void>();
  const pairs: (readonly [client: Socket, host: Socket])[] = [];
  let isCut = false;
  const server = createServer({ allowHalfOpen: true }, (client) => {
    if (isCut) return;
    const host = connect({ port: hostPort, host: "127.0.0.1" });
    client.pipe(host, { end: false });
    host.pipe(client, { end: false });
    client.on("error", () => destroyed.resolve());
    pairs.push([client, host]);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const probes: NodeJS.Timeout[] = [];
  return {
    port: (server.address() as AddressInfo).port,
    cut() {
      isCut = true;
      for (const [client, host] of pairs) {
        host.unpipe();
        client.unpipe().resume();
        // What is sent after the other side's goodbye is refused once it has destroyed its socket.
        client.once("end", () => probes.push(setInterval(() => client.write("?"), 100)));
      }
    },
    hold() {
      for (const [client, host] of pairs) host.unpipe(client);
      return () => pairs.forEach(([client, host]) => host.pipe(client, { end: false }));
    },
    destroyed: destroyed.promise,
    close() {
      probes.forEach(clearInterval);
      for (const [client, host] of pairs) [client, host].forEach((socket) => socket.destroy());
      server.close();
    },
  };
}
