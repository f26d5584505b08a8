import type { HostedSite } from "../../../../core/settings/hosted-site.ts";
import { completeSite } from "../../../../core/settings/site-app.ts";
import { locateSiteProgram } from "../ops/site-folders.ts";

/** nginx directives that pass a request to a PHP script. */
export const passToPhp = (socket: string, script: string): string => `fastcgi_pass unix:${socket};
      include php_params;
      fastcgi_param SCRIPT_FILENAME ${script};`;

/** MIME types, including those that Debian's nginx lacks: browsers refuse scripts with a wrong type. */
export const fileTypes = `  include /etc/nginx/mime.types;
  types {
    text/javascript mjs;
    text/calendar ics;
    text/csv csv;
    text/vcard vcf;
    application/manifest+json webmanifest;
    application/epub+zip epub;
    font/ttf ttf;
    font/otf otf;
    audio/flac flac;
    audio/ogg opus;
  }
`;

/**
 * nginx maps for the parent folders of a page, and for the files that all sites of a WordPress network share. The
 * default is a name that no site has.
 */
export const folderMaps = `  map $uri $top_folder {
    default /.none;
    "~^(?<top>/[^/]+)/" $top;
  }
  map $uri $second_folder {
    default /.none;
    "~^(?<second>/[^/]+/[^/]+)/" $second;
  }
  map $uri $upper_site {
    default /.none;
    "~^(?<upper>/(?!wp-)[^/]+)/" $upper;
  }
  map $uri $lower_site {
    default /.none;
    "~^(?<lower>/(?!wp-)[^/]+/(?!wp-)[^/]+)/" $lower;
  }
  map $uri $network_file {
    default /.none;
    "~^/[^/]+(?<shared>/wp-(?:(?:admin|content|includes)/.*|[a-z-]+\\.php))$" $shared;
  }
`;

/** Internal location of the subrequest that asks PHP whether a page is denied. */
const accessCheck = "/.nonet/judgement";

/** First directive of a server: the access check must not reset the variables of the request that it checks. */
export const skipAccessCheck = `    if ($uri = ${accessCheck}) {
      break;
    }
`;

/**
 * Most requests meet none of the files that the `server` block of a hosted site tests for, and skip every `if` and `set`
 * that follows there. `site_rules.lua` must know each of those files.
 * @param mark as for `followRules`
 */
export function skipFileTests(mark: string | null): string {
  const ofUploaded = mark === null ? "" : '    set $pages "";\n';
  return `${ofUploaded}    set $real_root "";
    set $closed $document_root/.nonet/closed;
    set_by_lua_block $shortcut { return require("site_rules").find_shortcut(${mark === null ? "" : `"${mark}"`}) }
    if ($shortcut) {
      break;
    }
`;
}

/** Detection of the document root, which an uploaded application may have in a subfolder. Mirrors `find_pages.php`. */
export const findPages = (folder: string): string => `    if (-f ${folder}/public/index.php) {
      set $pages /public;
    }
    if (-f ${folder}/web/index.php) {
      set $pages /web;
    }
    if (-f ${folder}/index.php) {
      set $pages "";
    }
    if (-f ${folder}/index.html) {
      set $pages "";
    }
    # Since version 5.1, the index.php at the top of a Moodle only raises an error.
    set $moodle "";
    if (-f ${folder}/composer.json) {
      set $moodle ${folder}/public/lib/moodlelib.php;
    }
    if (-f $moodle) {
      set $pages /public;
    }
`;

/** Access check by PHP for each page while an upload runs: the rules that cron has derived may be stale. */
const checkAccessDuringUpload = (socket: string, mark: string): string => `    set $asked $uri;
    if (-f ${mark}) {
      set $closed /.none;
    }
    auth_request ${accessCheck};
    location = ${accessCheck} {
      internal;
      if ($closed != /.none) {
        return 204;
      }
      ${passToPhp(socket, locateSiteProgram("judge_page.php"))}
      fastcgi_pass_request_body off;
      fastcgi_param CONTENT_LENGTH "";
      fastcgi_param NONET_PAGE $asked;
    }
`;

/**
 * Directives that apply the access rules and redirects of .htaccess files, as `close_folders.php` stores them.
 * @param mark file that exists while an upload runs; `null` for a site whose pages are not uploaded
 */
export const followRules = (socket: string, mark: string | null): string => `    set $rules $document_root/.nonet;
    set $closed $rules/closed;
${mark === null ? "" : checkAccessDuringUpload(socket, mark)}    if (-f $closed$top_folder) {
      return 403;
    }
    if (-f $closed$uri) {
      return 403;
    }
    set $moved $rules/moved$uri=;
    if (-f $rules/moved$top_folder=all) {
      set $moved $rules/moved$top_folder=all;
    }
    if (-f $rules/moved$second_folder=all) {
      set $moved $rules/moved$second_folder=all;
    }
    if (-f $moved) {
      rewrite ^ /.nonet/moved last;
    }
    location = /.nonet/moved {
      internal;
      ${passToPhp(socket, locateSiteProgram("redirect.php"))}
      fastcgi_param NONET_MOVED $moved;
    }
`;

/** Access rules for a PHP script, whose name may be followed by a path in the URL. */
const followProgramRules = `      if (-f $closed$fastcgi_script_name) {
        return 403;
      }
      set $asked $fastcgi_script_name;
`;

