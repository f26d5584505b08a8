import { existsSync } from "node:fs";
import { resolve } from "node:path";

/** Test data that the repository does not contain: specifications of other projects, and stores of released versions. */
type OutsideData =
  | "specs/discord-openapi.json"
  | "specs/linode-openapi-4.189.0.json"
  | "specs/linode-recorded"
  | "releases";

const folder = process.env["NONET_TEST_DATA"] ?? "";

/** Whether NONET_TEST_DATA names a folder. Tests that need it are skipped otherwise. */
export const hasOutsideData = folder !== "";

/** The path of a file or folder in NONET_TEST_DATA. @throws when it is not there, so that a typo skips no test. */
export function findOutsideData(name: OutsideData): string {
  if (!hasOutsideData) throw new Error(`This test needs ${name}. Set NONET_TEST_DATA to the folder that holds it.`);
  const path = resolve(folder, name);
  if (existsSync(path)) return path;
  throw new Error(
    `NONET_TEST_DATA is set, but ${path} does not exist. Add it, or unset the variable to skip the tests that need it.`,
  );
}
