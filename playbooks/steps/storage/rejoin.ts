import { z } from "zod";
import { convergeNode, readNode } from "#cluster/observation/query-node.ts";
import type { Node } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import { nodeStep, type Run, type PlanContext } from "#core/run/playbook.ts";
import { drbdLink } from "#cluster/storage/ops/drbd-link.ts";
import { diskUse, drbdState } from "#cluster/storage/ops/facts/drbd.ts";
import { storage } from "#cluster/storage/desired/replicated-disk.ts";
import {
  nextDiskStep,
  whyNotDiscard,
  sidesTable,
  DiskNextStep,
  DiskSide,
} from "#cluster/storage/checks/split-brain.ts";
import { convergeStep } from "../converge-step.ts";
import { waitForCheck, waitUntilTrue } from "../wait-until-true.ts";
import { describeAcknowledgedWrites } from "#cluster/pair/checks/sync/lost-writes.ts";
import { checkReplaceable } from "../pair/sync-record.ts";
import type { RejoinOutcome, ReturningNode } from "../pair/returning-node.ts";

const { resource } = storage;

/** Milliseconds to wait for the two DRBD disks to connect, as long as neither has refused the connection. */
const connectMs = 180_000;
/** Milliseconds that the resynchronization may go without progress. */
const syncMs = 3_600_000;

/**
 * Synchronizes the DRBD disk of a returning storage node with the active node's. After a split brain, it discards the
 * returning node's changes, but only after two approvals.
 */
export async function rejoinStorage(run: Run, sides: ReturningNode): Promise<RejoinOutcome> {
  const { node } = sides;
  const next = await connectDisks(run, sides);
  if (next.kind === "split") {
    const states = await compareSides(run, sides);
    if (!(await confirmDiscardTwice(run, sides, states))) {
      const said = `${node.name} is running, but the disks have diverged (split-brain) and nobody chose which to keep; both disks are unchanged`;
      return { ok: false, said };
    }
    await discard(run, sides);
  }
  await waitForSync(run, sides);
  return { ok: true, said: "both disks are up to date" };
}

function readSides(context: PlanContext, { cluster, node, from }: ReturningNode): Promise<[DiskSide, DiskSide]> {
  const readSide = async (side: Node): Promise<DiskSide> => {
    const [state, use] = await readNode(context, cluster, side, [drbdState, diskUse(storage)]);
    return { name: side.name, state, use };
  };
  return Promise.all([readSide(node), readSide(from)]);
}

/** Waits until the DRBD disks are connected, or either refuses the connection because of a split brain. */
async function connectDisks(run: Run, sides: ReturningNode): Promise<DiskNextStep> {
  return run.step({ name: "meet", title: "Connect the disks", value: DiskNextStep }, async (context) => {
    const readNextStep = async () => nextDiskStep(await readSides(context, sides));
    const check = async () => {
      const now = await readNextStep();
      return now.kind === "wait"
        ? { ok: now.met, sentence: `${now.message}.` }
        : { ok: true, sentence: messages[now.kind] };
    };
    const { sentence } = await waitUntilTrue(run.services, context, check, connectMs);
    return { sentence, value: await readNextStep() };
  });
}

const messages = { whole: "Both disks are up to date.", split: "Split-brain: a disk refuses the connection." };

const compareSides = async (run: Run, sides: ReturningNode): Promise<readonly DiskSide[]> =>
  run.step({ name: "sides", title: "Compare both disks", value: z.array(DiskSide).readonly() }, async (context) => {
    const value = await checkDiscard(context, sides);
    return { sentence: `The data of ${sides.node.name} can be discarded.`, value };
  });

/**
 * Checks that the returning node's side of a split brain may be discarded. Returns the states of both disks, the
 * returning node's first.
 * @throws OpsError `data_in_use` or `only_copy` when its data must not be discarded
 */
async function checkDiscard(context: PlanContext, sides: ReturningNode): Promise<readonly DiskSide[]> {
  const { node, from, cluster } = sides;
  const [victim, survivor] = await readSides(context, sides);
  const why = whyNotDiscard(victim, survivor);
  if (why === undefined) return [{ ...victim, acknowledged: await checkReplaceable(context, sides) }, survivor];
  throw new OpsError({
    code: "data_in_use",
    node: node.name,
    message: `The disks have diverged (split-brain), and the data of ${node.name} cannot be discarded: ${why}.`,
    state: "Both disks are unchanged and disconnected.",
    hint: `Compare both with /inspect drbd ${cluster.blueprint.name}. To discard the data of ${from.name} instead: /node rejoin ${cluster.blueprint.name} ${from.name}.`,
  });
}

async function confirmDiscardTwice(
  run: Run,
  { node, from }: ReturningNode,
  sides: readonly DiskSide[],
): Promise<boolean> {
  const told = describeAcknowledgedWrites(sides[0]?.acknowledged ?? "unknown");
  const questions = [
    `The disks have diverged (split-brain). Discard the changes of ${node.name} and keep those of ${from.name}?`,
    `Everything written on ${node.name} since the split will be lost permanently. ${told} Discard this data?`,
  ];
  for (const [at, question] of questions.entries()) {
    const outcome = await run.ask({
      name: `discard ${node.name} ${at + 1}`,
      title: at === 0 ? "Choose the disk to keep" : `Confirm discarding ${node.name}`,
      risk: "dataloss",
      losses: [{ kind: "files", onlyOn: node.name }],
      evidence: {
        facts: [
          ["loses its changes", node.name],
          ["keeps its changes", from.name],
        ],
        table: sidesTable(sides),
      },
      question,
      otherwise: "both disks stay unchanged and disconnected",
    });
    if (outcome !== "approved") return false;
  }
  return true;
}

async function discard(run: Run, sides: ReturningNode): Promise<void> {
  const { cluster, node, from } = sides;
  const stage = (linked: boolean, discard: boolean) => ({
    name: linked ? "connect" : "disconnect",
    items: [desiredItem(drbdLink, { resource, linked, discard })],
  });
  await run.step(nodeStep(node, "discard", "Discard its changes"), async (context) => {
    // The approval may be hours old, so the check is repeated.
    await checkDiscard(context, sides);
    await convergeNode(context, cluster, node, [stage(false, false), stage(true, true)]);
    return { sentence: `${node.name} receives the data of ${from.name}.`, changed: 1 };
  });
  await convergeStep(run, cluster, from, nodeStep(from, "connect", "Connect the disk"), [stage(true, false)]);
}

async function waitForSync(run: Run, sides: ReturningNode): Promise<void> {
  const { cluster, node } = sides;
  await waitForCheck(
    run,
    { name: "synchronise", title: "Synchronize the disks" },
    async (context) => {
      const disks = await readSides(context, sides);
      const next = nextDiskStep(disks);
      if (next.kind === "whole") return { ok: true, sentence: messages.whole };
      const sentence = `${next.kind === "wait" ? next.message : "the disks have diverged again"}.`;
      // Until the resynchronization begins, DRBD does not know how much data is out of sync.
      const syncing = disks.find(({ state }) => state !== null && state.synced !== null)?.state;
      return { ok: false, sentence, left: syncing?.outOfSyncKib ?? Infinity };
    },
    (sentence) => ({
      code: "not_settled",
      node: node.name,
      message: `The synchronization of its disk made no progress for an hour: ${sentence}`,
      state: "The other node is active, and a running synchronization continues.",
      hint: `See progress with /inspect drbd ${cluster.blueprint.name}; run the same command to keep waiting.`,
    }),
    syncMs,
  );
}
