import {
  Blueprint,
  Inventory,
  roles,
  withMachineType,
  withPlacement,
  withRegions,
  withSite,
  withSites,
  withStorageMb,
  withWebCount,
  withChangedSite,
  withoutSite,
  withThisSite,
} from "#core/cluster/cluster.ts";
import { closeNewSites, withClosedSites, withSiteClosed } from "#core/cluster/closed-sites.ts";
import {
  FileEdits,
  fileEditsKind,
  listPendingOverrides,
  mergeSites,
  withKeysOf,
} from "#core/cluster/configured-sites.ts";
import { keepFixedSettings } from "#core/cluster/fixed-settings.ts";
import { deepEqual } from "#core/cluster/operation.ts";
import { withPauses, withSitePause } from "#core/cluster/pauses.ts";
import { canonicalJson } from "#core/util/json.ts";
import { refuseNewSettings } from "#core/cluster/refused-settings.ts";
import { refuseReservedNames } from "#core/cluster/reserved-names.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import type { ClusterStore } from "#core/run/services.ts";
import type { Row, Sql, Store } from "./sql/store.ts";
import { createJsonReader } from "./stored-json.ts";
import { recordSiteDates } from "./site-dates.ts";

type BlueprintStore = Omit<
  ClusterStore,
  "inventory" | "saveInventory" | "forgetCluster" | "list" | "locks" | "generations"
>;

type Edit = (known: Blueprint) => Blueprint;

/** Among the snapshots of a cluster, so it is forgotten with its machines. */
const appliedKind = "applied blueprint";
const snapshotQuery = "select json from snapshots where cluster = ? and kind = ?";

/** Stores a new version made from the newest one, unless both are the same. Returns the version. */
async function addVersion(
  sql: Sql,
  at: () => string,
  name: string,
  make: (newest: Blueprint | undefined) => Blueprint,
): Promise<number> {
  for (;;) {
    const row = await findNewest(sql, name);
    const version = Number(row?.["version"] ?? 0);
    const json = canonicalJson(make(parse(row)));
    if (row?.["json"] === json) return version;
    const saved = await sql.get(
      "insert into blueprints values (?, ?, ?, ?) on conflict (cluster, version) do nothing returning version",
      [name, version + 1, json, at()],
    );
    // Another process has stored this version at the same time.
    if (saved === undefined) continue;
    // Nothing reads a replaced version. Its row stays, so that a slow writer still conflicts with it.
    await sql.run("update blueprints set json = 'null' where cluster = ? and version = ?", [name, version]);
    return version + 1;
  }
}

const findApplied = async (sql: Sql, name: string): Promise<Blueprint | undefined> =>
  parse(await sql.get(snapshotQuery, [name, appliedKind]));

const saveSnapshot = (sql: Sql, at: () => string, name: string, kind: string, value: object): Promise<void> =>
  sql.run(
    `insert into snapshots values (?, ?, ?, ?)
     on conflict (cluster, kind) do update set at = excluded.at, json = excluded.json`,
    [name, kind, at(), canonicalJson(value)],
  );

async function saveApplied(sql: Sql, at: () => string, blueprint: Blueprint): Promise<void> {
  await recordSiteDates(sql, at(), await findApplied(sql, blueprint.name), blueprint);
  await saveSnapshot(sql, at, blueprint.name, appliedKind, blueprint);
}

async function findFileEdits(sql: Sql, name: string): Promise<FileEdits> {
  const row = await sql.get(snapshotQuery, [name, fileEditsKind]);
  return FileEdits.parse(row === undefined ? {} : JSON.parse(String(row["json"])));
}

/** The site as a blueprint has it, with these keys of its new description; without keys, that description. */
function takeKeys({ sites }: Blueprint, site: HostedSite, keys: readonly (keyof HostedSite)[] | undefined): HostedSite {
  const known = sites.find(({ name }) => name === site.name);
  return known === undefined || keys === undefined ? site : withKeysOf(known, site, keys);
}

/** The change of a command, which brings it to the nodes itself: it goes into the newest version, which must exist, and the applied one. */
export async function changeBlueprint(
  sql: Sql,
  at: () => string,
  name: string,
  make: Edit,
  makeApplied = make,
): Promise<number> {
  const applied = await findApplied(sql, name).then((known) => known && makeApplied(known));
  const version = await addVersion(sql, at, name, (known) => {
    if (known === undefined) throw new TypeError(`there is no blueprint of ${name}`);
    return make(known);
  });
  if (applied !== undefined) await saveApplied(sql, at, applied);
  return version;
}

/** Runs for different sites change the applied blueprint at the same time, and none of their changes may be lost. */
const withAppliedLocked = <T>(store: Store, name: string, work: (sql: Sql) => Promise<T>): Promise<T> =>
  store.transaction(async (sql) => {
    await sql.run("update snapshots set at = at where cluster = ? and kind = ?", [name, appliedKind]);
    return work(sql);
  });

