import type { Cluster } from "#core/cluster/cluster.ts";
import { joinWithAnd, pluralize } from "#core/util/format.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { siteFilesSince } from "#features/hosting/sites/ops/facts/site-usage.ts";
import { maxNamedTables, siteWrites, type WritesSince } from "#features/hosting/sites/ops/facts/site-writes.ts";
import { askWebServer } from "#playbooks/steps/web/ask-web-server.ts";

/** Names the tables whose recent writes are lost if the database is replaced. The sentence begins with a space. */
export async function describeWrites(
  context: PlanContext,
  cluster: Cluster,
  site: HostedSite,
  since: WritesSince,
  /** Table to report on, if only that one is replaced. */
  table?: string,
): Promise<string> {
  const { value } = await askWebServer(context, cluster, siteWrites(site, since));
  const isCopy = "copy" in since;
  const moment = isCopy ? "that copy" : "that time";
  if (value === null)
    return ` The replacement data lacks any writes since ${moment}; Nonet could not determine which tables are affected.`;

  const written = value.filter(({ name }) => table === undefined || name === table);
  if (written.length === 0) return isCopy ? " Writes since that copy will be lost." : "";

  const names = written
    .slice(0, maxNamedTables)
    .map(({ name, more: addedRows }) =>
      addedRows === null || addedRows <= 0 ? name : `${name} (grown by ${pluralize(addedRows, "row")})`,
    );
  if (written.length > maxNamedTables) names.push(`${written.length - maxNamedTables} more`);

  const tables = written.length === 1 ? "the table" : "the tables";
  return ` The replacement data lacks the writes made since ${moment} to ${tables} ${joinWithAnd(names)}.`;
}

/** Says how many files of the live site a version of that time lacks. The sentence begins with a space. */
export async function describeWrittenFiles(
  context: PlanContext,
  cluster: Cluster,
  site: HostedSite,
  time: number,
  folder?: string,
): Promise<string> {
  const { count, isPartial } = (await askWebServer(context, cluster, siteFilesSince(site, time / 1000, folder))).value;
  if (!isPartial)
    return count === 0
      ? ""
      : ` The replacement data lacks ${pluralize(count, "file")} that the live site has written since then.`;

  const found = count === 0 ? "their number is unknown" : `at least ${count}`;
  return ` The replacement data lacks any files that the live site has written since then (${found}; not all files could be checked).`;
}
