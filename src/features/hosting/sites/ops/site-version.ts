import { z } from "zod";
import type { Fact } from "../../../../core/cluster/fact.ts";
import { SiteName, siteUser, type HostedSite } from "../../../../core/settings/hosted-site.ts";
import { includeScript, runScript, sh, type Script } from "../../../../core/cluster/shell.ts";
import { Path } from "../../../../cluster/machine/ops/file.ts";
import { lineOperation } from "../../../../core/cluster/operation-helpers.ts";
import { CopyName } from "./site-copy.ts";
import { copiesBeside, siteFiles, locateSiteProgram } from "./site-folders.ts";

/** Name of a version: its start time in UTC, such as `20261222041530`. */
const VersionName = z.string().regex(/^\d{14}$/, "expected a version such as 20261222041530");

/**
 * Files and database of a site, either live or beside the live ones. For a site with a repository, the files are the
 * shared folders of its releases.
 */
export const SiteVersion = z.object({
  name: VersionName,
  /** Version that created its database; 0 for the site's original database. */
  database: z.union([VersionName, z.literal("0")]),
});
export type SiteVersion = Readonly<z.infer<typeof SiteVersion>>;

/** Folder of a version, relative to the site's SFTP root. */
export const versionFolder = ({ name, database }: SiteVersion): string => `.site-${name}-${database}`;

/** Cookie that grants access to a preview. */
export const previewCookie = "nonet_preview";

const VersionLink = z.enum(["site", "shared"]);
/** Symbolic link to the live version, relative to the site's SFTP root. */
export const versionLink = ({ source }: Pick<HostedSite, "source">): z.infer<typeof VersionLink> =>
  source === undefined ? "site" : "shared";

const otherLink = { site: "shared", shared: "site" } as const;

/** Fields shared by the operations on the files of a site. */
export const onStorage = {
  site: SiteName,
  link: VersionLink,
  /** Path of the site's SFTP root on this node. A node without the disk has nothing to do. */
  files: Path,
  version: SiteVersion,
};

/** Command that refreshes the NFS cache, which holds link targets and folders for seconds (nfs(5), lookupcache). */
const refreshNfsCache = includeScript(sh`stat --cached=never . >/dev/null`);

/** Prints `yes` if a test passes in the folder, or if this node does not have the folder. */
export const testInFolder = (folder: string, test: Script): Script =>
  sh`(cd ${folder} 2>/dev/null || exit 0; ${refreshNfsCache}; ${includeScript(test)}) && echo yes || echo no`;

const PreparedVersion = z.strictObject({
  ...onStorage,
  /** Whether it includes the live files. */
  isCopy: z.boolean(),
  /** Copy whose files it gets instead, if that copy has any. */
  copy: CopyName.optional(),
  /** Whether it includes the files that an import has staged on the storage. */
  isStaged: z.boolean(),
  /** Folders that an import replaces completely, rather than merging them with the live files. */
  whole: z.array(z.string()),
  /** Key of its preview link. */
  key: z.string().regex(/^[0-9a-f]{32}$/),
  prepared: z.boolean(),
});

/** Sources of a version's files, in the order in which they are copied. */
function listSources({ link, isCopy, isStaged, whole }: z.infer<typeof PreparedVersion>): string[] {
  const staged = isStaged ? ["import/.staged/files.tar"] : [];
  const live = isCopy ? [link] : [];
  // Imported files overwrite live ones. If whole folders are replaced, the import goes first and live files fill gaps.
  return whole.length === 0 ? [...live, ...staged] : [...staged, ...live];
}

