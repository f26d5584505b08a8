import { setTimeout } from "node:timers/promises";
import type { PhpRun } from "./director.ts";
import { writingMethods, type RequestDrawer } from "./draw.ts";
import type { VisitRecorder } from "./recorder.ts";
import { allWorkers, downloads, workersPerWebServer } from "./server.ts";

/** It is played once for each server, so what it draws must not depend on the answers. */
export type TrafficScene = (drawer: RequestDrawer, recorder: VisitRecorder) => Promise<unknown>;

const piece = "page ".repeat(300);
const privatePage = { headers: ["Cache-Control: private"], piece };

/** Long enough to look like an overload, and far below the deadline of the queue. */
export const rushMs = 3500;

/** Keeps runs in their workers until they are released. `full` resolves when there are that many. */
function holdRuns(count: number) {
  const runs: PhpRun[] = [];
  const { promise: full, resolve } = Promise.withResolvers<undefined>();
  let isReleased = false;
  return {
    runs,
    full,
    onRun(this: void, run: PhpRun): void {
      if (isReleased) run.end();
      else if (runs.push(run) === count) resolve(undefined);
    },
    release(): void {
      isReleased = true;
      for (const run of runs) run.end();
    },
  };
}

const playSingles: TrafficScene = async ({ drawRequest, drawOrder }, { visit }) => {
  for (let count = 0; count < 8; count++) await visit(drawRequest(), drawOrder());
};

/** PHP may send a piece only when the visitor has the one before. */
const playStream: TrafficScene = async ({ pick, drawGet }, recorder) => {
  const event = `data: ${"a".repeat(pick([1, 900, 20_000]))}\n\n`;
  const headers = [
    "X-Accel-Buffering: no",
    `Content-Type: ${pick(["text/event-stream", "text/html", "application/x-ndjson"])}`,
    ...pick([[], ["Cache-Control: no-cache"]]),
  ];
  const held = holdRuns(1);
  const arrived = Promise.withResolvers<undefined>();
  const onBytes = (bytes: number): void => {
    if (bytes === 3 * event.length) arrived.resolve(undefined);
    else if (bytes % event.length === 0) held.runs[0]?.send({ piece: event });
  };
  const answer = recorder.visit(
    { ...drawGet(), method: pick(["GET", "GET", "POST"]) },
    { headers, piece: event },
    { onRun: held.onRun, onBytes },
  );
  await recorder.noteEvent("pieces-arrive", arrived.promise);
  held.release();
  await answer;
};

const playHandOver: TrafficScene = ({ pick, drawRequest }, { visit }) =>
  visit(drawRequest(), {
    headers: [
      `X-Accel-Redirect: ${pick(downloads)}`,
      pick([
        'Content-Disposition: attachment; filename="a b"',
        "Content-Type: application/zip",
        "Set-Cookie: a=1",
        "Cache-Control: private",
      ]),
    ],
  });

/** A customer gets a page or a file that is not for others, and then a stranger asks for it. */
const playStranger: TrafficScene = async ({ pick, drawGet }, { visit }) => {
  const request = drawGet();
  const restriction = pick([
    ["Vary: X-Licence"],
    ["Vary: *"],
    ["X-Accel-Expires: 0"],
    ["Pragma: no-cache"],
    ["Cache-Control: no-store"],
    ["Set-Cookie: a=1"],
    ["Expires: 0"],
    ["CDN-Cache-Control: private", "Cache-Control: max-age=3600"],
  ]);
  const order = pick([
    { headers: restriction, piece },
    { headers: [...restriction, `X-Accel-Redirect: ${pick(downloads)}`] },
  ]);
  await visit({ ...request, headers: { ...request.headers, "x-licence": "paid" } }, order);
  await visit({ ...request, from: "127.0.9.9" }, { status: 403, headers: restriction, piece: "No licence." });
};

