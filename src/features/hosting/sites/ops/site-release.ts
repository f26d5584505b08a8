import { z } from "zod";
import { CommitId, GitRef } from "#core/settings/git-source.ts";
import { SiteName, type HostedSite } from "#core/settings/hosted-site.ts";
import { sha256 } from "#core/util/hash.ts";
import { Secret } from "#core/util/secret.ts";
import { joinScripts, runScript, sh } from "#core/cluster/shell.ts";
import { lineOperation } from "#core/cluster/operation-helpers.ts";
import {
  sharedFiles,
  siteDisk,
  siteFiles,
  locateSiteProgram,
  sitesStorage,
  siteStorage,
  versionsFolder,
} from "./site-folders.ts";
import { CopyReleaseName, VersionName } from "./site-version.ts";

/** Local address at which a web server serves a release before it goes live, and the header that selects it. */
export const releaseCheckEndpoint = { address: "127.0.0.1:8081", header: "X-Nonet-Release" } as const;

/** Name of a release: its start time in UTC, such as `2026-12-21-083112`. */
export const ReleaseName = z
  .string()
  .regex(/^\d{4}-\d\d-\d\d-\d{6}$/, "expected a release such as 2026-12-21-083112; /site status lists them")
  .describe("name of a release, as listed by /site status");

function locateArchive({ site, release, version }: Pick<z.infer<typeof BuiltRelease>, "site" | "release" | "version">) {
  const folder = version === undefined ? siteStorage({ name: site }) : `${versionsFolder({ name: site })}/${version}`;
  return `${folder}/releases/${release}.tar.gz`;
}

const BuiltRelease = z.strictObject({
  site: SiteName,
  release: z.union([ReleaseName, CopyReleaseName]),
  /** The test copy for which it is built, in place of the live site. */
  version: VersionName.exactOptional(),
  git: z.string(),
  ref: GitRef,
  /** What `ref` stood for when the deployment was planned. */
  commit: CommitId.exactOptional(),
  build: z.array(z.array(z.string())),
  shared: z.array(z.string()),
  /** Deploy key for the repository. */
  key: z.instanceof(Secret<string>),
  /** Content of `.env`, if the site has settings. */
  settings: z.instanceof(Secret<string>).nullable(),
  /** Defaults for `.env`, used for the names that it does not set. */
  spare: z.instanceof(Secret<string>),
  /** Variables of the build, and the texts that its result must not contain; see `separateBuildCredentials`. */
  credentials: z.instanceof(Secret<string>).exactOptional(),
  forbidden: z.instanceof(Secret<string>).exactOptional(),
});

/** Standard input of `build_release.sh`: the deploy key, the site's `.env`, and each of the other secrets after its separator. */
function formatBuildInput({
  key,
  settings,
  spare,
  credentials,
  forbidden,
}: z.infer<typeof BuiltRelease>): Secret<string> {
  const ofCredentials = credentials?.reveal() ? { CREDENTIALS: credentials, FORBIDDEN: forbidden } : {};
  const sections = Object.entries({ SPARE: spare, ...ofCredentials }).map(
    ([name, lines]) => `-----${name}-----\n${lines?.reveal() ?? ""}`,
  );
  const keyLines = `${key.reveal().trimEnd()}\n`;
  const settingLines = (settings?.reveal() ?? "").replace(/\n?$/, "\n");
  return new Secret(`${keyLines}${settingLines}${sections.join("")}`);
}

/** One argument, with a command on each line. */
const formatCommands = (build: readonly (readonly string[])[]) => joinScripts(build.map((words) => sh`${words}`));

/** Identifies how a release is built. `build_release.sh` stores the same digest with each release. */
export const digestRecipe = (build: readonly (readonly string[])[], shared: readonly string[]): string =>
  sha256([formatCommands(build), ...shared, ""].join("\n"));

const outdatedProgram = "This web server cannot keep credentials out of a release yet. Run /cluster build first.";

