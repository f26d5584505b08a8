import type { Cluster, Node } from "#core/cluster/cluster.ts";
import type { Run } from "#core/run/playbook.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { completeSite } from "#core/settings/site-app.ts";
import { OpsError } from "#core/util/errors.ts";
import { apacheFolder } from "#features/hosting/sites/desired/apache-conf.ts";
import { apacheInstallation } from "#features/hosting/sites/desired/apache.ts";
import { servedCode, siteDisk, siteStorage } from "#features/hosting/sites/ops/site-folders.ts";
import { convergeStep } from "#playbooks/steps/converge-step.ts";
import { runInSite } from "./run-in-site.ts";

/** The files to check: those that visitors get, a release that is unpacked on the web server, or a staged version by its key. */
type CheckedFiles = "live" | { readonly release: string } | { readonly preview: string };

/** Enough to search a million files on the storage. */
const timeLimitSeconds = 900;

/** The folder in which the check runs, and its path to the files. `in_site` adds the version to the folder of a release. */
function locateFiles(site: HostedSite, files: CheckedFiles): { readonly folder: string; readonly top: string } {
  if (files !== "live" && "release" in files)
    return { folder: `${siteDisk(site)}/releases/${files.release}`, top: "." };
  const previews = `${site.source === undefined ? siteStorage(site) : siteDisk(site)}/previews`;
  return {
    folder: `${siteDisk(site)}/home`,
    top: files === "live" ? servedCode(site) : `${previews}/${files.preview}`,
  };
}

/**
 * Asks Apache on one web server whether it accepts the `.htaccess` files of a site, whichever server the site has now. For a site
 * with nginx, it is installed there first, which starts nothing and which the plan must cover.
 * @throws OpsError `htaccess_refused`, which names the lines with their files
 */
export async function checkHtaccess(
  run: Run,
  cluster: Cluster,
  web: Node,
  site: HostedSite,
  files: CheckedFiles,
): Promise<void> {
  if (site.server !== "apache") {
    await convergeStep(run, cluster, web, { name: "install apache", title: "Install Apache" }, [apacheInstallation]);
  }

  const { folder, top } = locateFiles(site, files);
  // The links of a release lead to uploads, which a deploy does not change.
  const links = top === "." ? [] : ["follow-links"];
  const words = ["php", `${apacheFolder}/check_htaccess.php`, top, completeSite(site).documentRoot, ...links];
  const task = { site: site.name, seconds: timeLimitSeconds, folder, words, repeatable: true };
  const step = { name: "check htaccess", title: "Check the .htaccess files" };
  const { ok, output } = await runInSite(run, cluster, web, step, task);
  if (ok) return;

  const isRefusal = /^.*\.htaccess:\d+: /.test(output);
  throw new OpsError({
    code: isRefusal ? "htaccess_refused" : "htaccess_unchecked",
    node: web.name,
    message: isRefusal
      ? `Apache rejects lines in the .htaccess files of ${site.name}, and would answer with status 500 there:\n${output}`
      : `The .htaccess files of ${site.name} could not be checked.`,
    ...(!isRefusal && { output }),
    state: "The live site is unchanged.",
    hint: isRefusal
      ? "Correct or delete these lines, or wrap lines that need another module in <IfModule>. Then run the command again."
      : `Run /cluster build ${cluster.blueprint.name}, then run the command again.`,
  });
}
