import type { DesiredItem } from "#core/cluster/operation.ts";
import { siteUser, type HostedSite } from "#core/settings/hosted-site.ts";
import { fileItem } from "#cluster/machine/ops/file.ts";
import { directoryItem } from "#cluster/machine/ops/paths.ts";
import { toolsFolder } from "#cluster/machine/desired/tools-folder.ts";
import {
  siteIniFolder,
  siteSessions,
  locateSiteProgram,
  previewSessions,
  previewTmp,
  siteTmp,
} from "../ops/site-folders.ts";
import { toPhpValue, uploadSettings } from "#core/settings/php-value.ts";

/** Values by their names in `php.ini`. */
type PhpSettings = HostedSite["php"];

/**
 * Limits that hold for pages only, as PHP itself has it for `max_execution_time`. Debian's `php.ini` for the command line sets
 * none of them, and jobs rely on that: Laravel's scheduler needs `proc_open`, and a migration more memory than a page.
 */
const pageLimits = new Set(["memory_limit", "disable_functions", "disable_classes", "open_basedir", ...uploadSettings]);

/**
 * Settings with which `sys_get_temp_dir()` names a folder on the storage. Uploads and request bodies would follow it there, and
 * every POST would wait during a storage failover, so they stay on the web server's disk.
 */
export const shareTmp = (folder: string): PhpSettings => ({ sys_temp_dir: folder, upload_tmp_dir: "/tmp" });

/**
 * Nonet's defaults, and over them the site's own settings.
 * @param paths what Nonet's defaults name, which the site's `open_basedir` must allow beside Nonet's own programs
 */
function completeSettings(site: HostedSite, defaults: PhpSettings, paths: readonly string[]): PhpSettings {
  const own = Object.fromEntries(Object.entries(site.php).map(([name, value]) => [name, toPhpValue(name, value)]));
  const limits = site.uploadMb === undefined ? [] : uploadSettings.map((name) => [name, `${site.uploadMb}M`] as const);
  const allowed = own["open_basedir"];
  return {
    "session.save_path": siteSessions(site),
    // Debian's own timer does not know that folder.
    "session.gc_probability": 1,
    "session.gc_divisor": 1000,
    ...Object.fromEntries(limits),
    ...defaults,
    ...own,
    ...(typeof allowed === "string" && allowed !== "" && { open_basedir: [allowed, toolsFolder, ...paths].join(":") }),
  };
}

export const listPageSettings = (site: HostedSite): PhpSettings =>
  completeSettings(site, shareTmp(siteTmp(site)), [siteTmp(site)]);

/** Previews have sessions and a temporary folder of their own, whatever the site's settings say: those of the live site are read-only there. */
export function listPreviewSettings(site: HostedSite): PhpSettings {
  const banner = locateSiteProgram("mark_preview.php");
  const tmp = previewTmp(site);
  return {
    ...completeSettings(site, { auto_prepend_file: banner }, [tmp]),
    ...shareTmp(tmp),
    "session.save_handler": "files",
    "session.save_path": previewSessions(site),
  };
}

const formatValue = (value: PhpSettings[string]): string => `"${typeof value === "boolean" ? Number(value) : value}"`;

/** Lines for a pool of PHP-FPM. Unlike `php_admin_value`, `php_value` lets `ini_set` and `.user.ini` change a setting. */
export const renderPoolSettings = (settings: PhpSettings): string =>
  Object.entries(settings)
    .map(([name, value]) => `php_value[${name}] = ${formatValue(value)}\n`)
    .join("");

/** The file from which PHP on the command line reads the settings of a site. They may hold secrets. */
export function listIniItems(site: HostedSite): DesiredItem[] {
  const settings = Object.entries(listPageSettings(site)).filter(([name]) => !pageLimits.has(name));
  const lines = settings.map(([name, value]) => `${name} = ${formatValue(value)}\n`);
  return [
    directoryItem(siteIniFolder(site)),
    fileItem(`${siteIniFolder(site)}/site.ini`, lines.join(""), { group: siteUser(site).name, mode: "0640" }),
  ];
}
