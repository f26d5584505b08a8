// @module-tag ci
import { execFile } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { expect, it, onTestFinished } from "vitest";

const program = resolve("src/cluster/storage/programs/power_off_at_once.sh");

/** Whether a storage node is powered off when its unit is stopped, told by programs that stand in for its own. */
async function isPoweredOff(system: string, quorate: string): Promise<boolean> {
  const folder = await mkdtemp(join(tmpdir(), "nonet-off-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  const answers = {
    systemctl: `echo ${system}`,
    "corosync-quorumtool": `echo 'Quorate:          ${quorate}'`,
    python3: "echo off",
  };
  for (const [name, answer] of Object.entries(answers))
    await writeFile(join(folder, name), `#!/bin/sh\n${answer}\n`, { mode: 0o755 });
  const env = { PATH: `${folder}:${process.env["PATH"] ?? ""}` };
  return (await promisify(execFile)("sh", [program], { env })).stdout === "off\n";
}

it("a storage node that has lost its pair does not wait for an orderly end", async () => {
  expect(await isPoweredOff("stopping", "No")).toBe(true);
  expect(await isPoweredOff("stopping", "Yes")).toBe(false);
  expect(await isPoweredOff("running", "No")).toBe(false);
});
