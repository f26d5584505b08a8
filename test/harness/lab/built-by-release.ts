import { execFileSync } from "node:child_process";
import { openLabInUse } from "./in-use/lab-in-use.ts";

/** Has an earlier version build the demo in the lab, in a process of its own. */
export function buildWithRelease(release: string, sites: readonly object[] = []): void {
  execFileSync(process.execPath, [import.meta.filename, release, JSON.stringify(sites)], { stdio: "inherit" });
}

if (import.meta.main) {
  const [release, sites = "[]"] = process.argv.slice(2);
  const lab = await openLabInUse({ release, sites: JSON.parse(sites) as object[] });
  await lab.close();
}