/** Files of a version that is not live yet. */
export const preparedVersion = lineOperation({
  name: "prepared version",
  state: PreparedVersion,
  key: ({ site, version }) => `${site} ${version.name}`,
  read: ({ files, version, key }) =>
    testInFolder(files, sh`[ -d ${versionFolder(version)} ] && [ -L ${`../previews/${key}`} ]`),
  parse: (want, line) => ({ ...want, prepared: line === "yes" }),
  apply(want) {
    const { site, files, version, copy = "none", whole, key } = want;
    const folder = versionFolder(version);
    const partial = `.part-${version.name}`;
    const copyFolder = `${copiesBeside({ name: site })}/${copy}`;
    const sources = listSources(want);
    const uid = siteUser({ name: site }).number;
    const asUser = includeScript(sh`setpriv --reuid=${uid} --regid=${uid} --clear-groups --no-new-privs`);
    return [
      runScript(sh`set -eu
cd ${files}
${refreshNfsCache}
if [ ! -d ${folder} ]; then
  [ -n ${sources.join("")} ] || { echo 'That version of the site no longer exists.' >&2; exit 1; }
  # Also what an interrupted import has left: one at a time works here.
  rm -rf .part-*
  install -d -o ${uid} -g www-data -m 0750 ${partial}
  if [ -d ${copyFolder} ]; then
    tar -cC ${copyFolder} . | ${asUser} tar -xpC ${partial} || { rm -rf ${partial}; exit 1; }
  else
    # Whatever the site's own code has linked there opens nothing that its user may not have.
    ${asUser} sh -euc '
umask 022
part=$0 whole=" $1 "
shift
check_room() {
  need=$(du -sb "$1" | cut -f 1) free=$(df -B1 --output=avail . | tail -n1)
  [ "$free" -lt "$need" ] || return 0
  echo "Not enough space on the storage: the files need $((need >> 20)) MB, and $((free >> 20)) MB are free." >&2
  exit 1
}
copy_missing() {
  for entry in "$1"/* "$1"/.[!.]* "$1"/..?*; do
    [ -e "$entry" ] || [ -L "$entry" ] || continue
    path=\${entry#*/} new=$part/\${entry#*/}
    if [ ! -e "$new" ] && [ ! -L "$new" ]; then
      check_room "$entry"
      cp -R --preserve=mode,timestamps,links "$entry" "$new"
    elif [ -d "$new" ] && [ ! -L "$new" ]; then
      case $whole in *" $path "*) ;; *) copy_missing "$entry" ;; esac
    fi
  done
}
for source; do
  case $source in
    *.tar) check_room "$source" && tar -xf "$source" -C "$part" ;;
    *) copy_missing "$source" ;;
  esac
done' ${partial} ${whole.join(" ")} ${sources} || { rm -rf ${partial}; exit 1; }
  fi
  chown ${`${uid}:www-data`} ${partial}
  chmod 0750 ${partial}
  mv -T ${partial} ${folder}
fi
${asUser} rm -rf import/.staged
install -d -o root -g www-data -m 0750 ../previews
ln -sfn ${`../files/${folder}`} ${`../previews/${key}`}`),
    ];
  },
});

const ServedVersion = z.strictObject({
  ...onStorage,
  /** Name for the previous version, if it has none yet. */
  before: VersionName,
  served: z.boolean(),
});

/**
 * Live version of a site: one link on the storage that all web servers see. Files and database switch atomically,
 * because the folder's name identifies the database. The files from before the first import become a named version,
 * too.
 */
export const servedVersion = lineOperation({
  name: "served version",
  state: ServedVersion,
  key: ({ site }) => site,
  read: ({ files, link, version }) => testInFolder(files, sh`[ "$(readlink ${link})" = ${versionFolder(version)} ]`),
  parse: (want, line) => ({ ...want, served: line === "yes" }),
  apply({ files, link, version, before }) {
    const folder = versionFolder(version);
    const original = versionFolder({ name: before, database: "0" });
    return [
      runScript(sh`set -eu
cd ${files}
${refreshNfsCache}
if [ ! -L ${link} ]; then
  find . -maxdepth 1 -name '.site-*' -type l -delete
  # Folder and link change places in one system call, renameat2 with RENAME_EXCHANGE: there is no moment without a site.
  ln -sfn ${original} ${original}
  perl -e 'syscall(316, -100, $ARGV[0], -100, $ARGV[1], 2) == 0 or die "Could not swap the folder of the site: $!\n"' ${original} ${link} || { rm -f ${original}; exit 1; }
fi
[ -d ${folder} ] || { echo 'That version of the site no longer exists.' >&2; exit 1; }
# It is kept for 30 days from now on.
touch -a ${folder} ${link}/.
ln -sfn ${folder} .next
mv -T .next ${link}
# Who had a look at it before is a visitor like others now.
find ../previews -lname ${`*/${folder}`} -delete 2>/dev/null || true`),
    ];
  },
});

