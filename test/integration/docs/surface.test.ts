// @module-tag ci
import { glob, readFile } from "node:fs/promises";
import { join } from "node:path";
import { beforeAll, expect, test, vi } from "vitest";
import { repository } from "#scripts/docs/page-files.ts";
import { resultCard } from "#app/results.ts";
import type { Result } from "#core/run/playbook.ts";
import { commands } from "#config/registry/registry.ts";
import { toJson } from "#render/json/result.ts";
import { listDeclared } from "./surface/declared.ts";
import { listExports } from "./surface/exports.ts";
import { updateSurface } from "./surface/file.ts";
import { createIsShown, isUserPage } from "./surface/manual.ts";
import { watchServed } from "./surface/served.ts";
import { openSession, type Session } from "#test/harness/tour/session.ts";
import { listErrorShape, listShape } from "./surface/shapes.ts";
import { useAllCommands, watchOneRound } from "#test/harness/tour/tour.ts";

let answers: Session["answers"];
let served: readonly string[];

beforeAll(async () => {
  const listServed = watchServed();
  const session = await openSession();
  try {
    await useAllCommands(session);
    await watchOneRound(session);
    answers = session.answers;
    served = await listServed(session.getBot());
  } finally {
    await session.close();
    vi.restoreAllMocks();
  }
});

test("nothing that the manual shows is lost unannounced, and `npm run docs` has added what is new", async () => {
  const path = join(repository, "docs/public-surface.txt");
  const shapes = [...answers].flatMap(([name, results]) => results.flatMap((result) => listShape(name, result)));
  const recorded = await readFile(path, "utf8");
  const entries = [...listDeclared(), ...listExports(repository), ...served, ...shapes, ...listErrorShape()];
  const read = (file: string) => readFile(join(repository, file), "utf8");
  const files = (await Array.fromAsync(glob(["*.md", "docs/**/*.md"], { cwd: repository }))).filter(isUserPage);
  const isShown = createIsShown(
    new Map(await Promise.all(files.map(async (file) => [file, await read(file)] as const))),
  );
  const changelog = await read("CHANGELOG.md");
  await expect(updateSurface({ recorded, entries, isShown, changelog })).toMatchFileSnapshot(path);
});

test("harness/tour/tour.ts uses every command", () => {
  expect(commands.map(({ name }) => name).filter((name) => !answers.has(name))).toEqual([]);
});

test("the shapes are those of commands that succeed", () => {
  const failed = [...answers.values()].flat().filter(({ ok }) => !ok);
  // `/node confirm-dead` has no data of its own, and stands for all runs that fail.
  expect(failed.map(({ verdict }) => verdict)).toEqual([expect.stringContaining("Cannot confirm that it is off")]);
});

test("a cluster that was destroyed and restored is monitored again", () => {
  expect(answers.get("watch status")?.at(-1)?.data).toMatchObject({ rounds: [{ cluster: "demo" }] });
});

const matching = (pattern: RegExp): unknown => expect.stringMatching(pattern);
const shortId = matching(/^[0-9a-f]{8}$/);
const age = matching(/^just now$| ago$/);
const reason = "db1 loses its power";
const title = matching(/alice/);
const details = matching(/db1 loses its power/);
const verdict = matching(/db2/);
const failover = "/failover db demo";

/** The first row of each table whose card has other columns, by heading and in order. */
const tables = [
  {
    command: "reviews list",
    first: {
      id: shortId,
      by: "alice",
      at: matching(/^\d{4}-\d\d-\d\dT\d\d:\d\d$/),
      reason,
      run: matching(/^[0-9a-f-]{36}$/),
      "no.": "1",
    },
  },
  {
    command: "notices list",
    first: { id: shortId, severity: "critical", notice: title, times: "1", since: age, details, "no.": "1" },
  },
  {
    command: "runs list",
    first: { run: shortId, command: failover, by: "alice", state: "done", since: age, result: verdict, "no.": "1" },
  },
  {
    command: "inspect drbd",
    first: { "": "connection", nfs1: "Connected", nfs2: "Connected" },
  },
  {
    command: "inspect replication",
    first: { "": "role", db1: "active", db2: "standby" },
  },
];

test.each(tables)("/$command has each value in its place", ({ command, first }) => {
  const result = answers.get(command)?.[0] as Result;
  const printed: unknown = JSON.parse(toJson({ result }));
  expect(printed).toHaveProperty("table.columns", Object.keys(first));
  expect(printed).toHaveProperty("table.rows.0", Object.values(first));
  expect(resultCard(command, result).table).toEqual(result.table?.card);
});
