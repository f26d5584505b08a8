// @module-tag ci
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { compileCache } from "../../harness/test-run/compile-cache.ts";
import { freshDir } from "../../harness/engine.ts";
import { readConfig } from "../../../src/config/config.ts";

it("refuses 3.8 MB of YAML in one line, with the heap of a machine that has 1 GB", { timeout: 120_000 }, () => {
  const cwd = freshDir();
  const clusters = Array.from({ length: 76_000 }, (_, at) => `  - name: c${at}\n    operators: [198.51.100.7/32]\n`);
  writeFileSync(join(cwd, "nonet.yaml"), `clusters:\n${clusters.join("")}`);
  const args = ["--max-old-space-size=512", join(import.meta.dirname, "../../../src/main.ts"), "run", "/help"];
  const { status, stderr } = spawnSync(process.execPath, args, {
    cwd,
    env: { HOME: cwd, ...compileCache },
    encoding: "utf8",
  });
  expect(stderr).toMatch(/^✗ nonet\.yaml has more entries than Nonet can read with the memory .*\n$/);
  expect(status).toBe(1);
});

const repeat = (count: number, format: (at: number) => string): string =>
  Array.from({ length: count }, (_, at) => format(at)).join("");

it.each([
  [
    "21,667 clusters",
    () => `clusters:\n${repeat(21_667, (at) => `  - name: c${at}\n    operators: [198.51.100.7/32]\n`)}`,
  ],
  ["127,134 unknown keys", () => repeat(127_134, (at) => `k${at}: 1\n`)],
  ["20,000 keys in one line of a cluster", () => `clusters: [{ mariadb: { ${repeat(20_000, (at) => `k${at}, `)}} }]`],
])("refuses %s as too many", { timeout: 120_000 }, async (_what, write) => {
  const folder = freshDir();
  const env = { NONET_CONFIG: join(folder, "nonet.yaml"), NONET_STATE_DIR: folder };
  writeFileSync(env.NONET_CONFIG, write());
  await expect(readConfig(env, [])).rejects.toMatchObject({
    code: "bad_config",
    message: expect.stringContaining("entries"),
  });
});
