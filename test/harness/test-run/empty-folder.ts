import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll } from "vitest";

/** Runs the tests of a file outside the clone, which may have a `.env` and a `nonet.yaml` of its owner. */
export function runInEmptyFolder(): void {
  beforeAll(() => {
    const clone = process.cwd();
    process.chdir(mkdtempSync(join(tmpdir(), "nonet-empty-")));
    return () => process.chdir(clone);
  });
}
