// @module-tag ci
import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { siteShares } from "../../../../../src/cluster/ops/facts/site-shares.ts";

const program = fileURLToPath(new URL("../../../../../src/cluster/programs/storage/limit_sites.sh", import.meta.url));
const mb = (number: number): number => number * 1024;

/** Runs the program on a storage of 10,000 MB with programs that answer as those of Debian do; returns the limits that it sets, in KB. */
function limitSites(
  shares: string,
  { free, used, isMounted = true }: { readonly free: number; readonly used: object; readonly isMounted?: boolean },
) {
  const folder = mkdtempSync(join(tmpdir(), "nonet-limits-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [state, given, limits] = ["state", "shares", "limits"].map((name) => join(folder, name)) as [
    string,
    string,
    string,
  ];
  writeFileSync(given, shares);
  const report = Object.entries(used).map(([user, size]) => `#${user},ok,ok,${mb(Number(size))},0,0,,5,0,0,`);
  const programs = {
    mountpoint: isMounted ? "exit 0" : "exit 1",
    quotaon: `echo "user quota on ${folder} (/dev/drbd0) is on"`,
    df: `printf '1K-blocks   Avail\\n ${mb(10_000)} ${mb(free)}\\n'`,
    repquota: `cat <<'END'\nUser,BlockStatus,FileStatus,BlockUsed\n#0,ok,ok,20,0,0,,2,0,0,\n${report.join("\n")}\nEND`,
    setquota: `cat >${limits}`,
  };
  for (const [name, text] of Object.entries(programs))
    writeFileSync(join(folder, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  const env = { ...process.env, PATH: `${folder}:${process.env["PATH"]}` };
  execFileSync("sh", [program, folder, given, state], { env });
  if (!existsSync(state)) return null;
  const set = readFileSync(limits, "utf8").matchAll(/^(\d+) 0 (\d+) 0 0$/gm);
  return {
    limits: Object.fromEntries([...set].map(([, user = "", limit]) => [user, Number(limit) / 1024])),
    shares: siteShares.parse(readFileSync(state, "utf8")).map(({ site, limitMb }) => [site, limitMb]),
  };
}

test("a site may take its share, or all but the tenth that stays for the others", () => {
  const found = limitSites("shop 20001 2000\nblog 20002 0\n", { free: 6000, used: { 20001: 500, 20002: 3000 } });
  expect(found?.limits).toEqual({ 20001: 2000, 20002: 8000 });
  expect(found?.shares).toEqual([
    ["shop", 2000],
    ["blog", null],
  ]);
});

test("when that tenth begins to go, who has more than an equal part stops, and the others go on", () => {
  const found = limitSites("shop 20001 0\nblog 20002 0\n", { free: 950, used: { 20001: 8000, 20002: 500 } });
  expect(found?.limits).toEqual({ 20001: 8000, 20002: 1450 });
  expect(found?.shares).toEqual([
    ["shop", 8000],
    ["blog", null],
  ]);
});

test("the node that does not serve the storage has nothing to say", () => {
  expect(limitSites("shop 20001 0\n", { free: 950, used: {}, isMounted: false })).toBeNull();
});