/** Stores blueprints, and counts their versions. `at` returns the time in ISO 8601. */
export function createBlueprintStore(store: Store, at: () => string): BlueprintStore {
  const newest = (name: string) => findNewest(store, name);
  const recorded = (name: string) => findApplied(store, name);
  /** A command can bring a site of `nonet.yaml` to the nodes before a build does, so both blueprints close and pause the same sites. */
  const markApplied = (blueprint: Blueprint) =>
    withAppliedLocked(store, blueprint.name, async (sql) => {
      const { closedSites, pauses } = parse(await findNewest(sql, blueprint.name)) ?? blueprint;
      await saveApplied(sql, at, withPauses(withClosedSites(blueprint, closedSites), pauses));
    });
  const change = (name: string, make: Edit, makeApplied = make) =>
    withAppliedLocked(store, name, (sql) => changeBlueprint(sql, at, name, make, makeApplied));
  /** Earlier versions did not record it. Their last blueprint is the best guess for a cluster that has machines. */
  const recordFormerBuild = async (name: string) => {
    const row = await store.get("select json from inventories where cluster = ?", [name]);
    const hasMachines =
      row !== undefined && Object.keys(Inventory.parse(JSON.parse(String(row["json"]))).nodes).length > 0;
    const known = hasMachines && (await recorded(name)) === undefined ? parse(await newest(name)) : undefined;
    if (known !== undefined) await markApplied(known);
  };
  const configured = async (name: string) => {
    const row = await store.get("select web, json from configured where cluster = ?", [name]);
    if (row === undefined || row["json"] !== null) return parse(row);
    // Older versions remembered this number only; everything else was as in the configuration.
    const known = parse(await newest(name));
    return known && withWebCount(known, Number(row["web"]));
  };
  return {
    blueprint: async (name) => {
      const [row, applied] = await Promise.all([newest(name), store.get(snapshotQuery, [name, appliedKind])]);
      const known = parse(row);
      const built = applied?.["json"] === row?.["json"] ? undefined : parse(applied);
      return known && built ? keepFixedSettings(known, built) : known;
    },
    applied: async (name) => (await recorded(name)) ?? parse(await newest(name)),
    markApplied,
    configured,
    configure: async (blueprint, written) => {
      const { name } = blueprint;
      await recordFormerBuild(name);
      const last = await configured(name);
      const applied = await recorded(name);
      const edits = await findFileEdits(store, name);
      let { overrides } = edits;
      const keepChanges = (known: Blueprint): Blueprint => {
        const before = last ?? known;
        const merged = mergeSites({ ...blueprint, written }, { ...before, written: edits.written }, known);
        const pending = listPendingOverrides([...edits.overrides, ...merged.overrides], applied ?? known, merged);
        overrides = pending.map(({ override }) => override);
        return withSites(keepScaled(blueprint, before, known), merged.sites);
      };
      const version = await addVersion(store, at, name, (known) => {
        refuseNewSettings(blueprint, known, last);
        const next = known === undefined ? blueprint : keepChanges(known);
        return refuseReservedNames(withPauses(closeNewSites(next, known, applied), known?.pauses), known);
      });
      if (!deepEqual(edits, { written, overrides }))
        await saveSnapshot(store, at, name, fileEditsKind, { written, overrides });
      if (applied !== undefined && !deepEqual(applied.closedSites, parse(await newest(name))?.closedSites))
        await markApplied((await recorded(name)) ?? applied);
      await store.run(
        `insert into configured (cluster, web, json) values (?, ?, ?)
         on conflict (cluster) do update set web = excluded.web, json = excluded.json`,
        [name, blueprint.nodes.web.count, canonicalJson(blueprint)],
      );
      return version;
    },
    setWebCount: (name, count) => change(name, (known) => withWebCount(known, count)),
    setMachineType: (name, role, type) => change(name, (known) => withMachineType(known, role, type)),
    setStorageMb: (name, storageMb) => change(name, (known) => withStorageMb(known, storageMb)),
    setRegion: (name, region, admin) =>
      change(name, (known) => withRegions(known, { cluster: region, admin: admin ?? known.regions.admin })),
    addSite: (name, site) =>
      change(
        name,
        (known) => refuseReservedNames(withSite(known, site), known),
        (applied) => withThisSite(applied, site),
      ),
    changeSite: (name, site, keys, served = site) =>
      change(
        name,
        (known) => withChangedSite(known, takeKeys(known, site, keys)),
        (applied) => withThisSite(applied, takeKeys(applied, served, keys)),
      ),
    setSiteClosed: (name, site, isClosed) => change(name, (known) => withSiteClosed(known, site, isClosed)),
    setSitePause: (name, key, pause) => change(name, (known) => withSitePause(known, key, pause)),
    removeSite: (name, site) => change(name, (known) => withSiteClosed(withoutSite(known, site), site, false)),
  };
}

const findNewest = (sql: Sql, name: string): Promise<Row | undefined> =>
  sql.get("select version, json from blueprints where cluster = ? order by version desc limit 1", [name]);

const readBlueprint = createJsonReader(Blueprint);
const parse = (row: Row | undefined): Blueprint | undefined => row && readBlueprint(String(row["json"]));

/** The configuration, but with the `known` sizes and regions where it still says what it said `last`: people changed them in chat. */
function keepScaled(configured: Blueprint, last: Blueprint, known: Blueprint): Blueprint {
  const isSame = (read: (blueprint: Blueprint) => unknown) => read(configured) === read(last);
  const counted = isSame(({ nodes }) => nodes.web.count) ? withWebCount(configured, known.nodes.web.count) : configured;
  const sized = isSame(({ storageMb }) => storageMb) ? withStorageMb(counted, known.storageMb) : counted;
  const keepRegion = (key: "cluster" | "admin") =>
    (isSame(({ regions }) => regions[key]) ? known : configured).regions[key];
  const placed = withPlacement(sized, {
    ...known,
    regions: { cluster: keepRegion("cluster"), admin: keepRegion("admin") },
  });
  return roles
    .filter((role) => isSame(({ nodes }) => nodes[role].type))
    .reduce((blueprint, role) => withMachineType(blueprint, role, known.nodes[role].type), placed);
}
