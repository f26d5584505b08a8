import { z } from "zod";
import { sha256 } from "../util/hash.ts";
import { canonicalJson, type Json } from "../util/json.ts";
import { compose, joinText, plainText, Text } from "../util/text.ts";
import { Disruption } from "../cluster/disruption.ts";
import { Change } from "../cluster/operation.ts";
import { Loss } from "./loss.ts";
import { listAddressWarnings } from "./outgoing-addresses.ts";
import { removeEffects } from "./plan-effects.ts";
import { Risk } from "./risk.ts";

/** A machine to create. */
const PlannedNode = z.object({
  /** `db1`. */
  node: z.string(),
  /** The provider's label: `prod-db1`. */
  label: z.string(),
  region: z.string(),
  type: z.string(),
  /** `null` where the provider does not say. */
  monthlyUsd: z.number().nullable(),
});

/** A change on a node. */
const PlannedChange = z.object({
  node: z.string(),
  operation: z.string(),
  key: z.string(),
  changes: z.array(Change).readonly(),
  /** What they mean, where that takes knowledge of the cluster: `MariaDB (TCP 3306) opens to web3`. */
  effects: z.array(z.string()).readonly().exactOptional(),
  /** What it takes away, and what nobody should overlook in it. Any plan that has this change declares them as its own. */
  losses: z.array(Loss).readonly().exactOptional(),
  warnings: z.array(z.string()).readonly().exactOptional(),
  /** What it costs while the node serves. */
  disruption: Disruption.exactOptional(),
  /** Identifies the wanted state, where that is known in advance: the run may bring the item to no other. */
  digest: z.string().exactOptional(),
  /** Its lines only spell out what the plan says elsewhere, such as a new web server, so another release may write them in its own way. */
  isDerived: z.boolean().exactOptional(),
});
export type PlannedChange = Readonly<z.infer<typeof PlannedChange>>;

/** A machine to delete. */
const PlannedDelete = z.object({
  node: z.string(),
  label: z.string(),
  /**
   * Set where another machine of the cluster has the same node name, as after a region failover. People are then shown the label
   * and the region, and never `node`.
   */
  region: z.string().exactOptional(),
  /** The provider's id. */
  id: z.int(),
  monthlyUsd: z.number().nullable(),
});

/** All changes that a run will make. Plain JSON without secrets: it is stored and shown. */
export const Plan = z.object({
  playbook: z.string(),
  version: z.int(),
  cluster: z.string().nullable(),
  input: z.custom<Json>(),
  risk: Risk,
  /** The effect in one sentence; further ones say what else the decision needs. */
  summary: Text,
  /** What nobody should overlook, a sentence each. Cards put “Careful:” before them. */
  warnings: z.array(Text).readonly().exactOptional(),
  /** What is good to know, but decides nothing. In chats it is in the thread. */
  explanation: z.array(z.string()).readonly().exactOptional(),
  /** What visitors notice, in a sentence or two; losses are not repeated here. Without it, cards say what the risk allows. */
  impact: Text.exactOptional(),
  /**
   * All that the run takes away. An empty list promises that nothing is lost: no row, file, queued mail, key, job or setting. The engine
   * gives one to the plans of Nonet's own playbooks. Those of extensions and of releases before 0.5.0 may have none, and promise nothing.
   */
  losses: z.array(Loss).readonly().exactOptional(),
  /** Sites of which `impact` warns that they may not answer afterwards. The loss of any other fails the run. */
  disruptedSites: z.array(z.string()).readonly().exactOptional(),
  /** How the bill changes, where that is not the price of `creates` and `deletes`: `$24.00 more a month`. */
  cost: z.string().exactOptional(),
  creates: z.array(PlannedNode).readonly(),
  changes: z.array(PlannedChange).readonly(),
  deletes: z.array(PlannedDelete).readonly(),
  /** Monthly price of the cluster after the run. */
  monthlyUsd: z.number().nullable(),
  /** Typical duration of such a run, filled in by the engine. */
  usualSeconds: z.number().nullable(),
  /** Identifies the observations behind the plan, where the changes alone do not: a different text needs a new approval. */
  fingerprint: z.string(),
});
export type Plan = Readonly<z.infer<typeof Plan>>;

/** What a playbook's `plan` returns: a summary, and whatever differs from the defaults. */
export type PlanDetails = Pick<Plan, "summary"> &
  Partial<Plan> & {
    /** Set where the web servers that it creates or deletes change nothing for a live site: those of a drill, or of a new cluster. */
    readonly omitsAddressWarning?: boolean;
  };

/** Adds the defaults and the fields of its playbook to a plan, and the warnings and losses that follow from its machines and changes. */
export function completePlan<I extends object>(
  playbook: PlannedPlaybook<I>,
  input: I,
  { omitsAddressWarning = false, ...details }: PlanDetails,
): Plan {
  const plan: Plan = {
    playbook: playbook.name,
    version: playbook.version,
    cluster: playbook.cluster(input),
    input: JSON.parse(JSON.stringify(input)) as Json,
    risk: playbook.risk,
    ...(playbook.impact !== undefined && { impact: playbook.impact }),
    creates: [],
    changes: [],
    deletes: [],
    monthlyUsd: null,
    usualSeconds: null,
    fingerprint: "",
    ...details,
  };
  const warnings = [
    ...(omitsAddressWarning ? [] : listAddressWarnings(plan)),
    ...new Set(plan.changes.flatMap((change) => change.warnings ?? [])),
  ];
  const losses = new Map(
    plan.changes.flatMap((change) => change.losses ?? []).map((loss) => [canonicalJson(loss), loss]),
  );
  return {
    ...plan,
    ...(warnings.length > 0 && { warnings: [...(plan.warnings ?? []), ...warnings] }),
    ...(losses.size > 0 && { losses: [...(plan.losses ?? []), ...losses.values()] }),
  };
}

/** The fields of a playbook that its plans repeat. */
interface PlannedPlaybook<I> {
  readonly name: string;
  readonly version: number;
  readonly risk: Risk;
  readonly impact?: string;
  cluster(input: I): string | null;
}

/** Summary, warnings and explanation as one paragraph. */
export const describePlan = ({ summary, warnings = [], explanation = [] }: Plan): string =>
  plainText(joinText([summary, ...warnings.map((warning) => compose`Careful: ${warning}`), ...explanation]));

/** Whether a plan has no changes. */
export function isEmptyPlan(plan: Plan): boolean {
  return plan.creates.length + plan.changes.length + plan.deletes.length === 0;
}

/** SHA-256 (hexadecimal) of what people approve: the plan without its explanations and typical duration. */
export function planHash(plan: Plan): string {
  const { playbook, version, cluster, input, risk, creates, deletes, monthlyUsd, fingerprint } = plan;
  const approved = { playbook, version, cluster, input, risk, creates, deletes, monthlyUsd, fingerprint };
  const { losses = [] } = plan;
  return sha256(
    canonicalJson({ ...approved, changes: removeEffects(plan.changes), ...(losses.length > 0 && { losses }) }),
  );
}
