import { z } from "zod";
import { playSeed } from "#test/harness/accounts/play-seed.ts";
import { inMemory } from "#test/harness/test-run/memory-folder.ts";
import type { Input, StandaloneScenario } from "../scenario.ts";
const Count = z.coerce.number().int().min(1).optional();

const options = { seeds: { type: "string" }, seed: { type: "string" } } as const;

async function play({ values }: Input<typeof options>): Promise<void> {
  const given = z.object({ seeds: Count, seed: Count }).safeParse(values);
  if (!given.success)
    throw new RangeError("Usage: npm run trial -- accounts [--seeds 200] [--seed N], with whole numbers from 1.");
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
  if (failed.length > 0) throw new Error(`Failed: ${failed.join(", ")}`);
}

/**
 * `npm run trial -- accounts [--seeds 200] [--seed N]`: builds, scales, replaces, backs up, moves and destroys a cluster on simulated
 * nodes, while each seed varies the lab's API and the cluster's region. `--seed` alone plays that one; with `--seeds` it is the first.
 */
export const accounts: StandaloneScenario<typeof options> = {
  name: "accounts",
  happens:
    "a cluster is built, changed and destroyed on simulated nodes, while random seeds vary how Linode's API behaves",
  holds: "every seed passes",
  minutes: 10,
  needs: "nothing",
  run: "by name",
  options,
  play,
};
