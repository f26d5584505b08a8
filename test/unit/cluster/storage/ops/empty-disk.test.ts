import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";

const functions = readFileSync("src/cluster/storage/programs/create_drbd_metadata.sh", "utf8");

/** A file in place of the disk, and DRBD that only says what it is told. */
const stubs = `
[() { if test "$1" = -b; then test -f "$2"; else builtin [ "$@"; fi; }
blockdev() { stat -c %s "$2"; }
wipefs() { :; }
blkid() { :; }
drbdadm() { test "$1" = create-md && echo "drbdadm $*"; }
`;

it.each([
  ["an empty disk", [], "drbdadm create-md --force r0\n"],
  ["a disk with data at its start", [100], ""],
  ["a disk with data at its end", [4 * 1024 * 1024 - 1], ""],
])("%s becomes a replicated one only if it is empty", (_what, positions, expected) => {
  const disk = join(mkdtempSync(join(tmpdir(), "nonet-disk-")), "disk");
  const content = Buffer.alloc(4 * 1024 * 1024);
  for (const position of positions) content[position] = 1;
  writeFileSync(disk, content);
  const { stdout, stderr } = spawnSync("bash", ["-c", `${stubs}${functions}\ncreate_drbd_metadata r0 ${disk}`], {
    encoding: "utf8",
  });
  expect(stdout).toBe(expected);
  expect(stderr.replace(disk, "DISK")).toBe(expected === "" ? "DISK is not empty; it was not touched.\n" : "");
});
