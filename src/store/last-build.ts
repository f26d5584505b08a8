import { packagePath } from "#core/command/command-line.ts";
import { qualifyName } from "#core/command/built-in-names.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinWithAnd } from "#core/util/format.ts";
import type { Row, Sql } from "./sql/store.ts";

/** The oldest version of Nonet whose nodes this one can change. */
const oldestSupported = "0.4.0";
/** The oldest one whose nodes have the files and programs that most commands for sites rely on. */
const oldestForSites = "0.5.0";

/** Among the snapshots of a cluster, so it is forgotten with its machines. */
const builtByKind = "built by";
/** 0.4.0 recorded no version. It stored this snapshot in the last step of a build, and nowhere else. */
const kindOf040 = "comparison request with definitions";

const listNames = (playbook: string): string[] => [playbook, qualifyName(playbook)];

/** Whether this is the playbook of `/cluster build`. */
export const isBuild = (playbook: string): boolean => listNames("build").includes(playbook);

/** Records the release that has completed a build. `at` is the time in ISO 8601. */
export const recordBuild = (sql: Sql, at: string, cluster: string, release: string): Promise<void> =>
  sql.run(
    `insert into snapshots values (?, ?, ?, ?)
     on conflict (cluster, kind) do update set at = excluded.at, json = excluded.json`,
    [cluster, builtByKind, at, JSON.stringify(release)],
  );

/** The clusters whose machines an unsupported version has set up, and no supported one has built since. Reads every format. */
export async function listOutdatedClusters(sql: Sql): Promise<string[]> {
  const outdated = [];
  for (const row of await sql.all("select cluster, json from inventories order by cluster")) {
    const cluster = String(row["cluster"]);
    const { nodes } = JSON.parse(String(row["json"])) as { readonly nodes: object };
    if (Object.keys(nodes).length > 0 && (await isOutdated(sql, cluster, oldestSupported))) outdated.push(cluster);
  }
  return outdated;
}

/** @throws OpsError `cluster_outdated` unless the list is empty */
export function refuseOutdatedClusters(clusters: readonly string[]): void {
  if (clusters.length === 0) return;
  const builds = joinWithAnd(clusters.map((cluster) => `/cluster build ${cluster}`));
  throw new OpsError({
    code: "cluster_outdated",
    message:
      `Only a version of Nonet before ${oldestSupported} has built ${joinWithAnd(clusters)}, and this version cannot change such nodes. ` +
      `Install Nonet ${oldestSupported}, run ${builds} with it, and then update to this version.`,
    state: "This version has changed no node.",
    hint: `“Upgrading from 0.3.0 or older” in ${packagePath("CHANGELOG.md")} has the commands.`,
  });
}

/** @throws OpsError `build_needed` if the cluster's machines are still as an earlier version has set them up */
export async function requireCurrentBuild(sql: Sql, cluster: string): Promise<void> {
  if (!(await isOutdated(sql, cluster, oldestForSites))) return;
  const command = `/cluster build ${cluster}`;
  throw new OpsError({
    code: "build_needed",
    message: `${cluster} was last built by a version of Nonet before ${oldestForSites}, so its nodes lack the files that this command changes.`,
    state: "Nothing was changed.",
    hint: `Run ${command}, then run this command again.`,
    next: [{ command, label: "Build the cluster" }],
  });
}

/** A missing record does not tell it: a cluster that was restored has none, and neither has one whose first build is unfinished. */
async function isOutdated(sql: Sql, cluster: string, oldest: string): Promise<boolean> {
  // Ended and unfinished runs have an index each.
  const first = (await findFirstBuild(sql, cluster, "is not null")) ?? (await findFirstBuild(sql, cluster, "is null"));
  if (first === undefined || isAtLeast(first["requested_from"], oldest)) return false;
  // No supported version has opened such a store, and it may have no snapshots.
  if (!("requested_from" in first)) return true;
  const records = await sql.all("select kind, json from snapshots where cluster = ? and kind in (?, ?)", [
    cluster,
    builtByKind,
    kindOf040,
  ]);
  return !records.some(({ kind, json }) => isAtLeast(kind === kindOf040 ? "0.4.0" : JSON.parse(String(json)), oldest));
}

/** The run that has set up the cluster's machines, with all columns, because formats before 20 lack `requested_from`. */
const findFirstBuild = (sql: Sql, cluster: string, outcome: "is null" | "is not null"): Promise<Row | undefined> =>
  // `|| ''` makes the inner query use the index of playbooks, where that of clusters would lead through all runs.
  sql.get(
    `select * from runs where playbook in (?, ?, ?, ?) and cluster = ? and outcome ${outcome} and coalesce(changed, 1) > 0
       and created_at > coalesce(
         (select max(created_at) from runs where playbook in (?, ?) and outcome = 'done' and cluster || '' = ?), '')
     order by created_at limit 1`,
    [...listNames("build"), ...listNames("cluster restore"), cluster, ...listNames("destroy"), cluster],
  );

/** A release begins with its version. Runs from before 0.3.0 have none. */
function isAtLeast(release: Row[string] | undefined, oldest: string): boolean {
  if (typeof release !== "string") return false;
  const [version = oldest] = /^\d+\.\d+\.\d+/.exec(release) ?? [];
  return version.localeCompare(oldest, "en", { numeric: true }) >= 0;
}
