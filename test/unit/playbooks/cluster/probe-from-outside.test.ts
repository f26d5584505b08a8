import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { probeFromOutside } from "#playbooks/steps/inspection/probe-from-outside.ts";
import { createPortScanner } from "#ssh/port-scan.ts";

const { signal } = new AbortController();
const node = { name: "lb1 public", address: "127.0.0.1", open: [], idle: [] };

it.each([
  ["127.0.0.1", true, 0, /^The 1 probes from outside also match\.$/],
  ["127.0.0.1", false, 1, /outside/],
  [null, true, 0, /^The 1 probes from Nonet's own address also match; .* NONET_SCAN_FROM\.$/],
  [null, false, 0, /^Not confirmed from outside, .* Nonet reaches TCP \d+ of lb1 public .* should be closed\.$/],
])("claims what a scan from %s shows of an open port; declared: %s", async (from, isDeclared, faults, claim) => {
  const server = createServer((socket) => socket.destroy()).listen(0, node.address);
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const wanted = [{ ...node, open: isDeclared ? [port] : [] }];
  const { wrong, sentence } = await probeFromOutside(createPortScanner(from), wanted, [port], signal);
  expect(wrong).toHaveLength(faults);
  expect(sentence).toMatch(claim);
});

it("expects SSH to be open to the bot itself", async () => {
  const scanner = {
    scan: async () => null,
    scanAsOperator: async () => ({ [node.address]: { 322: "open" as const } }),
  };
  expect((await probeFromOutside(scanner, [node], [322], signal)).sentence).toMatch(
    /^The 1 probes from Nonet's own address also match;/,
  );
});
