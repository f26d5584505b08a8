// @module-tag ci
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { present, putBelow } from "../../../../harness/rendered-files.ts";
import { readShellFunctions } from "../../../../../src/core/cluster/node-program.ts";
import { sha256 } from "../../../../../src/core/util/hash.ts";

const root = mkdtempSync(join(tmpdir(), "nonet-apt-"));
afterAll(() => rmSync(root, { recursive: true }));

const packages = "Package: tree\nVersion: 1\nArchitecture: all\nFilename: tree.deb\nSize: 1\n";
const vendor = "http://127.0.0.1:1/vendor";

function fetchLists() {
  const script = `${readShellFunctions("cluster/machine/programs/fetch_package_lists.sh")}\nfetch_package_lists ${root}/dead`;
  return spawnSync("sh", ["-euc", script], {
    env: { PATH: process.env["PATH"], APT_CONFIG: `${root}/apt.conf` },
    encoding: "utf8",
  });
}

test.runIf(present("apt-get"))("a dead source of another vendor is named; a dead one of Debian fails", () => {
  const release = `Origin: Debian\nDate: Thu, 01 Jan 2026 00:00:00 UTC\nSHA256:\n ${sha256(packages)} ${packages.length} Packages\n`;
  const files = {
    "/debian/Packages": packages,
    "/debian/Release": release,
    "/etc/apt/sources.list": `deb [trusted=yes] copy:${root}/debian ./\ndeb [trusted=yes] ${vendor} ./\n`,
    "/var/lib/apt/lists/partial/.keep": "",
    "/var/cache/apt/.keep": "",
    "/var/lib/dpkg/status": "",
    "/apt.conf": `Dir "${root}";\nAcquire::Retries "0";\nAPT::Sandbox::User "root";\n`,
  };
  putBelow(root, new Map(Object.entries(files)));
  expect(fetchLists()).toMatchObject({ status: 0 });
  expect(readFileSync(`${root}/dead`, "utf8")).toBe(`${vendor}\n`);

  writeFileSync(`${root}/debian/Release`, release.replace("01 Jan", "02 Jan").replace(/ [0-9a-f]{8}/, " 00000000"));
  expect(fetchLists()).toMatchObject({ status: 1, stderr: expect.stringContaining(`${root}/debian`) });
});
