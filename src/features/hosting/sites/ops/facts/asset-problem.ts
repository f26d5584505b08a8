import type { Fact } from "../../../../../core/cluster/fact.ts";
import { sh } from "../../../../../core/cluster/shell.ts";
import { removeControls } from "../../../../../core/util/format.ts";
import { siteStorage } from "../site-folders.ts";

/** Why `build_assets.sh` left a release without assets, with the end of npm's output; empty if it built them or had nothing to do. */
export const assetProblem = (site: string, release: string): Fact<string> => ({
  name: "asset problem",
  script: sh`tail -n +2 ${`${siteStorage({ name: site })}/releases/${release}.txt`}`,
  parse: (output) => (output.trim() === "built" ? "" : removeControls(output.trim())),
});
