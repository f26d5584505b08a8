/** Gives a test copy today's live data. A new version is made beside it, and gets its code and its password once it works. */
import type { Cluster } from "#core/cluster/cluster.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import type { PlanDetails } from "#core/run/plan.ts";
import type { HelpfulResult, PlanContext, Run } from "#core/run/playbook.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { handedOverCopy } from "#features/hosting/sites/ops/copy-release.ts";
import { convergeStep } from "#playbooks/steps/converge-step.ts";
import { joinLines, joinSentences } from "#playbooks/steps/join-text.ts";
import { findNode } from "#playbooks/steps/load-cluster.ts";
import { makeCopy } from "./make-copy.ts";
import { reportStagingFailure } from "./replace-site.ts";
import { listMigrations } from "./run-migrations.ts";
import { copyStaysUntil } from "./site-copies.ts";
import { siteChanges } from "./site-releases.ts";
import { deleteVersion, followPreviews, nameVersion } from "./site-versions.ts";
import {
  copyLifetimeDays,
  findTestCopy,
  formatCopyAddress,
  formatRefresh,
  listCopyCommands,
  nameCopyCode,
  openTestCopy,
} from "./test-copies.ts";

const chooseCopy = ({ blueprint }: Cluster, site: HostedSite, name: string | undefined) => ({
  name,
  formatCommand: (version: string) => formatRefresh(blueprint.name, site.name, version),
});

export async function planRefresh(
  context: PlanContext,
  cluster: Cluster,
  site: HostedSite,
  wanted: string | undefined,
): Promise<PlanDetails> {
  const { name, code } = await findTestCopy(context, cluster, site, chooseCopy(cluster, site, wanted));
  const migrations = code === undefined ? [] : listMigrations(site);
  return {
    summary: joinSentences(
      `Replaces the files and the database of the copy ${name} with those that ${site.name} has now.`,
      `The copy keeps its address and its password${site.source === undefined ? "" : `, and runs ${nameCopyCode(code)} as before`}.`,
      migrations.length > 0 && `Runs ${joinWithAnd(migrations)} in the copy.`,
    ),
    explanation: [
      `The old data is deleted once the new data works. The copy then has a new name, and stays for ${copyLifetimeDays} days.`,
    ],
    losses: [{ kind: "copy", site: site.name, name: `all changes made in the copy ${name}` }],
    input: { cluster: cluster.blueprint.name, site: site.name, mode: "refresh", copy: name },
    changes: siteChanges(cluster, site.name, { field: "data of copy", have: name, want: "the live data" }),
    fingerprint: code?.commit ?? "",
  };
}

export async function refreshCopy(
  run: Run,
  cluster: Cluster,
  site: HostedSite,
  wanted: string | undefined,
): Promise<HelpfulResult> {
  const { version: old } = await openTestCopy(run, cluster, site, chooseCopy(cluster, site, wanted));
  const next = await nameVersion(run, cluster, site);
  const command = formatRefresh(cluster.blueprint.name, site.name, old.name);
  const code = old.code && { ...old.code, earlier: [] };
  const { version, staged } = await makeCopy(run, cluster, site, {
    next,
    part: old.part,
    code,
    replaces: old.name,
    command,
  });
  if (!staged.ok) return reportStagingFailure(site, staged, { name: "the new copy", origin: "live site", command });

  const web = findNode(cluster, next.web);
  const item = desiredItem(handedOverCopy, { site: site.name, from: old.name, to: version.name, isHandedOver: true });
  await convergeStep(run, cluster, web, { name: "hand over", title: "Move the password to the refreshed copy" }, item);
  await followPreviews(run, cluster, site, "switch ");
  await deleteVersion(run, cluster, web, site, old.name);

  const address = formatCopyAddress(site);
  return {
    ok: true,
    verdict: `The copy of ${site.name} has the current live data, and stays until ${copyStaysUntil(run.services, copyLifetimeDays)}`,
    text: joinLines(
      `Open ${address} with the same password as before.`,
      `The copy is now named ${version.name}, and so is its folder under “versions”.`,
      staged.output,
    ),
    next: listCopyCommands(cluster, site, version),
    data: { site: site.name, version: version.name, address },
  };
}
