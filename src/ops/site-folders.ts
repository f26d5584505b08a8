import type { HostedSite } from "../core/hosted-site.ts";

type Named = Pick<HostedSite, "name">;

/** What all web servers share of hosted sites: releases, uploads, sessions. */
export const sitesStorage = "/srv/www/sites";
export const siteStorage = ({ name }: Named): string => `${sitesStorage}/${name}`;
/** A file that is there while people bring files of a site: nginx trusts nothing then that cron found in files .htaccess. */
export const uploadMark = (site: Named): string => `${siteStorage(site)}/uploading`;
/** What people see of a site by SFTP. */
export const siteFiles = (site: Named): string => `${siteStorage(site)}/files`;
/** Copies of sites, also of those that were removed. */
export const siteCopies = ({ name }: Named): string => `${sitesStorage}/.copies/${name}`;
/** The same, seen from the folder that people see by SFTP: storage nodes have it elsewhere. */
export const copiesBeside = ({ name }: Named): string => `../../.copies/${name}`;
/** The code of a site on each web server's own disk: it is served although the storage is away. */
export const sitesDisk = "/srv/sites";
export const siteDisk = ({ name }: Named): string => `${sitesDisk}/${name}`;

/** Where PHP writes down at which line of code a slow request was. */
export const slowRequestLog = (site: Named): string => `${siteDisk(site)}/home/.slow-requests.log`;

/** Where the files of a site lie that has no repository, and the shared folders of one that has. */
export const ownFiles = (site: Named): string => `${siteFiles(site)}/site`;
export const sharedFiles = (site: Named): string => `${siteFiles(site)}/shared`;

/** Where the code is that visitors get. */
export const servedCode = (site: Pick<HostedSite, "name" | "source">): string =>
  site.source === undefined ? ownFiles(site) : `${siteDisk(site)}/current`;

const tools = "/usr/lib/nonet";
/** Programs on web servers, by the names of their files in `packages/node-programs/sites`. */
export const sitePrograms = {
  "build_release.sh": `${tools}/build_release`,
  "release.sh": `${tools}/release`,
  "in_site.sh": `${tools}/in_site`,
  "forget_version.sh": `${tools}/forget_version`,
  "look_at_archive.sh": `${tools}/look_at_archive`,
  "run_once.sh": `${tools}/run_once`,
  "keep_worker.sh": `${tools}/keep_worker`,
  "pack_site.sh": `${tools}/pack_site`,
  "prepare_export.php": `${tools}/prepare_export.php`,
  "hide_password.php": `${tools}/hide_password.php`,
  "import_site.php": `${tools}/import_site.php`,
  "sql_reader.php": `${tools}/sql_reader.php`,
  "dump_contents.php": `${tools}/dump_contents.php`,
  "read_sql.php": `${tools}/read_sql.php`,
  "adapt_statement.php": `${tools}/adapt_statement.php`,
  "adapt_settings.php": `${tools}/adapt_settings.php`,
  "adapt_connections.php": `${tools}/adapt_connections.php`,
  "adapt_values.php": `${tools}/adapt_values.php`,
  "find_dumps.php": `${tools}/find_dumps.php`,
  "find_pages.php": `${tools}/find_pages.php`,
  "find_sites.php": `${tools}/find_sites.php`,
  "hide_records.php": `${tools}/hide_records.php`,
  "join_dumps.php": `${tools}/join_dumps.php`,
  "look_at_tree.php": `${tools}/look_at_tree.php`,
  "read_settings.php": `${tools}/read_settings.php`,
  "run_program.php": `${tools}/run_program.php`,
  "take_site.php": `${tools}/take_site.php`,
  "tidy_tree.php": `${tools}/tidy_tree.php`,
  "unpack_archive.php": `${tools}/unpack_archive.php`,
  "unpack_jpa.php": `${tools}/unpack_jpa.php`,
  "unpack_tar.php": `${tools}/unpack_tar.php`,
  "unpack_wpress.php": `${tools}/unpack_wpress.php`,
  "unpack_zip.php": `${tools}/unpack_zip.php`,
  "fetch_archive.php": `${tools}/fetch_archive.php`,
  "load_dump.php": `${tools}/load_dump.php`,
  "filter_dump.php": `${tools}/filter_dump.php`,
  "replace_address.php": `${tools}/replace_address.php`,
  "read_htaccess.php": `${tools}/read_htaccess.php`,
  "close_folders.php": `${tools}/close_folders.php`,
  "compile_code.php": `${tools}/compile_code.php`,
  "judge_page.php": `${tools}/judge_page.php`,
  "mark_preview.php": `${tools}/mark_preview.php`,
  "open_copy.html": `${tools}/open_copy.html`,
  "mark_uploads.sh": `${tools}/mark_uploads`,
  "redirect.php": `${tools}/redirect.php`,
  "wp-config.php": `${tools}/wp-config.php`,
  "drupal-settings.php": `${tools}/drupal-settings.php`,
} as const;
