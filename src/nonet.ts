/** What commands and playbooks of your own are made of: `import { playbook } from "nonet"`. */
export { z } from "zod";
export { convergeStep } from "../playbooks/steps/converge-step.ts";
export { loadCluster } from "../playbooks/steps/load-cluster.ts";
export { inspectAfter, inspectBefore } from "../playbooks/steps/compare-inspections.ts";
export { waitUntilServing } from "../playbooks/steps/wait-until-serving.ts";
export { waitUntilTrue, type Condition } from "../playbooks/steps/wait-until-true.ts";
export { convergeNode, readFact } from "./checks/collect/query-node.ts";
export * from "./core/cluster.ts";
export * from "./core/command.ts";
export * from "./core/converge.ts";
export * from "./core/errors.ts";
export * from "./core/fact.ts";
export * from "./core/format.ts";
export * from "./core/operation.ts";
export * from "./core/plan.ts";
export * from "./core/playbook.ts";
export { includeScript, runScript, sh, type Action, type Script } from "./core/shell.ts";
export type * from "./core/target.ts";
export { fileItem } from "./ops/file.ts";
export { httpGet, type HttpAnswer } from "./ops/facts/http.ts";
export { unitStates } from "./ops/facts/units.ts";
export * from "./ops/restart.ts";
export { unitItem } from "./ops/systemd.ts";
export { fact } from "./sim/fact.ts";
export * from "./deprecated.ts";
// In the place of those above: the same, and members can also be used by their old names.
export {
  command,
  converge,
  playbook,
  type AliasedCommandContext as CommandContext,
  type AliasedPlanContext as PlanContext,
  type AliasedPlaybook as Playbook,
  type AliasedRun as Run,
  type AliasedRunActions as RunActions,
  type AliasedStepContext as StepContext,
  type AliasedTarget as Target,
} from "./deprecated-members.ts";
