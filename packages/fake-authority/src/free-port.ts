import { createServer, type AddressInfo } from "node:net";

/** A port of 127.0.0.1 that nobody listens on just now: the wanted one if that is so, else any. */
export async function freePort(wanted = 0): Promise<number> {
  const server = createServer();
  const isOpen = await new Promise<boolean>((resolve) =>
    server.once("error", () => resolve(false)).listen(wanted, "127.0.0.1", () => resolve(true)),
  );
  if (!isOpen && wanted === 0) throw new Error("this machine has no free port");
  if (!isOpen) return freePort();
  const { port } = server.address() as AddressInfo;
  await new Promise((resolve) => server.close(resolve));
  return port;
}
