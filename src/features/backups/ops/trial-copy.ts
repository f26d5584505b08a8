import { z } from "zod";
import { siteStorage } from "../../hosting/sites/ops/site-folders.ts";
import { sh, runScript } from "../../../core/cluster/shell.ts";
import { lineOperation } from "../../../core/cluster/operation-helpers.ts";
import { SiteVersion, versionFolder } from "../../hosting/sites/ops/site-version.ts";
import { SiteName } from "../../../core/settings/hosted-site.ts";

const TrialCopy = z.strictObject({ site: SiteName, version: SiteVersion, isMarked: z.boolean() });

const markPath = (site: string, version: SiteVersion): string =>
  `${siteStorage({ name: site })}/previews/copy-${version.name}`;

/**
 * Marks a version as a trial copy, which the web servers delete after 14 days. The mark is removed when the version
 * goes live.
 */
export const trialCopy = lineOperation({
  name: "trial copy",
  state: TrialCopy,
  key: ({ site, version }) => `${site} ${version.name}`,
  read: ({ site, version }) => sh`[ -L ${markPath(site, version)} ] && echo yes || echo no`,
  parse: (want, line) => ({ ...want, isMarked: line === "yes" }),
  apply: ({ site, version }) => [
    runScript(sh`ln -sfn ${`../files/${versionFolder(version)}`} ${markPath(site, version)}`),
  ],
});
