import { z } from "zod";
import { Blueprint, Cluster, ClusterName } from "#core/cluster/cluster.ts";
import { playbook, type Run } from "#core/run/playbook.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { addBucketKeys } from "../backups/steps/rotate-backup-keys.ts";
import { beginRestore, restoreSites } from "../backups/steps/restore-sites.ts";
import { joinSentences } from "../steps/join-text.ts";
import { loadAppliedBlueprint, loadAppliedCluster } from "../steps/load-cluster.ts";
import { regionOption } from "../steps/machines/choose-regions.ts";
import { createMachines } from "../steps/machines/create.ts";
import { configureEmpty } from "../steps/setup/configure.ts";
import { createGeneration, deleteGeneration, registerGeneration } from "./steps/generations.ts";
import { handOver, type HandOver } from "./steps/hand-over.ts";
import { findGeneration, inGeneration } from "./steps/in-generation.ts";
import { findSuccessor, isHalfMoved, isLosslessPlan, planFailover, requireBackups } from "./steps/plan-failover.ts";
import { releaseRecords } from "../steps/dns/release-records.ts";
import { findGenerationRelease } from "./steps/generation-release.ts";

/**
 * Moves a cluster to another region through its backups. New machines are set up beside the old ones, which stay as they are until
 * one transaction makes the new ones the cluster. From there on, it is a restore.
 */
export const failoverRegion = playbook({
  name: "failover region",
  summary: "Move all sites to another region through their backups, and retire the old machines",
  access: "admin",
  input: z.object({
    cluster: ClusterName,
    region: regionOption()
      .optional()
      .describe("the region to move to; by default, Nonet proposes one")
      .meta({ examples: ["us-sea"] }),
  }),
  risk: "dataloss",
  plan: (context, { cluster, region }) => planFailover(context, cluster, region),

  async run(run, { cluster: name, region }) {
    const move = await beginMove(run, name, region);
    const abandoned = move?.abandoned ?? null;
    const released =
      abandoned && (await releaseRecords(run, (context) => findGenerationRelease(context, name, [abandoned])));
    if (move !== null) await buildSuccessor(run, move);
    const restoring = await beginRestore(run, { cluster: name, region });
    if (move === null)
      await createMachines(run, await loadAppliedBlueprint(run.services, name), { floatingAddress: "optional" });
    return restoreSites(run, name, restoring, released);
  },
});

const Move = z.object({ old: Cluster, next: Blueprint, abandoned: Blueprint.nullable() });
type Move = z.infer<typeof Move>;

/** Returns `null` if an earlier run has made the new machines the cluster already. */
function beginMove(run: Run, name: string, region: string | undefined): Promise<Move | null> {
  return run.step({ name: "successor", title: "Name the new machines", value: Move.nullable() }, async (context) => {
    if (await isHalfMoved(run.services, name, region))
      return { sentence: "The new machines have already taken over.", value: null };
    const old = await loadAppliedCluster(run.services, name);
    const { blueprint: next, abandoned } = await findSuccessor(context, old, region);
    const sentence = `The new machines are generation ${next.generation} of ${name}, in ${next.regions.cluster}.`;
    return { sentence, value: { old, next, abandoned: abandoned?.blueprint ?? null } };
  });
}

async function buildSuccessor(run: Run, { old, next, abandoned }: Move): Promise<void> {
  const { name, regions } = old.blueprint;
  try {
    if (abandoned !== null) await deleteGeneration(run, abandoned);
    await run.step({ name: "register", title: "Record the new machines" }, async (context) => {
      await registerGeneration(context, "next", next);
      return { sentence: "Nonet has recorded the machines before creating them." };
    });
    const cluster = await createGeneration(run, next, "optional");
    await addBucketKeys(run, name);
    await configureEmpty(inGeneration(run, next), cluster);
  } catch (error) {
    if (!(error instanceof OpsError)) throw error;
    const failure = toFailure(error);
    throw new OpsError({
      ...failure,
      state: `The machines in ${regions.cluster} are unchanged, and ${name} still uses them. Any new machines cost money.`,
      hint: joinSentences(
        `/failover region ${name} resumes the move. If you name another region, the move starts over there.`,
        `/cluster delete-retired ${name} abandons the move and deletes the new machines.`,
      ),
    });
  }
  await handOver(run, old, isLosslessPlan(run.coverage?.plan), (done) => promote(run, old, next, done));
}

/** The point of no return. What `/firewall` has opened or blocked holds for the new machines, too. */
function promote(run: Run, old: Cluster, next: Blueprint, done: HandOver): Promise<void> {
  const { clusters, vault } = run.services;
  const { name } = next;
  return run.step({ name: "promote", title: "Switch the cluster to the new machines" }, async () => {
    const successor = await findGeneration(run.services, next);
    const inventory = await clusters.inventory(name);
    if (successor !== undefined && inventory !== undefined) {
      const temporaryRules = inventory.temporaryRules?.filter(({ kind }) => kind !== "drain");
      await clusters.generations.promote(
        { ...successor, inventory: { ...successor.inventory, ...(temporaryRules && { temporaryRules }) } },
        { state: "retired", blueprint: old.blueprint, inventory, ...done },
      );
    }
    // The run may end after this step, and machines without data must not add to the backups.
    const access = await requireBackups(run.services, name);
    await vault.backups.save(name, { ...access, restoring: { id: run.id, moment: "latest", until: null } });
    return { sentence: `${name} is in ${next.regions.cluster} from now on.`, changed: 1 };
  });
}