const ContinuedSite = z.strictObject({ site: SiteName, link: VersionLink, continued: z.boolean() });

/** Site that has gained or lost its repository: it starts with an empty folder, and keeps its current database. */
export const continuedSite = lineOperation({
  name: "continued site",
  state: ContinuedSite,
  key: ({ site }) => site,
  read: ({ site: name, link }) => {
    const own = `${siteFiles({ name })}/${link}`;
    const other = `${siteFiles({ name })}/${otherLink[link]}`;
    return sh`[ -e ${own} ] || case $(readlink ${other}) in '' | *-0) ;; *) false ;; esac && echo yes || echo no`;
  },
  parse: (want, line) => ({ ...want, continued: line === "yes" }),
  apply: ({ site: name, link }) => [
    runScript(sh`set -eu
cd ${siteFiles({ name })}
version=$(readlink ${otherLink[link]})
folder=.site-$(date -u +%Y%m%d%H%M%S)-\${version##*-}
mkdir "$folder"
ln -sfn "$folder" ${link}`),
  ],
});

const ForgottenVersion = z.strictObject({ site: SiteName, version: SiteVersion, forgotten: z.boolean() });

/** Folder where an import stages files until the version has its own folder. */
const locateStagedFiles = (site: string): string => `${siteFiles({ name: site })}/import/.staged`;

/** Version that is neither live nor needed. A web server deletes it, even if only its database exists so far. */
export const forgottenVersion = lineOperation({
  name: "forgotten version",
  state: ForgottenVersion,
  key: ({ site, version }) => `${site} ${version.name}`,
  read({ site, version }) {
    const folder = `${siteFiles({ name: site })}/${versionFolder(version)}`;
    return sh`[ -d ${folder} ] || [ -d ${locateStagedFiles(site)} ] && echo no || echo yes`;
  },
  parse: (want, line) => ({ ...want, forgotten: line === "yes" }),
  apply({ site, version }) {
    const program = locateSiteProgram("forget_version.sh");
    return [runScript(sh`${program} ${site} ${versionFolder(version)} && rm -rf ${locateStagedFiles(site)}`)];
  },
});

/** Versions of a site: the live one (`null` before the first import), and all that exist. */
export const SiteVersions = z.object({ served: SiteVersion.nullable(), kept: z.array(SiteVersion) });
export type SiteVersions = Readonly<z.infer<typeof SiteVersions>>;

export const siteVersions = (site: Pick<HostedSite, "name" | "source">): Fact<SiteVersions> => ({
  name: "site versions",
  script: sh`(cd ${siteFiles(site)} && ${refreshNfsCache} && echo "$(readlink ${versionLink(site)})" && find . -maxdepth 1 -name '.site-*' -type d -printf '%f\n' | sort) || true`,
  parse(output) {
    const [served = null, ...existing] = output.split("\n").map(parseVersionFolder);
    return { served, kept: existing.filter((version) => version !== null) };
  },
  query: site.name,
});

/** Inverse of `versionFolder`; `null` for any other name. */
export function parseVersionFolder(folder: string): SiteVersion | null {
  const [, name, database] = /^\.site-(\d{14})-(\d+)$/.exec(folder) ?? [];
  return SiteVersion.safeParse({ name, database }).data ?? null;
}
