import { parseArgs } from "node:util";
import { z } from "zod";
import { playSeed } from "../harness/accounts/play-seed.ts";
import { inMemory } from "../harness/test-run/memory-folder.ts";

/**
 * `npm run trial -- accounts [--seeds 200] [--seed N]`: builds, scales, replaces, backs up, moves and destroys a cluster on simulated
 * nodes, while each seed varies the lab's API in another way. `--seed` alone plays that one; with `--seeds` it is the first.
 */
const { values } = parseArgs({ options: { seeds: { type: "string" }, seed: { type: "string" } } });
const Count = z.coerce.number().int().min(1).optional();
const given = z.object({ seeds: Count, seed: Count }).safeParse(values);
if (!given.success) {
  console.error("Usage: npm run trial -- accounts [--seeds 200] [--seed N], with whole numbers from 1.");
  process.exit(2);
}
const { seed: first = 1, seeds: count = given.data.seed === undefined ? 200 : 1 } = given.data;

process.env["TMPDIR"] = inMemory;
const failed: number[] = [];
for (let seed = first; seed < first + count; seed += 1) {
  try {
    console.log(`✓ Seed ${seed}: ${(await playSeed(seed)).join(", ")}`);
  } catch (error) {
    failed.push(seed);
    console.log(`✗ ${error instanceof Error ? error.message : String(error)}`);
  }
}
console.log(`${count - failed.length} of ${count} seeds passed.`);
if (failed.length > 0) {
  console.log(`Failed: ${failed.join(", ")}`);
  process.exitCode = 1;
}
