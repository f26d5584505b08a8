// @module-tag ci
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { beforeAll, expect, test, vi } from "vitest";
import { repository } from "../../../scripts/docs/page-files.ts";
import { resultCard } from "../../../src/app/results.ts";
import type { Result } from "../../../src/core/run/playbook.ts";
import { commands } from "../../../src/config/registry/registry.ts";
import { toJson } from "../../../src/render/json/result.ts";
import { listDeclared } from "./surface/declared.ts";
import { listExports } from "./surface/exports.ts";
import { updateSurface } from "./surface/file.ts";
import { watchServed } from "./surface/served.ts";
import { openSession, type Session } from "./surface/session.ts";
import { listErrorShape, listShape } from "./surface/shapes.ts";
import { useAllCommands } from "./surface/tour.ts";

let answers: Session["answers"];
let served: readonly string[];

beforeAll(async () => {
  const listServed = watchServed();
  const session = await openSession();
  try {
    await useAllCommands(session);
    answers = session.answers;
    served = await listServed(session.getBot());
  } finally {
    await session.close();
    vi.restoreAllMocks();
  }
});

test("nothing of the public surface is lost, and `npm run docs` has added what is new", async () => {
  const path = join(repository, "docs/public-surface.txt");
  const shapes = [...answers].flatMap(([name, results]) => results.flatMap((result) => listShape(name, result)));
  const recorded = await readFile(path, "utf8");
  const entries = [...listDeclared(recorded), ...listExports(repository), ...served, ...shapes, ...listErrorShape()];
  await expect(updateSurface(recorded, entries)).toMatchFileSnapshot(path);
});

test("surface/tour.ts uses every command", () => {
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

test("an update adds entries, and refuses to drop one", () => {
  const recorded = updateSurface("", ["script test", "script demo"]);
  expect(updateSurface(recorded, ["script test", "script lab", "script demo"])).toContain("script demo\nscript lab\n");
  expect(() => updateSurface(recorded, ["script test", "script lab"])).toThrow(/lost .*:\nscript demo\n/);
});

test("a new npm script or a new export of a module is no promise by accident", async () => {
  const scripts = listDeclared("script test\nscript gone\n").filter((entry) => entry.startsWith("script "));
  expect(scripts).toEqual(["script test"]);
  const sources = await Promise.all(
    ["nonet", "deprecated"].map((name) => readFile(`${repository}/src/${name}.ts`, "utf8")),
  );
  expect(sources.join("").match(/^export (type )?\*.*/gm)).toEqual(['export * from "./deprecated.ts";']);
});

const matching = (pattern: RegExp): unknown => expect.stringMatching(pattern);
const shortId = matching(/^[0-9a-f]{8}$/);
const age = matching(/^just now$| ago$/);
const reason = "db1 loses its power";
const title = matching(/alice/);
const details = matching(/db1 loses its power/);
const verdict = matching(/db2/);
const failover = "/failover db demo";

/** The first row of each table that has two layouts, by heading and in order. */
const layouts = [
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
    second: { reason, by: "alice", at: age, run: shortId, "no.": "1", id: shortId },
  },
  {
    command: "notices list",
    first: { id: shortId, severity: "critical", notice: title, times: "1", since: age, details, "no.": "1" },
    second: { notice: title, since: age, severity: "critical", times: "1", details, "no.": "1", id: shortId },
  },
  {
    command: "runs list",
    first: { run: shortId, command: failover, by: "alice", state: "done", since: age, result: verdict, "no.": "1" },
    second: { run: shortId, command: failover, state: "done", since: age, by: "alice", result: verdict, "no.": "1" },
  },
  {
    command: "inspect drbd",
    first: { "": "connection", nfs1: "Connected", nfs2: "Connected" },
    second: { what: "connection", nfs1: "Connected", nfs2: "Connected" },
  },
  {
    command: "inspect replication",
    first: { "": "role", db1: "active", db2: "standby" },
    second: { what: "role", db1: "active", db2: "standby" },
  },
];

test.each(layouts)("/$command has each value in its place, in both layouts", ({ command, first, second }) => {
  const result = answers.get(command)?.[0] as Result;
  const byDefault: unknown = JSON.parse(toJson({ result }));
  expect(byDefault).toHaveProperty("table.columns", Object.keys(first));
  expect(byDefault).toHaveProperty("table.rows.0", Object.values(first));
  const onRequest: unknown = JSON.parse(toJson({ result }, "2"));
  expect(onRequest).toHaveProperty("table.columns", Object.keys(second));
  expect(onRequest).toHaveProperty("table.rows.0", Object.values(second));
  expect(resultCard(command, result).table).toEqual(result.table?.card);
});
