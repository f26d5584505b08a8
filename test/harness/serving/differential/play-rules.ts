import { readdirSync, readFileSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { listDifferingCodes, type ServingDifference } from "./compare.ts";
import { openPlainServer } from "./plain-server.ts";
import { openSide } from "./play-seeds.ts";
import type { TrafficScene } from "./scenes.ts";
import type { OpenComparedServer, SiteFiles } from "./server.ts";

/** Sites whose `.htaccess` files have the rules that applications commonly bring. */
export const ownRulesFolder = join(import.meta.dirname, "rules");

/** In a site's folder: further paths to ask for, one on each line. */
const pathsFile = "paths";

const usualPaths = [
  "/",
  "/index.php",
  "/index.php/a/b?c=d",
  "/files",
  "/files/",
  "/phones/blue?page=2",
  "/caf%C3%A9/a%20b/",
  "/missing.css",
  "/missing.php",
];

function readSite(folder: string): SiteFiles {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const paths = files.map(({ parentPath, name }) => join(parentPath, name));
  return Object.fromEntries(paths.map((path) => [relative(folder, path), readFileSync(path, "utf8")]));
}

/** The usual paths, each file, and a missing file beside each `.htaccess`. Nonet denies dotfiles by itself. */
function listPaths(files: SiteFiles): string[] {
  const own = Object.keys(files).map((file) =>
    join("/", basename(file) === ".htaccess" ? `${dirname(file)}/missing.png` : file),
  );
  return [...usualPaths, "/files/theme.css", ...own, ...(files[pathsFile]?.match(/\S+/g) ?? [])];
}

const visitAll =
  (paths: readonly string[]): TrafficScene =>
  async (_, { visit }) => {
    for (const path of paths) {
      const request = { from: "127.0.9.1", method: "GET", path, headers: { "user-agent": "Mozilla/5.0" } };
      const post = { method: "POST", body: { bytes: 30, chunked: false }, headers: { authorization: "Basic YTpi" } };
      for (const variant of [{ protocol: "http" }, { protocol: "https" }, { ...post, protocol: "https" }] as const)
        await visit({ ...request, ...variant }, { piece: "page" });
    }
  };

/** Asks a plain Apache and another server for the pages of each site in a folder, and yields what differs. */
export async function* playRules(folder: string, open: OpenComparedServer): AsyncGenerator<ServingDifference> {
  const scenes = readdirSync(folder);
  if (scenes.length === 0) throw new Error(`${folder} is empty. It needs a folder for each site, with its .htaccess.`);
  for (const scene of scenes) {
    const files = readSite(join(folder, scene));
    const setUp = { cache: false, processes: 1, repository: false, debian: 12, apache: files };
    await using plain = await openSide(openPlainServer, setUp, 60_000);
    await using nonet = await openSide(open, setUp, 60_000);
    const play = visitAll(listPaths(files));
    const [expected, actual] = await Promise.all([plain.record(scene, play), nonet.record(scene, play)]);
    for (const [at, { values, request }] of expected.records.entries()) {
      if (values["end"] !== "complete" || values["status"] === "500")
        throw new Error(
          `The plain Apache failed in ${scene}, so it cannot judge: ${JSON.stringify([request, values])}`,
        );
      const others = actual.records[at]?.values ?? {};
      for (const code of listDifferingCodes(values, others, true))
        yield { code, seed: 0, scene, plain: values[code], nonet: others[code], input: request };
    }
  }
}