/** Release on the shared storage: fetched and built once, as the site's user, and packed for all web servers. */
export const builtRelease = lineOperation({
  name: "built release",
  isOfOneSite: true,
  state: BuiltRelease,
  key: ({ site, release }) => `${site} ${release}`,
  read: (want) => sh`[ -e ${locateArchive(want)} ] && echo yes || echo no`,
  parse: (want, line) => (line === "yes" ? want : undefined),
  // A built release is immutable, so only a missing one differs.
  diff: (have, { git, ref }) => (have === undefined ? [{ field: "source", have: null, want: `${ref} of ${git}` }] : []),
  apply(want) {
    const { site, version, git, build, shared } = want;
    const release = version === undefined ? want.release : `${want.release}.version-${version}`;
    const ref = want.commit ?? want.ref;
    const program = locateSiteProgram("build_release.sh");
    // A run that began before an update meets the program of 0.4.0, which would write the credentials into `.env`.
    const guards = want.credentials?.reveal()
      ? [sh`grep -q CREDENTIALS ${program} || { echo ${outdatedProgram} >&2; exit 1; }`]
      : [];
    const script = sh`${program} ${site} ${release} ${git} ${ref} ${formatCommands(build)} ${shared}`;
    return [runScript(joinScripts([...guards, script]), formatBuildInput(want))];
  },
});

const DeletedRelease = z.strictObject({ site: SiteName, release: ReleaseName, deleted: z.boolean() });

/** Failed release, deleted so that nobody can roll back to it. Web servers drop it when they serve the next one. */
export const deletedRelease = lineOperation({
  name: "deleted release",
  isOfOneSite: true,
  state: DeletedRelease,
  key: ({ site, release }) => `${site} ${release}`,
  read: (want) => sh`[ -e ${locateArchive(want)} ] && echo no || echo yes`,
  parse: (want, line) => ({ ...want, deleted: line === "yes" }),
  apply(want) {
    const archive = locateArchive(want);
    const commitFile = archive.replace(/tar\.gz$/, "txt");
    return [runScript(sh`rm -f ${archive} ${commitFile}`)];
  },
});

const UnpackedRelease = z.strictObject({ site: SiteName, release: ReleaseName });

/** Release on a web server's local disk that is not live yet. */
export const unpackedRelease = lineOperation({
  name: "unpacked release",
  isOfOneSite: true,
  state: UnpackedRelease,
  key: ({ site, release }) => `${site} ${release}`,
  read({ site, release }) {
    const folder = `${siteDisk({ name: site })}/releases/${release}`;
    return sh`[ -d ${folder}"$(readlink ${sharedFiles({ name: site })})" ] && echo yes || echo no`;
  },
  parse: (want, line) => (line === "yes" ? want : undefined),
  apply: ({ site, release }) => [runScript(sh`${locateSiteProgram("release.sh")} unpack ${site} ${release}`)],
});

/** File on the shared storage that names the live release. */
export const currentReleaseFile = (site: Pick<HostedSite, "name">): string => `${siteStorage(site)}/release`;

const FollowedRelease = z.strictObject({
  site: SiteName,
  follows: z.boolean(),
  /**
   * Release to serve, if it was just activated: a web server may still have cached that the storage named none (nfs(5),
   * lookupcache).
   */
  release: ReleaseName.optional(),
});

/** Web server that serves the release and version named on the shared storage, and has all previews. */
export const followedRelease = lineOperation({
  name: "current release",
  isOfOneSite: true,
  state: FollowedRelease,
  key: ({ site }) => site,
  read: ({ site: name }) => {
    const storage = siteStorage({ name });
    const disk = siteDisk({ name });
    return sh`stat --cached=never -- ${[sitesStorage, storage, siteFiles({ name }), `${storage}/previews`]} >/dev/null 2>&1
{ echo $(cat ${currentReleaseFile({ name })})/$(readlink ${sharedFiles({ name })})/$(basename "$(readlink ${`${disk}/current`})")/$(ls ${`${storage}/previews`})/$(ls ${`${disk}/previews`}); } 2>/dev/null`;
  },
  parse(want, line = "") {
    const [current = "", version = "", served = "", storedPreviews = "", localPreviews = ""] = line.split("/");
    const release = want.release ?? current;
    if (release === "") return { ...want, follows: true };

    const servesRelease = served === release + version;
    const hasPreviews = want.release !== undefined || storedPreviews === localPreviews;
    return { ...want, follows: servesRelease && hasPreviews };
  },
  apply({ site, release }) {
    const task = release === undefined ? ["follow", site] : ["serve", site, release];
    return [runScript(sh`${locateSiteProgram("release.sh")} ${task}`)];
  },
});
