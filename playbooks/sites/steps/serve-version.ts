import type { Cluster, Node } from "../../../src/core/cluster/cluster.ts";
import type { SuggestedCommand } from "../../../src/core/command/action.ts";
import { OpsError } from "../../../src/core/util/errors.ts";
import type { HostedSite } from "../../../src/core/settings/hosted-site.ts";
import type { HelpfulResult, Run, PlanContext } from "../../../src/core/run/playbook.ts";
import { SiteVersion, siteVersions } from "../../../src/features/hosting/sites/ops/site-version.ts";
import { previewPath } from "../../../src/features/hosting/sites/desired/site-versions.ts";
import { joinLines } from "../../steps/join-text.ts";
import { askWebServer } from "../../steps/web/ask-web-server.ts";
import { nameServer } from "./change-server.ts";
import { formatImportCommand } from "./copy-before-commands.ts";
import { findNode } from "../../steps/load-cluster.ts";
import { copyStaysUntil } from "./site-copies.ts";
import { nameVersion, prepareFiles, switchVersion, type NewVersion } from "./site-versions.ts";
import { describeAnswer, isWell, visitSite } from "../../steps/web/visit-site.ts";

interface ReadyVersion {
  readonly site: HostedSite;
  readonly version: SiteVersion;
  /** Holds the name of the previous version, for the undo button. */
  readonly next: NewVersion;
  /** The verdict once it is live: `Imported old.zip into blog`. */
  readonly done: string;
  readonly text?: string;
  /** Whether the site is new, so that there is nothing to go back to. */
  readonly isNew?: boolean;
  /** Options with which the undo takes back what else the run has changed: `server=nginx`. */
  readonly undoOptions?: string | undefined;
}

/** Switches to a version and visits the site from outside. */
export async function serveVersion(
  run: Run,
  cluster: Cluster,
  web: Node,
  { site, version, next, done, text = "", isNew = false, undoOptions }: ReadyVersion,
): Promise<HelpfulResult> {
  await switchVersion(run, cluster, web, { site, version, next });

  const { before, hasPages } = next;
  const answer = hasPages ? await visitSite(run, cluster, site) : null;
  const isFine = answer === null || isWell(answer);
  const problem = isFine ? "" : `, but ${site.domains[0] ?? ""} ${describeAnswer(answer)}`;

  const { name } = cluster.blueprint;
  const command = [formatImportCommand(cluster, site, before), undoOptions].filter(Boolean).join(" ");
  const undo = { command, label: "Undo", isOptional: isFine };
  const suggestions: SuggestedCommand[] = [];
  if (!hasPages) suggestions.push({ command: `/site deploy ${name} ${site.name}`, label: "Deploy its code" });
  if (!isFine) suggestions.push({ command: `/site status ${name}`, label: "Check it again" });
  if (!isNew) suggestions.push(undo);

  const undoHint = `The previous state is kept as version ${before} until ${copyStaysUntil(run.services)}; ${undo.command} brings it back.`;
  const details = joinLines(text, !isNew && undoHint);
  return {
    ok: isFine,
    verdict: `${done}${problem}`,
    ...(details !== "" && { text: details }),
    next: suggestions,
    data: { site: site.name, version: version.name, before },
  };
}

/** Result with the link to a preview, and the command that makes it live. */
export function offerPreview(
  cluster: Cluster,
  { site, version, text = "", undoOptions }: Pick<ReadyVersion, "site" | "version" | "text" | "undoOptions">,
  /** Name in messages: `old.zip`. */
  name: string,
  key: string,
): HelpfulResult {
  const address = `https://${site.domains[0] ?? ""}${previewPath(key)}`;
  const command = formatImportCommand(cluster, site, version.name);
  const live = undoOptions === undefined ? "is unchanged" : `keeps its content, with ${nameServer(site)}`;
  return {
    ok: true,
    verdict: `${name.replace(/^the /, "The ")} is ready as a preview of ${site.name}; the live site ${live}`,
    text: joinLines(
      text.trim(),
      `Open ${address} to see it. It sends no mail and reaches no other service until it goes live.`,
      undoOptions !== undefined &&
        `If you drop the preview, /site change ${cluster.blueprint.name} ${site.name} ${undoOptions} gives the site its former server.`,
    ),
    next: [{ command, label: "Go live", isOptional: true }],
    manualStep: `look at the preview. If it is right, make it live with ${command}`,
    data: { site: site.name, version: version.name, address },
  };
}

/** Finds a stored version of a site. @throws OpsError `unknown_version` */
export async function findVersion(
  context: PlanContext,
  cluster: Cluster,
  site: HostedSite,
  wanted: string,
): Promise<SiteVersion> {
  const { value } = await askWebServer(context, cluster, siteVersions(site));
  const found = value.kept.find(({ name }) => name === wanted);
  if (found !== undefined) return found;
  throw new OpsError({
    code: "unknown_version",
    message: `${site.name} has no version ${wanted}.`,
    state: "Nothing was changed.",
    hint: `It has ${value.kept.map(({ name }) => name).join(", ") || "none"}; inactive versions are kept for 30 days.`,
  });
}

/** Switches to a stored version: an earlier one, or a preview. */
export async function serveStoredVersion(
  run: Run,
  cluster: Cluster,
  site: HostedSite,
  wanted: string,
  {
    beforeSwitch,
    undoOptions,
  }: Pick<ReadyVersion, "undoOptions"> & { readonly beforeSwitch?: () => Promise<void> } = {},
): Promise<HelpfulResult> {
  const next = await nameVersion(run, cluster, site);
  const step = { name: "version", title: `Find version ${wanted}`, value: SiteVersion };
  const version = await run.step(step, async (context) => ({
    sentence: `Version ${wanted} exists.`,
    value: await findVersion(context, cluster, site, wanted),
  }));

  const web = findNode(cluster, next.web);
  if (site.source !== undefined) {
    await prepareFiles(run, cluster, web, { site, version, key: next.key, isCopy: false, isStaged: false });
  }
  await beforeSwitch?.();
  const done = `Switched ${site.name} to version ${wanted}`;
  return serveVersion(run, cluster, web, { site, version, next, done, undoOptions });
}
