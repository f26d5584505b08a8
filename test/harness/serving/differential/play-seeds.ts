import { delimiter } from "node:path";
import { debian13NginxPath } from "../debian-13-nginx.ts";
import { listDifferingCodes, type ServingDifference } from "./compare.ts";
import { openDirector } from "./director.ts";
import { createDrawer } from "./draw.ts";
import { openPlainServer } from "./plain-server.ts";
import { openRecorder } from "./recorder.ts";
import { listScenes, rushMs, type TrafficScene } from "./scenes.ts";
import type { OpenComparedServer, ServerSetUp } from "./server.ts";

const nginxSetUps: readonly ServerSetUp[] = [12, 13].flatMap((debian) =>
  [false, true].flatMap((repository) =>
    [1, 4].flatMap((processes) => [false, true].map((cache) => ({ cache, processes, repository, debian }))),
  ),
);

const frontController = {
  ".htaccess": "RewriteEngine On\nRewriteCond %{REQUEST_FILENAME} !-f\nRewriteRule ^ index.php [L]\n",
};
const setUpsByServer = {
  nginx: nginxSetUps,
  apache: nginxSetUps.map((setUp) => ({ ...setUp, apache: frontController })),
};

export async function openSide(open: OpenComparedServer, setUp: ServerSetUp, patienceMs: number) {
  await using owner = new AsyncDisposableStack();
  const director = owner.use(await openDirector());
  const path = process.env["PATH"];
  if (setUp.debian === 13) process.env["PATH"] = [debian13NginxPath, path].join(delimiter);
  const server = owner.use(
    await open(setUp, director.page).finally(() => {
      process.env["PATH"] = path;
    }),
  );
  const running = owner.move();
  let known = new Set<string>();
  return {
    async record(name: string, play: TrafficScene) {
      using recorder = openRecorder(server, director, name, patienceMs);
      // A scene may wait for three events in vain before it waits for its answers.
      await recorder.waitFor(play(createDrawer(name), recorder), 3 * patienceMs + rushMs);
      const before = known;
      known = new Set(await server.listTroubles());
      return { records: structuredClone(recorder.records), troubles: [...known].filter((one) => !before.has(one)) };
    },
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  };
}

type ComparedSide = Awaited<ReturnType<typeof openSide>>;

async function* playSeed(
  seed: number,
  setUp: ServerSetUp,
  plain: ComparedSide,
  nonet: ComparedSide,
): AsyncGenerator<ServingDifference> {
  for (const [scene, play] of listScenes(seed)) {
    const name = `${scene}-${seed}`;
    const [expected, actual] = await Promise.all([plain.record(name, play), nonet.record(name, play)]);
    for (const [at, { values, ...visit }] of expected.records.entries()) {
      if (
        values["runs"] !== "1" ||
        !/^(?:complete|left)$/.test(values["end"] ?? "") ||
        Object.values(values).includes("missed")
      )
        throw new Error(
          `The plain server failed in ${name}, so it cannot judge: ${JSON.stringify([visit.request, values])}`,
        );
      const others = actual.records[at]?.values ?? {};
      for (const code of listDifferingCodes(values, others, setUp.apache !== undefined))
        yield { code, seed, scene, plain: values[code], nonet: others[code], input: { ...setUp, ...visit } };
    }
    for (const trouble of actual.troubles)
      yield { code: "trouble", seed, scene, plain: undefined, nonet: trouble, input: setUp };
  }
}

/**
 * Plays seeds on a plain server and on another, and yields what differs. Seeds with the same set-up share their servers.
 * @param patienceMs after which an event counts as missed
 */
export async function* playSeeds(
  seeds: readonly number[],
  open: OpenComparedServer,
  patienceMs = 10_000,
  server: keyof typeof setUpsByServer = "nginx",
): AsyncGenerator<ServingDifference> {
  const setUps = setUpsByServer[server];
  for (const [at, setUp] of setUps.entries()) {
    const own = seeds.filter((seed) => seed % setUps.length === at);
    if (own.length === 0) continue;
    await using plain = await openSide(openPlainServer, setUp, Math.max(patienceMs, 10_000));
    await using nonet = await openSide(open, setUp, patienceMs);
    for (const seed of own) yield* playSeed(seed, setUp, plain, nonet);
  }
}