/** Patterns for the URL paths at which applications keep what visitors upload. */
export const usualUploads = ["wp-content/uploads", "sites/[^/]+/files", "uploads", "storage"];

/**
 * The URL paths of a site's shared folders. For a folder outside the document root, the first part of its path is used,
 * because frameworks link to it under that name.
 */
export function listSharedPaths(site: HostedSite): string[] {
  const { documentRoot, shared } = completeSite(site);
  const addresses = shared.map((folder) => {
    if (documentRoot === ".") return folder;
    const below = folder.replace(`${documentRoot}/`, "");
    return below === folder ? folder.split("/", 1).join("") : below;
  });
  return [...new Set(addresses)];
}

/** Pattern for scripts in upload folders, with every extension that other servers would execute. */
const matchUploadedScripts = (folders: readonly string[]): string =>
  `^/(?:${[...usualUploads, ...folders.map(escapeRegExp)].join("|")})/.*\\.(?:php\\d?|phtml|phar)(?:/|$)`;

export const escapeRegExp = (text: string): string => text.replaceAll(".", "\\.");

/** Ends a search without a match. A group that is repeated for each character would overflow the stack of `pcre_jit`. */
const stopAtScript = "\\.php/(*COMMIT)(*FAIL)";

const dotfiles = String.raw`/\.(?!well-known/)`;

/** Dumps, logs, and backups left by editors and people. */
const leftovers = String.raw`(?:~|/error_log|\.log|\.(?:phtml|phar|php\d|sql|sqlite3?|bak|old|orig|save|sw[op])(?:\.(?:gz|bz2|xz|zst|zip))?)$`;

/** Patterns for the paths of all files that no visitor gets, in upper or lower case. */
export const listDeniedPaths = (uploads: readonly string[]): string[] => [
  matchUploadedScripts(uploads),
  dotfiles,
  leftovers,
];

/** Locations that hide those files. The path after a PHP script is not a file, so it is exempt. */
export const denyFiles = (uploads: readonly string[]): string => `    location ~* ${matchUploadedScripts(uploads)} {
      return 404;
    }
    location ~ ${dotfiles}|${stopAtScript} {
      return 404;
    }
    location ~* ${leftovers}|${stopAtScript} {
      return 404;
    }
`;

/** Locations of a static site: PHP sources are hidden, `.html` is optional in URLs, and 404.html is the error page. */
const staticLocations = `    error_page 404 /404.html;
    location ~ \\.php$ {
      return 404;
    }
    location / {
      try_files $uri $uri.html $uri/ =404;
    }
`;

/** How a site runs its scripts. */
export interface SitePhp {
  readonly socket: string;
  /** For each location that runs them. */
  readonly directives: string;
  /** Whether its `server` block has `skipFileTests` and `followRules`. */
  readonly isHosted: boolean;
}

const runScript = ({ socket, directives }: SitePhp): string =>
  `      # The folder itself, not a link to it: PHP remembers where a link led before.
      set_by_lua_block $real_root { return require("file_tests").resolve_root(ngx.var.document_root) }
      ${passToPhp(socket, "$real_root$fastcgi_script_name")}
      fastcgi_param DOCUMENT_ROOT $real_root;
      set $php_socket ${socket};
      access_by_lua_block { require("php_pool").wake(ngx.var.php_socket) }
${directives}`;

const takeShortcut = `      if ($shortcut = front) {
        rewrite ^ /.nonet/front last;
      }
      if ($shortcut = file) {
        set $asked $uri;
        rewrite ^ /.nonet/file last;
      }
`;

/** The two most frequent kinds of requests, without the tests that `site_rules.lua` has made. nginx still checks a file's links. */
const renderShortcuts = (php: SitePhp): string => `    location = /.nonet/front {
      internal;
      auth_request off;
${runScript(php)}      fastcgi_param PATH_INFO "";
      rewrite ^ /index.php break;
    }
    location = /.nonet/file {
      internal;
      auth_request off;
      log_not_found off;
      error_page 403 404 = @site;
      rewrite ^ $asked break;
    }
`;

/** Locations of a PHP site. A URL without a file goes to the nearest index.php, since subfolders may have their own. */
const phpLocations = (php: SitePhp): string => `${php.isHosted ? renderShortcuts(php) : ""}    location / {
${php.isHosted ? takeShortcut : ""}      try_files $uri $uri/ @site;
    }
    location @site {
      set $site /index.php;
      if (-f $document_root$upper_site/index.php) {
        set $site $upper_site/index.php;
      }
      if (-f $document_root$lower_site/index.php) {
        set $site $lower_site/index.php;
      }
      if (-e $document_root$network_file) {
        set $site $network_file;
      }
      if (!-e $document_root$site) {
        return 404;
      }
      rewrite ^ $site last;
    }
    location ~ \\.php(?:/|$) {
      fastcgi_split_path_info ^(.+?\\.php)(/.*)?$;
      # It is empty after try_files.
      set $path_info $fastcgi_path_info;
      try_files $fastcgi_script_name @site;
${runScript(php)}      fastcgi_param PATH_INFO $path_info;
${php.isHosted ? followProgramRules : ""}    }
`;

/**
 * Locations of a site: files, and PHP for everything else.
 * @param uploads URL paths of the folders that visitors upload to
 */
export const describePages = (php: SitePhp | null, uploads: readonly string[]): string =>
  `${denyFiles(uploads)}${php === null ? staticLocations : phpLocations(php)}`;
