/** Makes a version live or offers it as a preview, and says on the card how to go on or back. */
import type { Cluster } from "#core/cluster/cluster.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { completeSite } from "#core/settings/site-app.ts";
import type { HelpfulResult, Run } from "#core/run/playbook.ts";
import { sharedFiles } from "#features/hosting/sites/ops/site-folders.ts";
import type { SitePart, SiteVersion } from "#features/hosting/sites/ops/site-version.ts";
import { previewPath } from "#features/hosting/sites/desired/site-versions.ts";
import { joinLines } from "#playbooks/steps/join-text.ts";
import { findNode } from "#playbooks/steps/load-cluster.ts";
import { describeAnswer, isRestricted, isWell, visitSite } from "#playbooks/steps/web/visit-site.ts";
import { nameServer } from "./change-server.ts";
import { leadsToInstaller } from "./check-version.ts";
import { formatImportCommand } from "./copy-before-commands.ts";
import { findNewDatabase, guardInstaller } from "./guard-installer.ts";
import { runInSite } from "./run-in-site.ts";
import { copyStaysUntil } from "./site-copies.ts";
import { describePart, describeRest } from "./site-part.ts";
import { deleteVersion, nameVersion } from "./site-versions.ts";
import { switchVersion } from "./switch-version.ts";
import { openSite } from "./traffic/change-gates.ts";
import { findOwnDomain } from "#core/settings/main-domain.ts";

interface ReadyVersion {
  readonly site: HostedSite;
  readonly version: SiteVersion;
  /** What of it goes live; by default, all that it offers. */
  readonly part?: SitePart;
  /** The verdict once it is live: `Imported old.zip into blog`. */
  readonly done: string;
  readonly text?: string;
  /** Whether the site is new, so that there is nothing to go back to. */
  readonly isNew?: boolean;
  /** Whether its rules are known to admit only some visitors to its first page. */
  readonly isGuarded?: boolean;
  /** Options with which the undo takes back what else the run has changed: `server=nginx`. */
  readonly undoOptions?: string | undefined;
}

/** Makes a version live, and visits the site from outside. That may close the site first, or open it afterwards. */
export async function serveVersion(
  run: Run,
  cluster: Cluster,
  { site, version, part = version.part, done, text = "", isNew = false, isGuarded, undoOptions }: ReadyVersion,
): Promise<HelpfulResult> {
  const mayOpen = await guardInstaller(run, cluster, site, findNewDatabase(version, part));
  const kept = await nameVersion(run, cluster, site, "kept");
  const web = findNode(cluster, kept.web);
  const notes = await switchVersion(run, cluster, { site, source: version.name, part, kept });

  const { shared } = completeSite(site);
  // A release may share a folder that the version is too old to have.
  if (site.source !== undefined && part.files === true && shared.length > 0) {
    const task = { site: site.name, seconds: 120, folder: sharedFiles(site), words: ["mkdir", "-p", "--", ...shared] };
    await runInSite(
      run,
      cluster,
      web,
      { name: "shared", title: "Check the shared folders" },
      { ...task, repeatable: true },
    );
  }

  const answer = kept.hasPages ? await visitSite(run, cluster, site) : null;
  const isUninstalled = answer !== null && !isNew && leadsToInstaller(answer);
  const isFine = answer === null || isRestricted(answer, isGuarded) || (isWell(answer) && !isUninstalled);
  const problem = isFine
    ? ""
    : `, but ${findOwnDomain(site)} ${isUninstalled ? "redirects to its installer" : describeAnswer(answer)}`;

  const isOpened = mayOpen && (answer === null || (isWell(answer) && !leadsToInstaller(answer)));
  const missed =
    isOpened && (await openSite(run, cluster, site.name, { title: `Open ${site.name}`, endsPause: false }));

  // What is left of it expires by itself if this fails.
  if (part.database === version.part.database && part.files === version.part.files)
    await deleteVersion(run, cluster, web, site, version.name).catch(() => undefined);

  const { name } = cluster.blueprint;
  const command = [formatImportCommand(cluster, site, kept.name), undoOptions].filter(Boolean).join(" ");
  const suggestions: SuggestedCommand[] = [];
  if (!kept.hasPages) suggestions.push({ command: `/site deploy ${name} ${site.name}`, label: "Deploy its code" });
  if (!isFine) suggestions.push({ command: `/site status ${name}`, label: "Check it again" });
  if (!isNew) suggestions.push({ command, label: "Undo", isOptional: true });

  const undoHint = `Version ${kept.name} keeps the previous state of ${describePart(part)} until ${copyStaysUntil(run.services)}; ${command} brings it back.`;
  const opening =
    missed &&
    `A load balancer did not answer, and keeps ${site.name} closed. When it is back, run /site resume ${name} ${site.name}.`;
  const details = joinLines(text, notes, opening, !isNew && undoHint);
  return {
    ok: isFine,
    verdict: `${done}${problem}`,
    ...(details !== "" && { text: details }),
    next: suggestions,
    data: { site: site.name, version: version.name, before: kept.name },
  };
}

/** Buttons that make a version live: all that it offers, and where that is database and files, also either alone. */
export function listGoLiveCommands(
  cluster: Cluster,
  site: HostedSite,
  { name, part }: SiteVersion,
): SuggestedCommand[] {
  const command = formatImportCommand(cluster, site, name);
  const halves = part.database !== false && part.files !== false ? ["database", "files"] : [];
  return [
    { command, label: "Go live", isOptional: true },
    ...halves.map((only) => ({ command: `${command} only=${only}`, label: `Only the ${only}`, isOptional: true })),
  ];
}

/** Result with the link to a preview, and the commands that make it live. */
export function offerPreview(
  cluster: Cluster,
  { site, version, text = "", undoOptions }: Pick<ReadyVersion, "site" | "version" | "text" | "undoOptions">,
  /** Name in messages: `old.zip`. */
  name: string,
  key: string,
): HelpfulResult {
  const address = `https://${findOwnDomain(site)}${previewPath(key)}`;
  const live = undoOptions === undefined ? "is unchanged" : `keeps its content, and is served by ${nameServer(site)}`;
  return {
    ok: true,
    verdict: `${name.replace(/^the /, "The ")} is ready as a preview of ${site.name}; the live site ${live}`,
    text: joinLines(
      text.trim(),
      `Open ${address} to see it. Until it goes live, it sends no mail and cannot connect to other services.`,
      describeRest(version.part),
      undoOptions !== undefined &&
        `If you drop the preview, /site change ${cluster.blueprint.name} ${site.name} ${undoOptions} returns the site to its former web server.`,
    ),
    next: listGoLiveCommands(cluster, site, version),
    manualStep: `look at the preview. If it is right, make it live with ${formatImportCommand(cluster, site, version.name)}`,
    data: { site: site.name, version: version.name, address },
  };
}
