import { listOwnPackages } from "#cluster/machine/desired/base.ts";
import { requiredUnits, systems } from "#cluster/machine/desired/debian.ts";
import { unit as unitOperation, type Unit } from "#cluster/machine/ops/systemd.ts";
import type { Cluster, Node, Role } from "#core/cluster/cluster.ts";
import type { Disruption } from "#core/cluster/disruption.ts";
import type { ClusterSecrets } from "#core/cluster/secrets.ts";
import { suggestName } from "#core/command/words.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { desiredState } from "#roles/desired-state.ts";

/** A service that may be restarted on a node. */
export interface NodeService {
  readonly node: Node;
  readonly unit: string;
  readonly cost: Disruption | undefined;
  /** Fails if it would not start again. */
  readonly validate: readonly string[];
}

/** They only load settings at boot. */
const oneShots = ["systemd-sysctl.service", "netfilter-persistent.service"];

/** The services that Nonet runs on a node, and those of the packages that `nonet.yaml` adds. */
function listServices(cluster: Cluster, node: Node, secrets: ClusterSecrets): NodeService[] {
  const managed = desiredState(cluster, node, secrets)
    .flatMap(({ stages }) => stages.flatMap(({ items }) => items))
    .flatMap(({ operation, want }) => (operation === unitOperation ? [want as Unit] : []))
    .filter(({ unit, running }) => running && unit.endsWith(".service") && !oneShots.includes(unit));
  const required = requiredUnits(node).map((name) => `${name}.service`);
  const others = ["ssh", ...(node.role === "web" ? ["cron"] : []), ...listOwnPackages(cluster, node)];
  const units = new Set([...required, ...managed.map(({ unit }) => unit), ...others.map((name) => `${name}.service`)]);
  return [...units].map((unit) => {
    const own = managed.findLast((one) => one.unit === unit);
    // What a build only reloads has no cost of a restart yet.
    const assumed = required.includes(unit) || own?.onChange === "reload" ? "outage" : undefined;
    const cost = own?.onChange === "restart" ? (own.restartCost ?? undefined) : assumed;
    return { node, unit, cost, validate: own?.validate ?? [] };
  });
}

/** Other names by which people know a service. */
function listNames({ node, unit }: NodeService): string[] {
  const name = unit.replace(/\.service$/, "");
  const isPhp = name === systems[node.os].phpUnit || /^site-.+-pages$/.test(name);
  const known: Readonly<Record<string, readonly string[]>> = {
    mariadb: ["mysql", "mysqld"],
    nagios4: ["nagios"],
    ssh: ["sshd"],
    "nagios-nrpe-server": ["nrpe"],
  };
  return [name, unit, ...(isPhp ? ["php", "php-fpm"] : []), ...(Object.hasOwn(known, name) ? (known[name] ?? []) : [])];
}

export interface WantedService {
  readonly service: string;
  readonly node?: string | undefined;
  readonly role?: Role | undefined;
}

/** Where a service runs; `php` is that of every site. @throws OpsError `unknown_service` */
export function findService(
  cluster: Cluster,
  secrets: ClusterSecrets,
  { service, node, role }: WantedService,
): NodeService[] {
  const nodes = cluster.nodes.filter((one) => one.name === (node ?? one.name) && one.role === (role ?? one.role));
  const all = nodes.flatMap((one) => listServices(cluster, one, secrets));
  const found = all.filter((one) => listNames(one).includes(service));
  if (found.length > 0) return found;
  const names = [...new Set(all.flatMap((one) => listNames(one).slice(0, 1)))].toSorted();
  const { name } = cluster.blueprint;
  throw new OpsError({
    code: "unknown_service",
    message: `Nonet cannot restart a service named ${service} on ${node ?? (role === undefined ? name : `the ${role} nodes`)}${suggestName(service, names)}.`,
    state: "Nothing was changed.",
    hint: /^(?:nfs|drbd)/.test(service)
      ? `Pacemaker manages the storage; /failover nfs ${name} restarts it on the other node.`
      : `Nonet can restart ${joinWithAnd(names) || "nothing there"}.`,
  });
}
