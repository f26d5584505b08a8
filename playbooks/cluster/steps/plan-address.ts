import { domainsOf, type Blueprint, type Inventory } from "#core/cluster/cluster.ts";
import type { PlannedChange } from "#core/run/plan.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import { describeDomainSwitch, planDomainSwitch } from "#playbooks/steps/balancer/domain-records.ts";

/** The operations by which the plan of a build tells its run to ask for the floating address, and to switch DNS. */
type AddressOperation = "floating address" | "DNS records";

interface PlannedAddress {
  readonly changes: readonly PlannedChange[];
  readonly summary: string;
  /** One line for each DNS record. */
  readonly explanation: readonly string[];
}

/** What a build does about a missing floating address, and about DNS records that still lead to lb1's own address. */
export async function planAddress(
  context: PlanContext,
  blueprint: Blueprint,
  inventory: Inventory | undefined,
): Promise<PlannedAddress> {
  const { publicAddress, formerAddresses = [] } = inventory ?? {};
  const own = publicAddress?.isOwn === true ? publicAddress.address : undefined;
  const from = own === undefined ? formerAddresses : [...formerAddresses, own];
  const floating = own === undefined ? publicAddress?.address : undefined;
  const toChange = (operation: AddressOperation, have: string): PlannedChange => ({
    node: "lb1",
    operation,
    key: blueprint.name,
    changes: [{ field: "address", have, want: floating ?? "(public floating address)" }],
  });
  const hasRecords = from.length > 0 && domainsOf(blueprint).length > 0;
  return {
    changes: [
      ...(own === undefined ? [] : [toChange("floating address", own)]),
      ...(hasRecords ? [toChange("DNS records", from.join(", "))] : []),
    ],
    summary:
      own === undefined
        ? ""
        : "Asks Linode for the missing floating address, and adds it while lb1's own address continues to serve. If Linode refuses, the changes that use the floating address are skipped, and Nonet drafts a support ticket for you.",
    explanation: hasRecords ? describeDomainSwitch(await planDomainSwitch(context, blueprint, from, floating)) : [],
  };
}

/** Whether the plan of a build has this part of `planAddress`. The inventory cannot tell, because the run changes it. */
export const isPlanned = (run: Run, wanted: AddressOperation): boolean =>
  run.coverage?.plan?.changes.some(({ operation }) => operation === wanted) ?? false;
