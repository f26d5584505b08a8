import { glob, readdir, readFile, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { repository } from "./page-files.ts";

/** A Markdown page; `path` is relative to the repository. */
interface Page {
  readonly path: string;
  readonly text: string;
}

/** Reads all pages of the manual. */
export async function readPages(): Promise<Page[]> {
  const paths = await Array.fromAsync(glob(["*.md", "docs/**/*.md", "packages/*/*.md"], { cwd: repository }));
  return Promise.all(paths.map(async (path) => ({ path, text: await readFile(join(repository, path), "utf8") })));
}

/** Targets of links and pictures in a page, without those on the web. Code is no link. */
export function linksIn(text: string): string[] {
  const prose = text.replaceAll(/^( *)```.*?^\1```$/gms, "").replaceAll(/`[^`\n]*`/g, "");
  return [...prose.matchAll(/\]\(([^)\s]+)\)/g)]
    .map(([, target = ""]) => target)
    .filter((target) => !/^\w+:/.test(target));
}

/** Whether the file of a link exists and, where it names a heading, that as well. */
export async function leadsSomewhere({
  path,
  link,
}: {
  readonly path: string;
  readonly link: string;
}): Promise<boolean> {
  const [file = "", heading] = link.split("#");
  const target = file === "" ? path : join(dirname(path), file);
  const text = await readFile(join(repository, target), "utf8").catch(() => null);
  if (text === null) return false;
  return (
    heading === undefined || [...text.matchAll(/^#+ (.*)$/gm)].some(([, title = ""]) => anchorOf(title) === heading)
  );
}

/** The anchor that GitHub gives to a heading. */
const anchorOf = (title: string): string =>
  title
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N} _-]/gu, "")
    .replaceAll(" ", "-");

/** Deletes the pictures of a folder below `docs` that no page shows. */
export async function removeUnusedPictures(folder: string): Promise<void> {
  const links = (await readPages()).flatMap(({ path, text }) => linksIn(text).map((link) => join(dirname(path), link)));
  for (const name of await readdir(join(repository, "docs", folder))) {
    const picture = join("docs", folder, name);
    if (!links.includes(picture)) await rm(join(repository, picture));
  }
}
