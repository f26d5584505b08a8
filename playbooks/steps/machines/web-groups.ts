/**
 * Keeps web servers on hosts of their own. A machine can be in one placement group only, so the first ones fill that of the storage
 * pair: a storage node that fails together with a client makes its successor wait for that client. The next ones get a second group.
 */
import type { CloudNode, CloudPlacementGroup } from "#core/cluster/cloud.ts";
import { clusterTag, nodeLabel, plannedNodes, type Blueprint, type NodePlan } from "#core/cluster/cluster.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { countPermanentServers } from "#features/nights/temporary-servers.ts";
import { listSentences } from "../join-text.ts";
import { groupLabel } from "./labels.ts";

/** The placement group of a web server. */
export interface WebGroup {
  readonly node: string;
  /** The one that it is in, or can get into; `null` if none takes it. */
  readonly group: string | null;
  /** How a machine that exists gets there. Linode refuses one on the host of a member, and moves none within a region. */
  readonly move?: "assign" | "recreate";
}

interface GroupFacts {
  readonly machines: readonly Pick<CloudNode, "id" | "label" | "type" | "hostUuid">[];
  readonly groups: readonly Pick<CloudPlacementGroup, "label" | "members">[];
  readonly maxMembers: number;
  readonly mayAddGroup: boolean;
  /** Web servers with a higher number leave by themselves, and are not worth a move. */
  readonly permanentCount: number;
}

const usualMaxMembers = 5;

/** Linode mixes premium plans with no others, and groups no special hardware. */
export const canShareGroup = (one: string, other: string): boolean =>
  [one, other].every((type) => !/-(?:gpu|accelerated)-/.test(type)) &&
  one.includes("-premium-") === other.includes("-premium-");

/** Gives free places to the lowest numbers, which are the last to be deleted. Those of the storage nodes are never free. */
export function chooseWebGroups(blueprint: Blueprint, facts: GroupFacts): WebGroup[] {
  const { machines, groups, maxMembers, mayAddGroup, permanentCount } = facts;
  const findMachine = ({ name }: NodePlan) => machines.find(({ label }) => label === nodeLabel(blueprint, name));
  const { nfs = [], web: webs = [] } = Object.groupBy(plannedNodes(blueprint), ({ role }) => role);
  const candidates = (["nfs", "web"] as const).flatMap((role) => {
    const label = groupLabel(blueprint, role);
    const ids = groups.find((group) => group.label === label)?.members;
    if (role === "web" && ids === undefined && !mayAddGroup) return [];
    const members: { type?: string; hostUuid?: string | null }[] = [
      ...(ids ?? []).map((member) => machines.find(({ id }) => id === member) ?? {}),
      ...(role === "nfs" ? nfs.filter((node) => !ids?.includes(findMachine(node)?.id ?? 0)) : []),
    ];
    return [{ label, members }];
  });

  return webs.map((web) => {
    const node = web.name;
    const machine = findMachine(web);
    const current = machine && groups.find(({ members }) => members.includes(machine.id));
    if (current !== undefined) return { node, group: current.label };
    const { type } = machine ?? web;
    const free = candidates.find(
      ({ members }) =>
        members.length < maxMembers && [{ type }, ...members].every((one) => canShareGroup(type, one.type ?? type)),
    );
    if (free === undefined || (machine !== undefined && web.index > permanentCount)) return { node, group: null };
    const sharesHost = free.members.some(({ hostUuid }) => hostUuid != null && hostUuid === machine?.hostUuid);
    free.members.push(machine ?? web);
    return { node, group: free.label, ...(machine && { move: sharesHost ? "recreate" : "assign" }) };
  });
}

export async function readWebGroups(context: PlanContext, blueprint: Blueprint): Promise<WebGroup[]> {
  const { cloud } = context.services;
  const [all, regions] = await Promise.all([cloud.listPlacementGroups("", context), cloud.regions(context)]);
  // After the groups: a member that is created in between would otherwise count twice.
  const machines = await cloud.listNodes(clusterTag(blueprint.name), context);
  const limits = regions.find(({ id }) => id === blueprint.regions.cluster);
  const groups = all.filter(({ region }) => region === blueprint.regions.cluster);
  const facts = {
    machines,
    groups,
    maxMembers: limits?.maxGroupMembers ?? usualMaxMembers,
    mayAddGroup: groups.length < (limits?.maxPlacementGroups ?? Infinity),
    permanentCount: await countPermanentServers(context.services, blueprint),
  };
  return chooseWebGroups(blueprint, facts);
}

export const nameWebs = (webs: readonly WebGroup[]): string => joinWithAnd(webs.map(({ node }) => node));

/** A warning about the web servers that could be kept apart, and are not. */
export function describeDueMoves({ name }: Blueprint, webs: readonly WebGroup[]): string[] {
  const due = webs.filter(({ move }) => move !== undefined);
  const sharing = due.filter(({ move }) => move === "recreate");
  const [named, verb] = sharing.length > 0 ? [sharing, "would"] : [due, "could"];
  return listSentences(
    due.length > 0 &&
      `The loss of one host ${verb} take down ${nameWebs(named)} together with a storage node or another web server. /cluster spread ${name} puts them on separate hosts.`,
  );
}

/** Says what Linode's groups cannot do. */
export function describeGroupLimits(blueprint: Blueprint, webs: readonly WebGroup[]): string[] {
  const label = groupLabel(blueprint, "nfs");
  const outside = webs.filter(({ group }) => group !== label);
  const ungrouped = outside.filter(({ group }) => group === null);
  return listSentences(
    outside.length > 0 &&
      `The placement group ${label} cannot hold ${nameWebs(outside)}, which may therefore share a host with a node of that group.`,
    ungrouped.length > 0 && `No placement group keeps ${nameWebs(ungrouped)} apart from other web servers.`,
  );
}
