/**
 * What commands and playbooks of your own are made of: `import { playbook } from "nonet"`. Each name that the manual shows
 * is a promise to extensions.
 */
export { z } from "zod";
export { convergeStep } from "#playbooks/steps/converge-step.ts";
export { loadCluster } from "#playbooks/steps/load-cluster.ts";
export { inspectAfter, inspectBefore } from "#playbooks/steps/inspection/compare-inspections.ts";
export { waitUntilServing } from "#playbooks/steps/wait-until-serving.ts";
export { waitUntilTrue, type Condition } from "#playbooks/steps/wait-until-true.ts";
export { convergeNode, readFact } from "./cluster/observation/query-node.ts";
export {
  Blueprint,
  Cluster,
  ClusterName,
  Inventory,
  InventoryNode,
  Node,
  NodePlan,
  StorageMb,
  WebCount,
  clusterTag,
  createCluster,
  defaultSystem,
  domainsOf,
  joinInventory,
  nodeLabel,
  nodePlan,
  nodesWith,
  operatingSystems,
  pairRoles,
  peerOf,
  plannedNodes,
  privateFloating,
  roles,
  systemFor,
  withChangedSite,
  withMachineType,
  withRegions,
  withSite,
  withStorageMb,
  withWebCount,
  type Floating,
  type OperatingSystem,
  type PairRole,
  type Role,
} from "./core/cluster/cluster.ts";
export {
  clusterOptions,
  command,
  respond,
  type Command,
  type CommandContext,
  type CommandResult,
  type NoticeActions,
  type OneTimeCodes,
  type ReviewActions,
  type RunActions,
  type SignInActions,
} from "./core/command/command.ts";
export { converge, findDifferences, type ConvergeResult, type Stage } from "./core/cluster/converge.ts";
export {
  OpsError,
  describeFailure,
  isUnreachable,
  summarizeFailure,
  toFailure,
  type Failure,
  type OpsErrorOptions,
} from "./core/util/errors.ts";
export { notObserved, valueIfKnown, type Fact, type Observed } from "./core/cluster/fact.ts";
export {
  endSentence,
  formatAgo,
  formatDateTime,
  formatDuration,
  formatElapsed,
  formatLatency,
  formatSize,
  formatUtcTime,
  joinWithAnd,
  joinWithOr,
  pluralize,
  removeControls,
  toSingleLine,
} from "./core/util/format.ts";
export { plainText, type Text } from "./core/util/text.ts";
export {
  Change,
  deepEqual,
  desiredItem,
  diffFields,
  operation,
  operationWithReader,
  type DesiredItem,
  type Operation,
  type StateReader,
} from "./core/cluster/operation.ts";
export { Loss } from "./core/run/loss.ts";
export { Plan, completePlan, isEmptyPlan, planHash, type PlanDetails, type PlannedChange } from "./core/run/plan.ts";
export type { Risk } from "./core/run/risk.ts";
export {
  declarePlaybook as playbook,
  nodeStep,
  runInParallel,
  runInSequence,
  type Access,
  type Defaulted,
  type HelpfulResult,
  type PlanContext,
  type Playbook,
  type Result,
  type Run,
  type StepName,
  type StepOutcome,
} from "./core/run/playbook.ts";
export type { StepContext } from "./core/run/step-context.ts";
export { includeScript, runScript, sh, type Action, type Script } from "./core/cluster/shell.ts";
export {
  unresponsiveMs,
  type CallOptions,
  type ChangeOptions,
  type CheckOptions,
  type Difference,
  type FactValues,
  type FencingToken,
  type LastChange,
  type Target,
} from "./core/cluster/target.ts";
export { fileItem } from "./cluster/machine/ops/file.ts";
export { httpGet, type HttpAnswer } from "./cluster/machine/ops/facts/http.ts";
export { unitStates } from "./cluster/machine/ops/facts/units.ts";
export { describeStartTime, restart, restartedSince, unitStartTime } from "./cluster/machine/ops/restart.ts";
export { unitItem } from "./cluster/machine/ops/systemd.ts";
export { fact } from "./sim/fact.ts";
