import { OpsError } from "../util/errors.ts";
import type { Blueprint } from "./blueprint.ts";

/** A key of `nonet.yaml` that a built cluster cannot follow. */
interface FixedSetting {
  readonly key: string;
  /** `undefined` where nothing depends on it. */
  readonly read: (blueprint: Blueprint) => string | undefined;
  readonly write: (blueprint: Blueprint, value: string) => Blueprint;
  readonly why: string;
  readonly way: (cluster: string) => string;
}

const fixedSettings: readonly FixedSetting[] = [
  {
    key: "network.vlan",
    read: ({ network }) => network.vlan,
    write: (blueprint, vlan) => ({ ...blueprint, network: { ...blueprint.network, vlan } }),
    why: "the nodes of every pair would lose contact, and the database and storage would lose their addresses, all at the same time",
    way: (cluster) =>
      `build a second cluster with it, and move each site of ${cluster} with /site export and /site import`,
  },
  {
    key: "site.database.name",
    read: ({ site }) => (site.domains.length === 0 ? undefined : site.database.name),
    write: ({ site, ...rest }, name) => ({ ...rest, site: { ...site, database: { ...site.database, name } } }),
    why: "the site would get an empty database, and lose access to the database that holds its data",
    way: (cluster) => `add a site with /site add ${cluster}, and import the data there`,
  },
];

/** The blueprint with the fixed settings that the cluster was built with, so that all other commands go on working. */
export const keepFixedSettings = (blueprint: Blueprint, built: Blueprint): Blueprint =>
  fixedSettings.reduce((kept, { read, write }) => {
    const value = read(built);
    return value === undefined || value === read(kept) ? kept : write(kept, value);
  }, blueprint);

/** @throws OpsError `fixed_setting` */
export function refuseFixedSettings(configured: Blueprint, built: Blueprint): void {
  for (const { key, read, why, way } of fixedSettings) {
    const have = read(built);
    const want = read(configured);
    if (have === undefined || want === undefined || have === want) continue;
    throw fixedSettingError(built.name, { key, have, want, why, way: way(built.name) });
  }
}

type RefusedEdit = Readonly<Record<"key" | "have" | "want" | "why" | "way", string>>;

export const fixedSettingError = (cluster: string, { key, have, want, why, way }: RefusedEdit): OpsError =>
  new OpsError({
    code: "fixed_setting",
    message: `“${key}” of ${cluster} cannot change from ${have} to ${want}: ${why}.`,
    state: "Nothing was changed.",
    hint: `Set it back to ${have} in nonet.yaml and reload Nonet. To use ${want}, ${way}.`,
  });
