import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { outageKinds, type Faults } from "./context.ts";
import type { LinodeRecord } from "./state.ts";

const faultsFile = z.object({
  api: z.enum(["down", "closed", "429"]).nullable().default(null),
  soldOut: z.boolean().default(false),
  maxLinodes: z.number().nullable().default(null),
  addressTicket: z.boolean().default(false),
  image: z.enum(["missing", "deprecated"]).nullable().default(null),
  linodeInterfacesOnly: z.boolean().default(false),
  closedRegions: z.array(z.string()).default([]),
  maxPlacementGroups: z.number().nullable().default(null),
  restrictedUser: z.enum(["may-create", "may-not-create"]).nullable().default(null),
  prices: z.enum(["hourly", "none"]).nullable().default(null),
  slowSeconds: z.number().default(0),
  tokensEndAt: z.number().nullable().default(null),
  poweredOff: z.array(z.number()).default([]),
  stopped: z.array(z.number()).default([]),
  unreachable: z.array(z.number()).default([]),
  outages: z.record(z.string(), z.enum(outageKinds)).default({}),
  maintenance: z.array(z.object({ id: z.number(), type: z.string(), at: z.number() })).default([]),
});

/** Reads the faults at each call; while the file is being written, the previous ones apply, and `initial` while there is none. */
export function faultsReader(stateDir: string, initial: Partial<Faults> = {}): () => Faults {
  const file = join(stateDir, "faults.json");
  const withoutFile: Faults = faultsFile.parse(initial);
  let last = withoutFile;
  return () => {
    try {
      last = existsSync(file) ? faultsFile.parse(JSON.parse(readFileSync(file, "utf8"))) : withoutFile;
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
    }
    return last;
  };
}

/** Adds the machines of regions with an outage to those whose hosts have a fault. */
export function spreadOutages(faults: Faults, linodes: readonly LinodeRecord[]): Faults {
  const hit = linodes.filter(({ region }) => region in faults.outages);
  const powerless = hit.filter(({ region }) => faults.outages[region] === "power");
  return {
    ...faults,
    stopped: [...faults.stopped, ...powerless.map(({ id }) => id)],
    unreachable: [...faults.unreachable, ...hit.map(({ id }) => id)],
  };
}
