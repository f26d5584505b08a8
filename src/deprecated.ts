/**
 * Old names of the extension API. Extensions written with them go on working; write new ones with the new names.
 * Functions and types are exported here under both; members are in `deprecated-members.ts`.
 */
import type { z } from "zod";
import type { Blueprint } from "./core/cluster/blueprint.ts";
import { withRegions } from "./core/cluster/cluster.ts";
import { command, type Command } from "./core/command/command.ts";
import { operationWithReader, type Operation, type StateReader } from "./core/cluster/operation.ts";
import type { Playbook } from "./core/run/playbook.ts";
import { findReservedNames as findAmongSites } from "./core/cluster/reserved-names.ts";

export { waitUntilServing as untilServes } from "../playbooks/steps/wait-until-serving.ts";
export { waitUntilTrue as untilHolds, type Condition as Proof } from "../playbooks/steps/wait-until-true.ts";
export {
  createCluster as clusterOf,
  joinInventory as toCluster,
  withWebCount as withWebs,
} from "./core/cluster/cluster.ts";
export {
  respond as answer,
  type CommandResult as Reply,
  type NoticeActions as CallNotices,
  type SignInActions as CallSignIns,
} from "./core/command/command.ts";
export {
  acceptOldCommandMembers,
  acceptOldMembers,
  type AliasedCommandContext as Call,
  type AliasedConvergeResult as Converged,
  type AliasedRunActions as CallRuns,
  type OldChangeOptions as Steady,
} from "./deprecated-members.ts";
export { findDifferences as differences } from "./core/cluster/converge.ts";
export { notObserved as untold, valueIfKnown as valueOf, type Observed as Told } from "./core/cluster/fact.ts";
export {
  formatAgo as ago,
  formatDuration as lasting,
  formatElapsed as duration,
  formatUtcTime as utcMinute,
  joinWithAnd as allOf,
  joinWithOr as anyOf,
  pluralize as counted,
  toSingleLine as oneLine,
} from "./core/util/format.ts";
export {
  deepEqual as same,
  desiredItem as desire,
  type DesiredItem as Item,
  type StateReader as Source,
} from "./core/cluster/operation.ts";
export type { OpsErrorOptions as OpsErrorParts } from "./core/util/errors.ts";
export { completePlan as wholePlan, type PlanDetails as PlanParts } from "./core/run/plan.ts";
export { nodeStep as stepOn, runInParallel as inParallel, runInSequence as oneByOne } from "./core/run/playbook.ts";
export { includeScript as raw } from "./core/cluster/shell.ts";
export {
  unresponsiveMs as deadMs,
  type CallOptions as Patience,
  type FencingToken as Fence,
  type LastChange as Claim,
} from "./core/cluster/target.ts";
export {
  describeStartTime as since,
  restartedSince as restarted,
  unitStartTime as startOf,
} from "./cluster/machine/ops/restart.ts";

/** The keys of `site.database` whose names are taken. Extensions may give a blueprint without `sites`. */
export const findReservedNames = ({ site, sites = [] }: Pick<Blueprint, "site"> & Partial<Pick<Blueprint, "sites">>) =>
  findAmongSites({ site, sites });

type ReaderParts<S extends object, Q, A> = Parameters<typeof operationWithReader<S, Q, A>>[1];

/** `operationWithReader`, whose members `query` and `fromAnswer` were called `ask` and `found`. */
export function operationBy<S extends object, Q, A>(
  source: StateReader<Q, A>,
  {
    ask,
    found,
    ...parts
  }: Omit<ReaderParts<S, Q, A>, "query" | "fromAnswer"> & {
    readonly ask: (want: S) => Q;
    readonly found: (answer: A, want: S) => S | undefined;
  },
): Operation<S> {
  return operationWithReader(source, { ...parts, query: ask, fromAnswer: found });
}

/** `command({ playbook, name, summary, access })` of today. */
export const commandFor = <S extends z.ZodRawShape>(
  playbook: Omit<Playbook<z.infer<z.ZodObject<S>>>, "input"> & { readonly input: z.ZodObject<S> },
  text: Pick<Command, "name" | "summary" | "access">,
): Command => command({ ...text, playbook });
export { commandFor as playbookCommand };

/** @deprecated Use `withRegions`. This one puts admin1 into the region that is left, if the cluster takes its place. */
export function withRegion(blueprint: Blueprint, region: string): Blueprint {
  const { cluster, admin } = blueprint.regions;
  return withRegions(blueprint, { cluster: region, admin: region === admin ? cluster : admin });
}
