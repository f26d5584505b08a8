import { mkdtempDisposable, readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { announceMaintenance, faultApi } from "../src/faults.ts";
import { paths } from "../src/lab.ts";

test("faults that are given at once all take effect", async () => {
  await using state = await mkdtempDisposable(join(tmpdir(), "nonet-faults-"));
  const planned = [1, 2, 3, 4, 5, 6, 7, 8].map((id) => ({ id, type: "reboot", at: 0 }) as const);
  await Promise.all([
    ...planned.map(({ id, ...maintenance }) => announceMaintenance(state.path, { id }, maintenance)),
    faultApi(state.path, { soldOut: true }),
  ]);
  const stored: unknown = JSON.parse(await readFile(paths.faults(state.path), "utf8"));
  expect(stored).toMatchObject({ soldOut: true, maintenance: expect.arrayContaining(planned) });
});
