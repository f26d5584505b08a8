import type { Blueprint, Cluster } from "#core/cluster/cluster.ts";
import { deepEqual } from "#core/cluster/operation.ts";
import type { Services } from "#core/run/services.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { desiredState } from "#roles/desired-state.ts";
import { loadAppliedBlueprint, loadBlueprint } from "../load-cluster.ts";

function listUneditedSites(applied: Blueprint, newest: Blueprint): string[] {
  const before = new Map(applied.sites.map((site) => [site.name, site]));
  return newest.sites.filter((site) => deepEqual(site, before.get(site.name))).map(({ name }) => name);
}

/**
 * Names the edits of `nonet.yaml` that would change nodes, and wait for a build; empty without any.
 * @param afterwards the applied blueprint after a command that takes some of them up
 */
export async function describePendingEdits(
  services: Services,
  cluster: Cluster,
  afterwards?: Blueprint,
): Promise<string> {
  const { name } = cluster.blueprint;
  const applied = afterwards ?? (await loadAppliedBlueprint(services, name));
  const newest = await loadBlueprint({ services }, name);
  const keys = Object.keys({ ...applied, ...newest }) as (keyof Blueprint)[];
  const edited = keys.filter((key) => !deepEqual(applied[key], newest[key]));
  if (edited.length === 0) return "";
  const secrets = await services.vault.secrets(name);
  const unedited = new Set(listUneditedSites(applied, newest).slice(1));
  // One of the sites that were not edited stands for all, so that they cost nothing.
  const listWants = (whole: Blueprint) => {
    const blueprint = { ...whole, sites: whole.sites.filter((site) => !unedited.has(site.name)) };
    return cluster.nodes
      .flatMap((node) => desiredState({ ...cluster, blueprint }, node, secrets))
      .flatMap(({ stages }) => stages.flatMap(({ items }) => items.map(({ want }) => want)));
  };
  const now = listWants(applied);
  const pending = edited.filter((key) => !deepEqual(now, listWants({ ...applied, [key]: newest[key] })));
  if (pending.length === 0) return "";
  return `Does not apply the edits to ${joinWithAnd(pending.map((key) => `“${key}”`))} in nonet.yaml; /cluster build ${name} applies them.`;
}
