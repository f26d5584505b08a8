import { z } from "zod";
import { addOutage } from "../steps/rollout/assess-rollout.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import type { PlanDetails } from "#core/run/plan.ts";
import { playbook, type PlanContext } from "#core/run/playbook.ts";
import { isFine, summarizeFindings } from "#cluster/observation/finding.ts";
import { clusterConsistency } from "#cluster/health/consistency/rows.ts";
import { observePatiently } from "#cluster/health/observe-cluster.ts";
import { changeCluster } from "../steps/inspection/change-cluster.ts";
import {
  describeRekey,
  planExchange,
  rotateSecrets,
  loadClusterToRotate,
  planSiteKeys,
} from "../node/steps/exchange-secrets.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { joinSentences } from "../steps/join-text.ts";
import { describePendingEdits } from "../steps/rollout/pending-edits.ts";
import { verifyRotation } from "../node/steps/verify-rotation.ts";

const reason = z
  .enum(["compromised"])
  .optional()
  .describe("compromised: somebody broke in, so each site gets a new SITE_SECRET, too");

/** Rotates the generated secrets of a cluster, node by node, while it serves. */
export const clusterRekey = playbook({
  name: "cluster rekey",
  summary: "Rotate the keys and passwords of a cluster's nodes; sites keep the keys they encrypt with",
  access: "operator",
  hasSecrets: true,
  version: 3,
  input: clusterInput.extend({ reason }),
  risk: "outage",
  // An old secret would stay valid in a file that this release no longer writes.
  needsBuild: () => true,
  plan: async (context, { cluster, reason: why }) =>
    planRekey(context, await loadClusterToRotate(context.services, cluster), why !== undefined),

  async run(run, { cluster: name, reason: why }) {
    const cluster = await loadClusterToRotate(run.services, name);
    const result = await changeCluster(run, cluster, async (measure) => {
      await rotateSecrets(run, cluster, why !== undefined, measure);
      const isOwnBucket = (await run.services.vault.backups.read(name))?.region === null;
      const exception = isOwnBucket ? ", except for the key of your own backup bucket, which you must rotate" : "";
      return { done: `Rotated the secrets of ${name} and revoked the old ones${exception}` };
    });
    await verifyRotation(run, cluster);
    return result;
  },
});

/** @throws OpsError `not_whole` unless both nodes of each pair are well: they change keys together */
async function planRekey(context: PlanContext, cluster: Cluster, isCompromised: boolean): Promise<PlanDetails> {
  const { name } = cluster.blueprint;
  const findings = clusterConsistency(await observePatiently(context, cluster)).flatMap((row) => row.findings);
  if (!isFine(findings)) {
    throw new OpsError({
      code: "not_whole",
      message: `The cluster has problems: ${summarizeFindings(findings)}.`,
      hint: `See /inspect all ${name}; run the command again once it is healthy.`,
    });
  }
  const made = `Rotates the keys and passwords of the nodes of ${name}, and the database passwords of its sites.`;
  const siteKeys = await planSiteKeys(context, cluster, isCompromised);
  const rollout = await planExchange(context, cluster);
  return {
    summary: joinSentences(
      made,
      describeRekey(cluster),
      siteKeys.note,
      await describePendingEdits(context.services, cluster, cluster.blueprint),
    ),
    explanation: [siteKeys.unrotated],
    losses: siteKeys.losses,
    ...((await context.services.clusters.generations.list(name)).length > 0 && {
      warnings: [
        `Afterwards, Nonet can no longer log in to the retired machines, so run /cluster export-retired ${name} first.`,
      ],
    }),
    ...addOutage(
      rollout,
      "Sites stay up, and old backups can still be decrypted. The old keys and passwords stop working.",
    ),
    changes: rollout.changes,
  };
}
