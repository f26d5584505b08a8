import type { Blueprint } from "#core/cluster/cluster.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { canonicalJson } from "#core/util/json.ts";

type Files = Pick<Blueprint, "name" | "files" | "sites">;

/** Each permission to bring files by SFTP, with the name of its person. */
const listPermissions = ({ files, sites }: Files): Map<string, string> =>
  new Map(
    [{ name: "", files }, ...sites].flatMap((site) =>
      site.files.map((keeper) => [canonicalJson([site.name, keeper]), keeper.name] as const),
    ),
  );

/** Says who gets in by SFTP although the configuration no longer says so: web servers learn of it in the next build. */
export const describeFormerKeepers = (before: readonly Files[], after: readonly Files[]): string[] =>
  after.flatMap((cluster) => {
    const old = before.find(({ name }) => name === cluster.name);
    const current = listPermissions(cluster);
    const former = [...(old === undefined ? [] : listPermissions(old))].filter(([key]) => !current.has(key));
    const people = [...new Set(former.map(([, name]) => name))];
    return people.length === 0
      ? []
      : [`The old SFTP permissions of ${joinWithAnd(people)} still apply until you run /cluster build ${cluster.name}`];
  });
