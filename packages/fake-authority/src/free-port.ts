import { once } from "node:events";
import { connect, createServer, type AddressInfo } from "node:net";

/**
 * A port of 127.0.0.1 that nobody listens on just now: the wanted one if that is so, else any.
 * A closed connection leaves the port in TIME_WAIT. For a minute the kernel then gives it to no other caller and to no
 * outgoing connection, while a server that names it can listen (with SO_REUSEADDR, which servers set).
 */
export async function freePort(wanted = 0): Promise<number> {
  const server = createServer((connection) => connection.end());
  const isOpen = await new Promise<boolean>((resolve) =>
    server.once("error", () => resolve(false)).listen(wanted, "127.0.0.1", () => resolve(true)),
  );
  if (!isOpen && wanted === 0) throw new Error("this machine has no free port");
  if (!isOpen) return freePort();
  const { port } = server.address() as AddressInfo;
  await once(connect(port, "127.0.0.1").resume(), "close");
  await new Promise((resolve) => server.close(resolve));
  return port;
}
