import { shortId } from "../../src/core/cards/run-summary.ts";
import { runInSite } from "./steps/run-in-site.ts";
import { toQueryCommand } from "../../src/features/hosting/sites/ops/site-query.ts";
import type { Cluster, Node } from "../../src/core/cluster/cluster.ts";
import { copyFormPath } from "../../src/features/hosting/sites/desired/site-versions.ts";
import { trialCopy } from "../../src/features/backups/ops/trial-copy.ts";
import { convergeStep } from "../steps/converge-step.ts";
import { siteFiles, siteDisk } from "../../src/features/hosting/sites/ops/site-folders.ts";
import { removedCopy } from "../../src/features/hosting/sites/ops/removed-copy.ts";
import { desiredItem } from "../../src/core/cluster/operation.ts";
import { replaceSite } from "./steps/replace-site.ts";
import { copyPath } from "../../src/features/hosting/sites/ops/site-copy.ts";
import { joinSentences } from "../steps/join-text.ts";
import { findFurtherDatabases, formatDatabases } from "./steps/further-databases.ts";
import { requireExactDumpOnWeb } from "./steps/require-exact-dump.ts";
import { packCopy, copyStaysUntil } from "./steps/site-copies.ts";
import { findNode } from "../steps/load-cluster.ts";
import type { NewVersion } from "./steps/site-versions.ts";
import { nameVersion } from "./steps/site-versions.ts";
import { loadSite, siteChanges } from "./steps/site-releases.ts";
import type { HostedSite } from "../../src/core/settings/hosted-site.ts";
import { SiteName } from "../../src/core/settings/hosted-site.ts";
import { ClusterName } from "../../src/core/cluster/blueprint.ts";
import { z } from "zod";
import { playbook, type HelpfulResult, type Run } from "../../src/core/run/playbook.ts";

/** Must match `release.sh`, which deletes expired copies. */
const lifetimeDays = 14;

async function prepareCopy(
  run: Run,
  cluster: Cluster,
  web: Node,
  site: HostedSite,
  next: NewVersion,
): Promise<HelpfulResult> {
  const copy = {
    next,
    name: "the copy",
    origin: "live site" as const,
    isPreview: true,
    command: `/site copy ${cluster.blueprint.name} ${site.name}`,
  };
  if (await isDatabaseEmpty(run, cluster, web, site)) {
    return replaceSite(run, cluster, site, { ...copy, archive: null, hasOwnDatabase: true });
  }

  // Version `20261222041530` gets the dump `restored-2026-12-22-041530`.
  const dump = `restored-${next.name.replace(/^(....)(..)(..)/, "$1-$2-$3-")}`;
  const file = `${dump}.sql.gz`;
  try {
    const path = copyPath(site.name, file);
    await packCopy(run, cluster, web, site, { name: "dump", title: "Dump the database", path });
    return await replaceSite(run, cluster, site, { ...copy, archive: { source: file, isCopy: true, choice: {} } });
  } finally {
    await deleteDump(run, cluster, web, site, dump);
  }
}

async function isDatabaseEmpty(run: Run, cluster: Cluster, web: Node, site: HostedSite): Promise<boolean> {
  const words = toQueryCommand(
    "SELECT CONCAT(COUNT(*), ' tables.') FROM information_schema.tables WHERE table_schema = DATABASE()",
  );
  const task = { site: site.name, seconds: 60, folder: `${siteDisk(site)}/home`, words, repeatable: true };
  const { output } = await runInSite(run, cluster, web, { name: "tables", title: "Count the tables" }, task);
  return /^0 tables\.$/m.test(output);
}

/** Ignores a failure, so that it does not hide the result of the copy. */
async function deleteDump(run: Run, cluster: Cluster, web: Node, site: HostedSite, name: string): Promise<void> {
  const item = desiredItem(removedCopy, { site: site.name, files: siteFiles(site), name, removed: true });
  await convergeStep(run, cluster, web, { name: "delete dump", title: "Delete the dump" }, item).catch(() => undefined);
}

/** Copies the live site, like an import with a preview: same domain, but its own files and database. */
export const siteTrialCopy = playbook({
  name: "site copy",
  summary: "Copy a site to try something out; the copy reaches nothing outside",
  access: "operator",
  hasSecrets: true,
  input: z.object({ cluster: ClusterName, site: SiteName }),
  risk: "reversible",
  impact: "The site stays live; its pages may be slower while it is copied.",

  async plan(context, wanted) {
    const { cluster, site } = await loadSite(context.services, wanted);
    await requireExactDumpOnWeb(context, cluster);
    const further = await findFurtherDatabases(context, cluster, site);
    return {
      summary: joinSentences(
        `Makes a private copy of the files and the database of ${site.name}, which takes as much space again. The copy is deleted after ${lifetimeDays} days unless you switch to it.`,
        further.length > 0 &&
          `Careful: it shares the further ${formatDatabases(further)} with the live site, so what it writes there is live.`,
      ),
      explanation: ["The copy has a password, runs no jobs, sends no mail and reaches no other service."],
      changes: siteChanges(cluster, site.name, { field: "beside it", have: null, want: "a copy" }),
    };
  },

  async run(run, wanted) {
    const { cluster, site } = await loadSite(run.services, wanted);
    // The version is named before the dump, so its name marks the time from which the copy lacks writes.
    const next = await nameVersion(run, cluster, site);
    const web = findNode(cluster, next.web);
    const result = await prepareCopy(run, cluster, web, site, next);
    if (!result.ok) return result;

    const mark = desiredItem(trialCopy, {
      site: site.name,
      version: { name: next.name, database: next.name },
      isMarked: true,
    });
    await convergeStep(run, cluster, web, { name: "mark", title: `Keep it for ${lifetimeDays} days` }, mark);

    // The last line has the preview link; a copy is opened through its password form instead.
    const stagingOutput = (result.text ?? "").split("\n").slice(0, -1);
    const address = `https://${site.domains[0] ?? ""}${copyFormPath}`;
    const listMails = `/mail list ${wanted.cluster} ${site.name}`;
    const showPassword = `/runs details ${shortId(run.id)}`;
    const goLive = `/site import ${wanted.cluster} ${site.name} ${next.name}`;
    return {
      ok: true,
      verdict: `A copy of ${site.name} is ready until ${copyStaysUntil(run.services, lifetimeDays)}; the live site is unchanged`,
      text: [
        `Open ${address}`,
        `Its password: ${showPassword}, only for ${run.actor}.`,
        "A yellow bar marks each page of the copy; without it, you are on the live site.",
        `${listMails} shows its mails, and ${goLive} makes it live.`,
        ...stagingOutput,
      ].join("\n"),
      confidential: `Password: ${next.key}`,
      next: [
        { command: showPassword, label: "Show the password", isOptional: true },
        { command: listMails, label: "Read its mails", isOptional: true },
        { command: goLive, label: "Switch to it", isOptional: true },
      ],
      data: { site: site.name, version: next.name, address, password: next.key },
    };
  },
});
