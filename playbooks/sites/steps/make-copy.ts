/** Makes a test copy from the live data: a new one, or one that takes the place of another. */
import type { Cluster } from "#core/cluster/cluster.ts";
import type { Run } from "#core/run/playbook.ts";
import { versionDatabase, type HostedSite } from "#core/settings/hosted-site.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import type { CopyCode, SitePart, SiteVersion } from "#features/hosting/sites/ops/site-version.ts";
import { findNode } from "#playbooks/steps/load-cluster.ts";
import { buildForCopy, isFaultOfCode, runOnCopy } from "./deploy-to-copy.ts";
import { stageAndTest } from "./replace-site.ts";
import { findExpiry, type NewVersion } from "./site-versions.ts";
import { copyLifetimeDays } from "./test-copies.ts";

interface WantedCopy {
  readonly next: NewVersion;
  readonly part: SitePart;
  /** Without it, the copy follows the live code. */
  readonly code: CopyCode | undefined;
  /** The copy that it is to replace, and that has the release of `code`. */
  readonly replaces?: string;
  /** Repeats the run. */
  readonly command: string;
}

/** A copy that fails is deleted. @throws OpsError if its own code fails */
export async function makeCopy(run: Run, cluster: Cluster, site: HostedSite, wanted: WantedCopy) {
  const { next, part, code, replaces, command } = wanted;
  const version: SiteVersion = {
    name: next.name,
    database: versionDatabase(site, next.name),
    part,
    since: next.at,
    until: findExpiry(next, copyLifetimeDays),
    isTestCopy: true,
  };
  const web = findNode(cluster, next.web);
  const content = { archive: null, files: { kind: "live" }, formerDomain: undefined } as const;
  const staging = { run, cluster, web, site, version, next, ...content };
  if (code === undefined) return { version, staged: await stageAndTest(staging, "live site") };

  const deploy = { run, cluster, site, web, version: { ...version, code }, key: next.key };
  // Skip the check with the live code, which the branch may be meant to fix.
  const staged = await stageAndTest({ ...staging, next: { ...next, hasPages: false } }, "live site", async () => {
    if (replaces === undefined) await buildForCopy(deploy, {});
    await runOnCopy(deploy, { from: replaces ?? "" });
  }).catch((error: unknown) => {
    const failure = toFailure(error);
    if (!isFaultOfCode(failure)) throw error;
    throw new OpsError({
      ...failure,
      state:
        replaces === undefined
          ? "The copy was deleted; the live site is unchanged."
          : `The copy ${replaces} and the live site are unchanged.`,
      hint: `Fix the code${replaces === undefined ? "" : ", deploy it to the copy"} and try again. A copy cannot connect to other services, so its code must work without them.`,
      next: [{ command, label: "Try again" }],
    });
  });
  return { version: deploy.version, staged };
}
