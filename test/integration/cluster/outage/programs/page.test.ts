// @module-tag ci
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { rmSync, statSync } from "node:fs";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { afterEach, beforeEach, expect, it } from "vitest";
import { killPrograms, startProgram } from "./meter.ts";

let id: string;
let file: string;
const server = createServer({ keepAlive: false });
let heard: RequestListener;
server.on("request", (request, response) => heard(request, response));

beforeEach(async () => {
  id = randomBytes(4).toString("hex");
  file = `/dev/shm/.nonet-meter-${id}`;
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
});

afterEach(async () => {
  killPrograms();
  rmSync(file, { force: true });
  server.closeAllConnections();
  await new Promise((resolve) => server.close(resolve));
});

const page = () => `page=http://127.0.0.1:${(server.address() as AddressInfo).port}/`;

/** Answers by the number of the request; resolves once so many were heard. */
function requests(count: number, answer: (nth: number, ...args: Parameters<RequestListener>) => void): Promise<void> {
  const all = Promise.withResolvers<void>();
  let nth = 0;
  heard = (request, response) => {
    nth += 1;
    answer(nth, request, response);
    if (nth === count) all.resolve();
  };
  return all.promise;
}

it("counts what failed, and how long nothing ended well", async () => {
  const all = requests(60, (nth, _request, response) =>
    response.writeHead(nth > 10 && nth <= 30 ? 503 : 200).end("page"),
  );
  const running = await startProgram(id, [page()]);
  await all;
  const { all: found, of } = await running.end();
  const { asked, failed, longestGapMs, isOpen, whys: reasons, gaps } = of("page");
  expect(failed).toBe(20);
  expect(asked).toBeGreaterThanOrEqual(60);
  // Tries are never closer to each other than 50 ms.
  expect(longestGapMs).toBeGreaterThan(950);
  expect(gaps.every(({ from, to }) => to - from > 99 && from >= of("page").from && to <= found.to)).toBe(true);
  expect(isOpen).toBe(false);
  expect(reasons).toEqual([{ count: 20, why: "status 503" }]);
  expect(found.rows).toBe(null);
});

it("keeps its rhythm while tries wait for an answer, and tells of a gap that is not over", async () => {
  const all = requests(30, (nth, request, response) => {
    // From the eleventh on nobody is answered, and twenty may wait.
    if (nth <= 10) response.end("page");
    else request.socket.resume();
  });
  const running = await startProgram(id, [page()]);
  await all;
  const { of } = await running.end();
  expect(of("page")).toMatchObject({ asked: 30, failed: 20, isOpen: true });
  expect(of("page").longestGapMs).toBeGreaterThan(900);
});

it("says that nobody is there", async () => {
  const gone = page();
  await new Promise((resolve) => server.close(resolve));
  const running = await startProgram(id, [gone, "content=/dev/shm"]);
  while (!(statSync(file, { throwIfNoEntry: false })?.size ?? 0)) await new Promise(setImmediate);
  const { of } = await running.end();
  const { asked, failed, whys: reasons } = of("page");
  expect([asked, reasons]).toEqual([failed, [{ count: failed, why: "Connection refused" }]]);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
});

it("is not held up by a file that hangs, and takes the file away that does not", async () => {
  // Whoever opens it for writing waits for a reader, as on a hard mount without its server.
  execFileSync("mkfifo", [file]);
  const answer = (_nth: number, ...[, response]: Parameters<RequestListener>) => response.end("page");
  const some = requests(20, answer);
  const hung = await startProgram(id, [page(), "content=/dev/shm"]);
  await some;
  const { of } = await hung.end();
  expect(of("file")).toMatchObject({ asked: 1, failed: 1, isOpen: true, gapCount: 1 });
  expect(of("page").asked).toBeGreaterThanOrEqual(20);
  rmSync(file, { force: true });
  const more = requests(20, answer);
  const running = await startProgram(id, [page(), "content=/dev/shm"]);
  await more;
  const well = await running.end();
  expect(well.of("file")).toMatchObject({ failed: 0, isOpen: false });
  expect(statSync(file, { throwIfNoEntry: false })).toBe(undefined);
});

it("takes no folder for the storage where nothing is mounted", async () => {
  const some = requests(20, (_nth, _request, response) => response.end("page"));
  const running = await startProgram(id, [page(), "content=/usr/share"]);
  await some;
  const { of } = await running.end();
  expect(of("file").whys[0]?.why).toBe("nothing is mounted at /usr/share");
});
