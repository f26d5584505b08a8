import type { Change } from "../cluster/operation.ts";
import type { PlannedChange } from "../run/plan.ts";

/** Something that a plan does, in the words of an operator. */
export interface PlannedAction {
  /** `null` where the text says it all, so that it is the same for every node that takes part. */
  readonly node: string | null;
  readonly text: string;
}

type Describe = (change: Change, where: Pick<PlannedChange, "node" | "key">) => string | undefined;

const activeRoles: Readonly<Record<string, string>> = { lb: "load balancer", db: "database", nfs: "storage node" };

const formatChange = ({ have, want }: Change): string => (have === null ? want : `${have} → ${want}`);

function describeSiteChange(change: Change, site: string): string {
  const { field, have, want } = change;
  switch (field) {
    case "domain":
      return `Add the site ${site} at ${want}`;
    case "beside it":
      return have === null ? `Create a staging copy of ${site}` : `Prepare a preview of ${site} from ${want}`;
    case "content":
      return `Replace the content of ${site} with ${want}`;
    case "release":
      return `Deploy ${want} to ${site}${have === null ? "" : `, in place of ${have}`}`;
    case "earlier release":
      return `Roll ${site} back to release ${want}`;
    case "settings":
      return `Apply the saved settings to ${have === null ? "" : `the copy ${have} of `}${site}, which keeps ${want}`;
    case "code of copy":
      return `Deploy ${want} to ${have === null ? "the new copy" : `the copy ${have}`} of ${site}`;
    case "data of copy":
      return `Replace the data of the copy ${have} with the live data of ${site}`;
    case "served":
      return `Delete the site ${site} with its files and database`;
    case "export":
      return `Create an archive of ${site}`;
    case "run":
      return `Run in ${site}: ${want}`;
    default:
      return `Set ${field} of ${site}: ${formatChange(change)}`;
  }
}

function describeGate({ field, want }: Change, site: string): string {
  if (field === "throttle") return want === "off" ? "Stop throttling" : `Throttle one client of ${site} for ${want}`;
  return want === "no" ? `Turn off the maintenance page of ${site}` : `Show a maintenance page on ${site} for ${want}`;
}

function describeBackupPlace(change: Change, kind: string): string {
  if (change.have === "nowhere") return `Start backups ${change.want}`;
  return change.want === "nowhere" ? `Stop backups ${change.have}` : `Backups of ${kind}: ${formatChange(change)}`;
}

/** By operation: what concerns the cluster, or names its node by itself. */
const forCluster: Readonly<Record<string, Describe>> = {
  placement: ({ have, want }) =>
    `Fail over the ${activeRoles[want.replace(/\d+$/, "")] ?? "role"} from ${have} to ${want}`,
  machine: ({ field, want }, { node }) =>
    ({
      boot: `Reboot ${node}`,
      runs: `Reboot ${node} so that its updates take effect`,
      disks: `Erase the disks of ${node} and reinstall it`,
      power: `Power-cycle ${node}, which does not answer`,
      takeover: `Power off ${node}; ${want} takes over`,
    })[field],
  node: ({ have }, { node }) => (have === "off" ? `Boot ${node}, and configure it to match the blueprint` : undefined),
  blueprint: (change, { key }) => `Save the new ${change.field} of the ${key} nodes: ${formatChange(change)}`,
  site: (change, { key }) => describeSiteChange(change, key),
  "site option": ({ field, have, want }, { key }) => `Set the ${field} of ${key} to ${want} (now ${have})`,
  "site entry added": ({ field, want }, { key }) => `Add to the ${field} of ${key}: ${want}`,
  "site entry removed": ({ field, have }, { key }) => `Remove from the ${field} of ${key}: ${have}`,
  "site entry changed": (change, { key }) => `Change in the ${change.field} of ${key}: ${formatChange(change)}`,
  gate: (change, { key }) => describeGate(change, key),
  region: ({ field, have, want }, { key }) => `Move ${key} from ${have} to ${want}, ${field}`,
  generation: ({ field, have }) =>
    field === "state" ? "Remove the deleted machines from Nonet's inventory" : `Delete the ${field} ${have}`,
  data: (_change, { key }) => `Restore the ${key} from the backups`,
  backups: (change, { key }) =>
    change.field === "state" ? `Recover the backups of ${key} ${change.want}` : describeBackupPlace(change, key),
  table: ({ want }, { node, key }) => `Replace the rows of ${key} on ${node} with ${want}`,
  "bucket key": (change, { key }) => `Use the new key of the bucket ${key} (fingerprint ${formatChange(change)})`,
  "backup alarms": ({ have }) => `Accept the buckets as they are, and close their alarms (${have})`,
  "accepted loss": (_change, { node, key }) => `Let ${node} take over without the writes that only ${key} has`,
  "node death": (_change, { node, key }) => `Stop ${node} from waiting for ${key}`,
  nights: ({ field, want }) =>
    `Nonet ${{ starts: "takes only the actions above:", calls: "pages people only", "acts alone": "acts unattended" }[field] ?? field} ${want}`,
  "temporary rule": ({ want }) => want,
  "temporary servers": ({ field, want }) => `Keep ${field} ${want}`,
  "service state": ({ want }, { node }) => `${node} will be ${want}`,
  "database session": ({ have }, { node, key }) => `End session ${key} on ${node}: ${have}`,
  "floating address": () => "Ask Linode for the floating address, and add it if it is granted",
  "DNS records": ({ have }) => `Switch the DNS records at Linode from ${have} to the new address`,
  "DNS deletion": ({ field, have }, { key }) => `Delete the DNS record ${key} ${field} ${have}`,
  "DNS return": ({ want }, { key }) => `Add the DNS record of ${key} again, with ${want}`,
  DNS: ({ field, want }) => `Add the TXT record ${field}: ${want}`,
};

/** By operation: what is done on each node. */
const forNode: Readonly<Record<string, Describe>> = {
  machine: (change) => {
    const name = { plan: "Linode plan", storage: "storage disk", system: "reinstall," }[change.field] ?? change.field;
    return `${name} ${formatChange(change)}`;
  },
  node: ({ have, want }) => (want === "as in the blueprint" ? `configure all of it (${have})` : `${have} → ${want}`),
  "SSH keys": ({ field, want }) => `${want === "removed" ? "remove" : "add"} the SSH key of ${field}`,
  "freed space": ({ field }) => `delete ${field}`,
  drain: () => "drain first, so that open requests finish",
  exchange: ({ field }) => `rotate ${field}`,
  mails: ({ field, have, want }, { key }) => `${field} ${have} mails of ${key} → ${want}`,
  "database copy": ({ field }, { key }) => (field === "kept" ? `delete the database copy ${key}` : undefined),
  "pacemaker obstacles": ({ have }) => `clear in Pacemaker: ${have}`,
};

/**
 * The actions that a planned change stands for. `undefined` for those that a diff shows better, as of files and packages,
 * and for operations of extensions.
 */
export function describeAction(planned: PlannedChange): PlannedAction[] | undefined {
  const { node, operation, changes } = planned;
  const actions = changes.flatMap((change): PlannedAction[] => {
    const whole = forCluster[operation]?.(change, planned);
    if (whole !== undefined) return [{ node: null, text: whole }];
    const local = forNode[operation]?.(change, planned);
    return local === undefined ? [] : [{ node, text: local }];
  });
  return actions.length === changes.length && actions.length > 0 ? actions : undefined;
}