/** A guest reads a page, changes it, and reads it again (RFC 9111, 4.4). */
const playEdit: TrafficScene = async ({ pick, drawGet, drawPath }, { visit }) => {
  const request = drawGet();
  const path = pick([request.path, drawPath()]);
  await visit(request, { piece });
  await visit(
    { ...request, path, method: pick(writingMethods), body: { bytes: 30, chunked: false } },
    path === request.path
      ? { piece }
      : { status: pick([302, 303]), headers: [`Location: ${request.path}${pick(["", "#comment-1"])}`] },
  );
  await visit(request, { piece: `${piece} and a comment` });
};

/** Visitors leave long polls. PHP notices that when it sends a heartbeat. */
const playLeaving: TrafficScene = async ({ pick, drawGet }, recorder) => {
  const length = pick([1, 3, workersPerWebServer]);
  const held = holdRuns(length);
  const leaving = new AbortController();
  const order = {
    headers: pick([[], ["Cache-Control: no-cache"], ["X-Accel-Buffering: no", "Content-Type: text/event-stream"]]),
    ...pick([{}, { piece: "\n" }]),
  };
  const request = { ...drawGet(), method: pick(["GET", "GET", "POST"]) };
  const visits = Array.from({ length }, () =>
    recorder.visit({ ...request, path: drawGet().path }, order, { onRun: held.onRun, leaving: leaving.signal }),
  );
  await recorder.noteEvent("scripts-begin", held.full);
  leaving.abort();
  const heartbeat = setInterval(() => {
    for (const run of held.runs) run.send({ piece: "\n" });
  }, 10);
  await recorder.noteEvent("scripts-end", Promise.all(held.runs.map(({ ended }) => ended)));
  clearInterval(heartbeat);
  await Promise.all(visits);
};

/** More requests than workers. Then the workers of one web server stay busy, and the other's must serve the rest. */
const playBurst: TrafficScene = async ({ pick, drawGet }, recorder) => {
  const held = holdRuns(allWorkers);
  const browser = pick([{}, { protocol: "h2", from: "127.0.9.1" } as const]);
  const visits = Array.from({ length: pick([allWorkers, 12, 30]) }, () =>
    recorder.visit({ ...drawGet(), ...browser }, privatePage, held),
  );
  await recorder.noteEvent("all-workers-run", held.full);
  const web = held.runs[0]?.variables["WEB_SERVER"];
  const slow = held.runs.filter(({ variables }) => variables["WEB_SERVER"] === web).slice(0, workersPerWebServer);
  for (const run of slow) held.runs.splice(held.runs.indexOf(run), 1);
  held.release();
  let open = visits.length;
  const served = Promise.withResolvers<undefined>();
  const counted = visits.map(async (visit) => {
    await visit;
    if (--open === slow.length) served.resolve(undefined);
  });
  await recorder.noteEvent("free-workers-serve-waiting", served.promise);
  const later = Promise.all([1, 2, 3].map(() => recorder.visit(drawGet(), privatePage)));
  await recorder.noteEvent("free-workers-serve-new", later);
  for (const run of slow) run.end();
  await Promise.all([...counted, later]);
};

/** One browser asks for many slow previews, while other visitors keep coming. */
const playRush: TrafficScene = async ({ drawGet }, { visit }) => {
  const held = holdRuns(allWorkers);
  const visits = Array.from({ length: 60 }, () =>
    visit({ ...drawGet(), protocol: "h2", from: "127.0.9.9" }, privatePage, held),
  );
  for (let ms = 0; ms < rushMs; ms += 100) {
    visits.push(visit(drawGet(), privatePage));
    await setTimeout(100);
  }
  held.release();
  await Promise.all(visits);
};

/** The scenes of a seed. A rush takes seconds, so few seeds have one. */
export const listScenes = (seed: number): [string, TrafficScene][] =>
  Object.entries({
    singles: playSingles,
    stream: playStream,
    "hand-over": playHandOver,
    stranger: playStranger,
    edit: playEdit,
    leaving: playLeaving,
    burst: playBurst,
    ...(seed % 51 === 0 && { rush: playRush }),
  });
