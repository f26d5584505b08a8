import { once } from "node:events";
import { createServer } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { freePort } from "../src/free-port.ts";

it("gives no port twice, although nobody listens on it yet", async () => {
  const ports = new Set<number>();
  // Of as many ports that the kernel picks at random, about ten come twice.
  for (let count = 0; count < 300; count++) ports.add(await freePort());
  expect(ports.size).toBe(300);
});

it("gives a port on which a server can listen, and another while it does", async () => {
  const port = await freePort();
  const server = createServer();
  onTestFinished(() => void server.close());
  await once(server.listen(port, "127.0.0.1"), "listening");
  expect(await freePort(port)).not.toBe(port);
});
