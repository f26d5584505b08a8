import { observeValue, readFact } from "#cluster/observation/query-node.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { joinWithAnd, pluralize, toSingleLine } from "#core/util/format.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { formatMoment, type Moment } from "#core/util/moment.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { inexactFiles, type InexactFiles } from "#features/backups/ops/restored-files.ts";
import { joinSentences } from "#playbooks/steps/join-text.ts";

/** How long a plan waits for the two listings of a site's files. */
const compareMs = 60_000;

interface WantedFiles {
  readonly site: HostedSite;
  readonly moment: Moment;
  readonly folder: string | undefined;
}

/** Names the files that a restore cannot bring back exactly as they were; empty where there are none. */
export async function describeInexactFiles(
  context: PlanContext,
  cluster: Cluster,
  storage: Node,
  { site, moment, folder }: WantedFiles,
): Promise<string> {
  const fact = inexactFiles(site, Math.floor(moment.at / 1000), folder);
  const found = await observeValue(context, () => readFact(context, cluster, storage, fact, compareMs));
  if (!found.known) {
    return (
      "Nonet could not compare the file backups. " +
      "A file that changed both shortly before and after the restore point may be restored in an older state."
    );
  }

  const { backup, uncertain, leftOut } = found.value;
  const source =
    backup === null ? "the next backup" : `the backup of ${formatMoment({ ...moment, at: backup * 1000 })}`;
  return joinSentences(
    uncertain.count > 0 &&
      `${pluralize(uncertain.count, "file")} may not be restored exactly, ` +
        `because changes around that time fell between two backups. Taken from ${source}: ${listPaths(uncertain)}.`,
    leftOut.count > 0 &&
      `New scripts and hidden files that may be newer than the restore point are left out: ${listPaths(leftOut)}.`,
  );
}

function listPaths({ count, paths }: InexactFiles["uncertain"]): string {
  const more = count > paths.length ? [`${count - paths.length} more`] : [];
  return joinWithAnd([...paths.map((path) => toSingleLine(path, 100)), ...more]);
}
