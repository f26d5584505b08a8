import { cpSync, existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, readlinkSync, statSync } from "node:fs";
import { renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { basename, dirname, extname, join, resolve } from "node:path";
import { z } from "zod";
import { commitFile } from "#bot/version.ts";
import { formatRelease } from "#core/command/release.ts";
import { packagePath } from "#core/command/command-line.ts";
import { type Host, serviceError } from "./host.ts";

const isCheckout = extname(import.meta.filename) === ".ts";
/** The folder of the program that runs: a checkout, or a package that npm installed. */
export const ownPackage = resolve(packagePath(""));

const Manifest = z.object({
  version: z.string().default(""),
  dependencies: z.record(z.string(), z.string()).default({}),
});
const readManifest = (folder: string) => Manifest.parse(JSON.parse(readFileSync(join(folder, "package.json"), "utf8")));

/** Nonet in a folder into which npm installed it. */
export const packageIn = (folder: string): string => join(folder, "node_modules/nonet");
export const programIn = (folder: string): string => join(packageIn(folder), "bin/nonet");

/** With its commit, which tells two programs of one version apart. */
export function versionIn(folder: string): string {
  const file = join(packageIn(folder), commitFile);
  const { version } = readManifest(packageIn(folder));
  return existsSync(file) ? formatRelease({ version, commit: readFileSync(file, "utf8").trim() }) : version;
}

/** A folder for another version, beside the one in use. Never one that exists: a failed update deletes it. */
export function nameRelease({ paths }: Host): string {
  for (let at = Date.now(); ; at += 1) {
    const folder = `${paths.program}-${new Date(at).toISOString().slice(0, 23).replaceAll(/[:.]/g, "-")}`;
    if (!existsSync(folder)) return folder;
  }
}

/** The folder of the version in use; `null` without one. */
export function findRelease({ paths }: Host): string | null {
  const { program } = paths;
  const isLink = lstatSync(program, { throwIfNoEntry: false })?.isSymbolicLink() === true;
  return isLink && existsSync(program) ? resolve(dirname(program), readlinkSync(program)) : null;
}

/** Lets the service use this version from its next start on. */
export function switchTo({ paths }: Host, release: string): void {
  const link = `${paths.program}.new`;
  rmSync(link, { force: true });
  symlinkSync(basename(release), link);
  renameSync(link, paths.program);
}

/**
 * A file, folder or git URL as npm takes it; by default the one that this release was installed from. Names of packages are
 * refused: anybody could publish one as `nonet`.
 * @throws OpsError `service_failed`
 */
export function findSource(asked: string | undefined, release: string): string {
  const known = existsSync(join(release, "package.json")) ? readManifest(release).dependencies["nonet"] : undefined;
  const source = asked ?? known;
  const hint = "Name a package (nonet-….tgz), a folder into which npm installed Nonet, or a git URL (git+https://…).";
  if (source === undefined) throw serviceError("Nonet cannot tell where this installation came from.", hint);
  if (/^(git\+[a-z]+:\/\/|github:|gitlab:)/.test(source)) return source;
  const file = resolve(asked === undefined ? release : ".", source.replace(/^file:/, ""));
  const isPackage = existsSync(file) && (statSync(file).isFile() || existsSync(programIn(file)));
  if (!isPackage) throw serviceError(`${file} is not a Nonet package.`, hint);
  return file;
}

/** Installs what `findSource` found into the new folder `release`, and tries whether it starts. */
export const installRelease = (host: Host, source: string, release: string): Promise<void> =>
  fillRelease(host, release, () =>
    existsSync(programIn(source)) ? copyInstallation(source, release) : installWithNpm(host, source, release),
  );

/** Leaves nothing behind if it fails. At this first start, `bin/nonet` gives the release a Node.js that the service can run. */
async function fillRelease(host: Host, release: string, fill: () => void | Promise<void>): Promise<void> {
  try {
    await fill();
    await letAllRead(host, release);
    await host.run(programIn(release), ["--version"]);
  } catch (error) {
    rmSync(release, { recursive: true, force: true });
    throw error;
  }
}

/** Installs the program that runs into the new folder `release`. */
export async function installOwn(host: Host, release: string): Promise<void> {
  if (isCheckout) {
    mkdirSync(release, { recursive: true });
    await host.run("npm", ["pack", ownPackage, "--pack-destination", release, "--loglevel=error"]);
    return installRelease(host, join(release, `nonet-${readManifest(ownPackage).version}.tgz`), release);
  }
  // npm puts the packages that Nonet needs beside it, or with --global into its own folder.
  const folder = dirname(dirname(ownPackage));
  if (!existsSync(join(ownPackage, "node_modules/zod"))) return installRelease(host, folder, release);
  return fillRelease(host, release, () => copyFolder(ownPackage, packageIn(release)));
}

/** Lets all users run the program of a release, whatever umask it was installed with. */
export const letAllRead = ({ run }: Host, release: string): Promise<string> =>
  run("chmod", ["-R", "u=rwX,go=rX", release]);

const copyFolder = (from: string, to: string): void => cpSync(from, to, { recursive: true, verbatimSymlinks: true });

/** Needs no network. */
function copyInstallation(folder: string, release: string): void {
  copyFolder(join(folder, "node_modules"), join(release, "node_modules"));
  const source = existsSync(join(folder, "package.json")) ? readManifest(folder).dependencies["nonet"] : undefined;
  if (source === undefined) return;
  const nonet = source.replace(/^file:(.*)/, (_, file: string) => `file:${resolve(folder, file)}`);
  rememberSource(release, nonet);
}

/** No package that Nonet needs has to run anything here, as root: `ssh2` has scripts that only try to make it faster. */
async function installWithNpm(host: Host, source: string, release: string): Promise<void> {
  mkdirSync(release, { recursive: true });
  const archive = source.startsWith("/") ? source : await packFromGit(host, source, release);
  const flags = ["--omit=dev", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"];
  await host.run("npm", ["install", "--prefix", release, ...flags, archive]);
  if (!existsSync(programIn(release))) throw serviceError(`${source} is not a Nonet package.`);
  // The next update comes from there, too.
  if (archive !== source) rememberSource(release, source);
}

/** Nonet is built from a git URL by a script of its own. Returns the package. */
async function packFromGit(host: Host, source: string, release: string): Promise<string> {
  // npm 12 refuses git without the flag; older versions only warn about it.
  await host.run("npm", ["pack", source, "--pack-destination", release, "--allow-git=all", "--loglevel=error"]);
  const archive = readdirSync(release).find((name) => name.endsWith(".tgz"));
  if (archive === undefined) throw serviceError(`${source} is not a Nonet package.`);
  return join(release, archive);
}

/** Keeps where a release came from, as npm does. */
const rememberSource = (release: string, nonet: string): void =>
  writeFileSync(join(release, "package.json"), JSON.stringify({ private: true, dependencies: { nonet } }));
