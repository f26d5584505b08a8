import { settingsCheck } from "./settings-check.ts";
import { loadDriftFact } from "#playbooks/steps/rollout/find-drift.ts";
import { checkDrift } from "#cluster/health/alerts/drift.ts";
import { periodicCheck } from "#cluster/observation/periodic-check.ts";
import type { Feature } from "../feature.ts";

/** Compares every node with all that a build would give it. */
const check = periodicCheck({
  name: "drift",
  everyMs: 5 * 60_000,
  loadFacts: async (services, { blueprint }, node) => [await loadDriftFact(services, blueprint.name, node)] as const,
  evaluate(readings, { cluster, before }) {
    // Only this check writes it.
    const { differing, ...result } = checkDrift(cluster, readings, before as readonly string[] | null);
    return { results: [result], keep: differing };
  },
});

export const drift: Feature = { checks: [check, settingsCheck] };
