import { dbWriter } from "#cluster/pair/desired/floating.ts";
import { isAhead, isDataRole, findCurrentRecord } from "#cluster/pair/checks/sync/record.ts";
import { syncState } from "#cluster/pair/ops/facts/sync-state.ts";
import { currentHolder } from "#cluster/pair/checks/readiness.ts";
import { waitForCheck } from "../steps/wait-until-true.ts";
import { pairStatus } from "#cluster/pair/ops/facts/pacemaker-status.ts";
import { unitStates } from "#cluster/machine/ops/facts/units.ts";
import { z } from "zod";
import {
  queryFact,
  queryByName,
  connectNode,
  convergeNode,
  readFact,
  readNode,
} from "#cluster/observation/query-node.ts";
import { isOnlyEntrance, nodesWith, clusterTag, peerOf, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { isUnreachable, OpsError, toFailure } from "#core/util/errors.ts";
import { valueIfKnown, notObserved, type Observed } from "#core/cluster/fact.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import { type Run, playbook, nodeStep, type PlanContext } from "#core/run/playbook.ts";
import { otherPairAddresses } from "#cluster/pair/desired/fencing.ts";
import { confirmedDead } from "#cluster/pair/ops/confirmed-dead.ts";
import { databaseState } from "#cluster/database/ops/facts/database.ts";
import { arpReplies } from "#cluster/pair/ops/facts/arp.ts";
import { quorumState } from "#cluster/pair/ops/facts/quorum.ts";
import { findWayBack, findNode, loadNode } from "../steps/load-cluster.ts";
import { inspectAfter, inspectBefore } from "../steps/inspection/compare-inspections.ts";
import { NodeName } from "#core/command/option.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { declareLostWrites, describeLostWrites, type LostWrites } from "#cluster/pair/checks/sync/lost-writes.ts";
import type { PlannedChange } from "#core/run/plan.ts";
import { joinSentences } from "../steps/join-text.ts";
import { acceptLoss, findLoss, keepPlannedLoss } from "../failover/steps/accept-loss.ts";
import { noFloatingAddressError } from "../steps/balancer/no-floating-address.ts";

/**
 * How often, and how many milliseconds apart, a node is asked that Linode does not report as off. Three minutes: a machine
 * that only hung may be back by then, and the site may be waiting for this.
 */
const listening = { rounds: 18, pauseMs: 10_000 };

/** What the plan says of a database that runs, and that people may give up all the same. */
const defects = {
  broken: (name: string) =>
    `${name} is running, but its MariaDB does not start, so ${name} will be powered off and on. Its files stay as they are; if you can repair MariaDB instead, nothing is lost.`,
  undecided: (name: string) =>
    `Neither database is serving. Each may have writes that the other lacks, and the new admin1 does not know which were acknowledged. Give up the database that was not the last active one. ${name} will be powered off and on; a rejoin then saves its transactions.`,
};
type Defect = keyof typeof defects;

/** What was found out about a node that seems to be dead. */
interface Silence {
  readonly peer: Node;
  /** Whether Linode reports its machine as off. */
  readonly isOff: boolean;
  /** Why it cannot serve although it runs. Its peer has admin1 cycle its power then, as in any takeover. */
  readonly defect?: Defect;
  /** Whether the pair waits for the node: until it is off, or, after a start, until it is there. */
  readonly awaited: boolean;
  /** Whether the peer has quorum; one that started alone has none, and may have older data. */
  readonly isQuorate: boolean;
  /** What the peer gives up; `null` when no sync guard has to be overridden. */
  readonly lost: LostWrites | null;
  /** What Linode reports of its machine. */
  readonly status: string;
}

/**
 * Confirms to a pair that a node is off, after checking with Linode, SSH and the VLAN: when the fence agent cannot.
 * Also accepts the loss of writes that only a dead or broken node has.
 */
export const nodeConfirmDead = playbook({
  name: "node confirm-dead",
  summary: "Confirm to Pacemaker that a node is off when fencing failed; Nonet verifies it first",
  access: "operator",
  version: 2,
  input: clusterInput.extend({ node: NodeName }),
  risk: "dataloss",

  async plan(context, input) {
    const { cluster, node } = await loadNode(context.services, input);
    if (isOnlyEntrance(cluster, node)) {
      const back = await findWayBack(context, cluster, node);
      throw new OpsError({
        ...toFailure(noFloatingAddressError(cluster)),
        hint: `Bring ${node.name} back: ${back.command}.`,
        next: [back],
      });
    }
    const silence = await checkSilence(context, cluster, node);
    const { peer, awaited, isOff, isQuorate, lost } = silence;
    await keepPlannedLoss(context, { cluster, node, peer }, lost);
    if (!isHeldBack(silence)) return { summary: `No changes: ${peer.name} is not waiting for ${node.name}.` };
    const what = awaited ? `to Pacemaker that ${node.name} is off` : `that ${node.name} is dead`;
    return {
      summary: joinSentences(
        `Confirms ${what}, so that ${peer.name} takes over.`,
        lost === null ? "" : describeLostWrites(lost, node, peer),
        describeSilence(silence, node),
        isQuorate || lost !== null ? "" : describeAge(silence, node),
      ),
      impact: `${peer.name} takes over.`,
      losses: [
        isDataRole(node.role)
          ? declareLostWrites(lost ?? "unknown", node)
          : { kind: "transaction", name: `the requests that are under way on ${node.name}`, isPossible: true },
      ],
      // Who approved the death of a machine that is off has not approved that of one that may run.
      fingerprint: [
        silence.defect ?? (isOff ? "" : "may be running"),
        isQuorate ? "" : "may be older",
        lost ?? "",
      ].join(""),
      changes: listChanges(silence, node),
    };
  },

  async run(run, input) {
    const { cluster, node } = await loadNode(run.services, input);
    const before = await inspectBefore(run, cluster.blueprint);
    const step = { ...nodeStep(node, "confirm", "Confirm that it is off"), value: z.string() };
    const peer = await run.step(step, async (context) => {
      // The approval may be hours old, so everything is checked again.
      const { peer, lost, defect } = await listenForNode(context, cluster, node);
      const accepted = lost === null ? 0 : await acceptLoss(context, { cluster, node, peer }, lost, run.id);
      const { changed } = defect
        ? { changed: [] }
        : await convergeNode(context, cluster, peer, notAwaited(node), 120_000);
      const done = joinSentences(
        lost === null ? "" : `${peer.name} continues with the data that it has.`,
        changed.length === 0 ? "" : `Confirmed to Pacemaker on ${peer.name}.`,
      );
      const sentence = done || `${peer.name} is not waiting for it.`;
      return { sentence, value: peer.name, changed: accepted + changed.length };
    });
    await waitUntilActive(run, cluster, findNode(cluster, peer));
    const { text, diff } = await inspectAfter(run, cluster, before);
    return {
      ok: true,
      verdict: `${peer} is active without ${node.name}. Once ${node.name} can run again, rejoin it.`,
      text,
      diff,
      next: [{ command: `/node rejoin ${input.cluster} ${node.name}`, label: `Rejoin ${node.name}` }],
    };
  },
});

/** @throws OpsError `not_settled` if the node that is left does not take over */
const waitUntilActive = (run: Run, cluster: Cluster, peer: Node): Promise<void> =>
  waitForCheck(
    run,
    nodeStep(peer, "active", "Wait for the takeover"),
    async (context) => {
      const status = await queryFact(context, cluster, peer, pairStatus);
      const ok = status.known && currentHolder(status.value) === peer.name;
      return { ok, sentence: `${peer.name} is ${ok ? "active" : "not active"}.` };
    },
    (sentence) => ({
      code: "not_settled",
      message: `Nothing blocks the takeover any more, but ${sentence}`,
      hint: `See /inspect pacemaker ${cluster.blueprint.name}.`,
    }),
  );

/** The pair of a node does not wait for it. */
const notAwaited = ({ name }: Node) => desiredItem(confirmedDead, { node: name, awaited: false });

const isHeldBack = ({ awaited, lost }: Silence): boolean => awaited || lost !== null;

function listChanges({ peer, awaited, lost }: Silence, { name }: Node): PlannedChange[] {
  const where = { node: peer.name, key: name };
  const loss = { ...where, operation: "accepted loss", changes: [{ field: "accepted", have: "no", want: "yes" }] };
  const death = { ...where, operation: "node death", changes: [{ field: "awaited", have: "yes", want: "no" }] };
  return [...(lost === null ? [] : [loss]), ...(awaited ? [death] : [])];
}

/** What is known, and what would happen if the node were alive. */
function describeSilence({ peer, status, isOff, defect }: Silence, { name }: Node): string {
  if (defect) return defects[defect](name);
  if (isOff)
    return `Linode reports ${name} as ${status}, and it answers neither over SSH nor on the VLAN. If it were running, the data of both nodes would diverge.`;
  const minutes = (listening.rounds * listening.pauseMs) / 60_000;
  return `There is no proof that the node is off: Linode reports ${name} as ${status}, but it answers neither over SSH nor on the VLAN, where other nodes do answer ${peer.name}. If ${name} is in fact running, both nodes can accept writes, and one node's writes will be lost. If you can, power it off in Linode's Cloud Manager instead. After the approval Nonet listens for ${minutes} more minutes, and changes nothing if ${name} answers.`;
}

/** What can be lost where a peer without a sync guard has not been in service since it started. */
function describeAge({ peer }: Silence, { name, role }: Node): string {
  const later = `${peer.name} has started alone. If ${name} was in service after ${peer.name} had stopped`;
  if (role === "lb") return "";
  return role === "db"
    ? `${later}, ${peer.name} lacks writes and will not start serving. In that case, bring ${name} back.`
    : `${later}, everything written in that time will be lost. In that case, bring ${name} back instead.`;
}

/**
 * Checks once where Linode reports the machine as off, and else for minutes, until it does or its peer no longer waits.
 * @throws OpsError `not_dead` as soon as the node is heard
 */
async function listenForNode(context: PlanContext, cluster: Cluster, node: Node): Promise<Silence> {
  for (let round = 0; ; round += 1) {
    const silence = await checkSilence(context, cluster, node);
    if (silence.isOff || silence.defect || !isHeldBack(silence) || round === listening.rounds) return silence;
    context.report(`${node.name} has not answered ${round + 1} of ${listening.rounds + 1} times.`);
    await context.services.clock.sleep(listening.pauseMs, context.signal);
  }
}

/** @throws OpsError `not_dead` at the first sign of life, or when the silence proves nothing */
async function checkSilence(context: PlanContext, cluster: Cluster, node: Node): Promise<Silence> {
  const found = await observeSilence(context, cluster, node);
  if (found.known) return found.value;
  throw new OpsError({
    code: "not_dead",
    node: node.name,
    message: `Cannot confirm that it is off: ${found.why}.`,
    state: "Nothing was changed. Pacemaker is still waiting for proof that the node is off.",
    hint: `If it hangs, power-cycle it: /node reboot ${cluster.blueprint.name} ${node.name}. If that fails at Linode, power it off in Cloud Manager, then run this command again.`,
  });
}

/** Asks Linode, the node itself, its peer and Pacemaker, in this order, and stops at the first reason to doubt that it is off. */
async function observeSilence(context: PlanContext, cluster: Cluster, node: Node): Promise<Observed<Silence>> {
  const peer = peerOf(cluster, node);
  if (peer === undefined || node.privateIp === null)
    return notObserved("it is not part of a pair, so Pacemaker does not wait for it");
  const machines = await context.services.cloud.listNodes(clusterTag(cluster.blueprint.name), context);
  const status = machines.find(({ id }) => id === node.linodeId)?.status ?? "gone";

  const sshReply = await askOverSsh(context, cluster, node);
  if (sshReply !== null) {
    const defect = await findDefect(context, cluster, node);
    const lost = defect ? await findLoss(context, { cluster, node, peer }, false) : null;
    if (defect === undefined || lost === null) return notObserved(sshReply);
    return { known: true, value: { peer, isOff: false, defect, awaited: false, lost, isQuorate: true, status } };
  }

  const others = otherPairAddresses(cluster, node.role);
  const probes = [node.privateIp, ...others].map((address) => ({ address, nic: "eth1" }));
  const [arp, quorum] = await readNode(context, cluster, peer, [arpReplies(probes), quorumState], 20_000);
  const isHeard = (address: string): boolean => (arp[address] ?? []).length > 0;
  if (isHeard(node.privateIp)) return notObserved(`it answers ${peer.name} on the VLAN`);
  if (status !== "offline" && !others.some(isHeard))
    return notObserved(
      `${peer.name} gets no answer from any other node on the VLAN either, so the missing answer proves nothing`,
    );

  const options = { signal: context.signal, deadlineMs: 20_000 };
  const [state] = await connectNode(context, cluster, peer).check([notAwaited(node)], options);
  if (state === undefined) return notObserved(`Pacemaker on ${peer.name} does not report its state`);
  const { awaited } = confirmedDead.state.parse(state);
  // `stopped` is what a machine is while Linode repairs its host.
  const isOff = status === "offline" || status === "stopped";
  const lost = await findLoss(context, { cluster, node, peer }, awaited);
  return { known: true, value: { peer, isOff, awaited, lost, isQuorate: quorum?.quorate === true, status } };
}

/** The sign of life that SSH gives; `null` when nothing answers. */
async function askOverSsh(context: PlanContext, cluster: Cluster, node: Node): Promise<string | null> {
  try {
    await readFact(context, cluster, node, databaseState, 10_000);
    return "it answers over SSH";
  } catch (error) {
    context.signal.throwIfAborted();
    const failure = toFailure(error);
    return isUnreachable(failure) ? null : `SSH failed with: ${failure.message}`;
  }
}

/** Needs a start that has failed. A MariaDB that is still recovering from a crash is `activating`, and not broken. */
async function findDefect(context: PlanContext, cluster: Cluster, node: Node): Promise<Defect | undefined> {
  if (node.role !== "db") return undefined;
  const facts = { units: unitStates(["mariadb"]), pair: pairStatus, sync: syncState };
  const { units, pair, sync } = await queryByName(context, cluster, node, facts);
  if (!pair.known) return undefined;
  const hasNotStarted = (id: string) =>
    pair.value.failures.some((one) => one.node === node.name && one.resource.startsWith(id) && one.task === "start");
  const isDown = ["failed", "inactive"].includes(valueIfKnown(units)?.["mariadb"] ?? "");
  if (isDown && hasNotStarted("mariadb")) return "broken";
  const record = findCurrentRecord([sync]);
  const areBothAhead = nodesWith(cluster, "db").every(({ name }) => isAhead(record, name));
  return areBothAhead && hasNotStarted(dbWriter) && pair.value.running[dbWriter]?.length === 0
    ? "undecided"
    : undefined;
}
