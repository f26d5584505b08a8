import { listManaged } from "#playbooks/steps/rollout/find-drift.ts";
import { type Alert } from "#cluster/observation/alert.ts";
import { basename } from "node:path";
import {
  checkValidity,
  compareSettings,
  listUncompared,
  type SettingsReading,
} from "#cluster/machine/checks/used-settings.ts";
import { periodicCheck } from "#cluster/observation/periodic-check.ts";
import { checkServerSettings } from "#cluster/database/desired/db-accounts.ts";
import { systems } from "#cluster/machine/desired/debian.ts";
import { usedSettings } from "#cluster/machine/ops/facts/used-settings.ts";
import { type Role, isInService, nodesWith, roles, type Node } from "#core/cluster/cluster.ts";
import { readShellFunctions } from "#core/cluster/node-program.ts";
import { joinScripts, sh } from "#core/cluster/shell.ts";

const validatePhp = readShellFunctions("cluster/web/programs/validate_php.sh");

function listValidators({ role, os }: Node): Record<string, readonly string[]> {
  // Not Corosync, whose test writes to the journal that it has exited; all of its files are compared as drift.
  const nginx = ["nginx", "-t", "-q"];
  const { phpProgram, phpUnit, phpFolder } = systems[os];
  const php = sh`validate_php ${phpProgram} ${`/run/php/${phpUnit}.pid`} ${phpFolder} /usr/lib/php`;
  const ofRole = {
    lb: { nginx, frr: ["vtysh", "-C"] },
    web: { nginx, php: ["sh", "-c", joinScripts([validatePhp, php])] },
    db: { mariadb: checkServerSettings },
    nfs: { drbd: ["drbdadm", "sh-nop"] },
    admin: { nagios: ["nagios4", "-v", "/etc/nagios4/nagios.cfg"] },
  };
  return { sshd: ["sshd", "-t"], ...ofRole[role] };
}

function checkRole(
  cluster: string,
  role: Role,
  own: readonly SettingsReading[],
  managed: ReadonlySet<string>,
): Alert[] {
  const isManaged = (path: string) =>
    managed.has(path) || (/\.(wants|requires)\//.test(path) && managed.has(basename(path)));
  const isComparable = new Set(own.map(({ node }) => node.os)).size === 1;
  const differing = isComparable ? compareSettings(cluster, role, own, isManaged) : [];
  const invalid = own.flatMap((reading) => checkValidity(cluster, reading));
  return [...invalid, ...differing];
}

/** Compares what no build has written among the nodes of each role, and asks each program whether it would start. */
export const settingsCheck = periodicCheck({
  name: "settings",
  everyMs: 5 * 60_000,
  readExternal: listManaged,
  facts: (_cluster, node) => (isInService(node) ? [usedSettings(node, listValidators(node))] : null),
  evaluate(readings, { cluster, external }) {
    const { name } = cluster.blueprint;
    const known = readings.flatMap(({ node, observed: [found] }) =>
      found?.known ? { node, settings: found.value } : [],
    );
    const results = roles.map((role) => {
      const nodes = nodesWith(cluster, role).filter(isInService);
      const own = known.filter(({ node }) => node.role === role);
      if (external.known && own.length === nodes.length)
        return { alerts: checkRole(name, role, own, external.value), unknown: listUncompared(role, own) };
      return { alerts: [], unknown: [`settings ${role}`, ...nodes.map((node) => `settings invalid ${node.name}`)] };
    });
    return { results };
  },
});
