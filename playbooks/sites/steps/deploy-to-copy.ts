/** Gives a test copy code of its own. Nothing here has the right to change the live site. */
import { convergeNode } from "#cluster/observation/query-node.ts";
import { listInService, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import { nodeStep, type HelpfulResult, type Run } from "#core/run/playbook.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { OpsError, toFailure, type Failure } from "#core/util/errors.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { chosenCopyRelease, locateCopyRelease, servedCopyRelease } from "#features/hosting/sites/ops/copy-release.ts";
import type { CopyCode, SiteVersion } from "#features/hosting/sites/ops/site-version.ts";
import { convergeStep } from "#playbooks/steps/converge-step.ts";
import { findNode } from "#playbooks/steps/load-cluster.ts";
import { unlessUnreachable } from "#playbooks/steps/web/ask-web-server.ts";
import { buildRelease, repeatDeploy, requireRepository, type WantedCode } from "./build-release.ts";
import { checkHtaccess } from "./check-htaccess.ts";
import { checkVersion } from "./check-version.ts";
import { nameTime } from "./copy-before-commands.ts";
import { runMigrations } from "./run-migrations.ts";
import { copyStaysUntil } from "./site-copies.ts";
import { findExpiry } from "./site-versions.ts";
import {
  copyLifetimeDays,
  formatCopyAddress,
  formatRefresh,
  listCopyCommands,
  nameCopyCode,
  openTestCopy,
} from "./test-copies.ts";

/** A copy with the code that it is to run. */
export interface CopyDeploy {
  readonly run: Run;
  readonly cluster: Cluster;
  readonly site: HostedSite;
  /** Web server that works for all. */
  readonly web: Node;
  readonly version: SiteVersion & { readonly code: CopyCode };
  /** The password of the copy. */
  readonly key: string;
}

/** The code that follows `before` in a copy. Its release is named after the time `at`, or later if `before` has that name. */
export function nameCode(at: number, ref: string, commit: string, before?: CopyCode): CopyCode {
  const release = nameTime(at).replaceAll("-", "");
  if (before !== undefined && release <= before.release) return nameCode(at + 1000, ref, commit, before);
  const earlier = new Set(before === undefined ? [] : [...before.earlier, before.commit]);
  return { release, ref, commit, earlier: [...earlier].filter((other) => other !== commit) };
}

export function buildForCopy({ run, cluster, site, web, version }: CopyDeploy, wanted: WantedCode): Promise<void> {
  const { release, ref, commit } = version.code;
  const build = { run, cluster, site, release, builder: web, version: version.name };
  return buildRelease(build, { ...wanted, ref, commit });
}

/**
 * Switches a copy to its built release, migrates its database and requests its check page. The switch comes first, so that the copy
 * names all code that may have changed its data.
 * @param from the version for which the release was built, if that is another one
 * @throws OpsError for which `isFaultOfCode` holds, if the code fails
 */
export async function runOnCopy(deploy: CopyDeploy, { migrates = true, from = "" } = {}): Promise<void> {
  const { run, cluster, site, web, version, key } = deploy;
  const chosen = { site: site.name, version, ...(from !== "" && { from }), chosen: true };
  const choose = { name: "choose code", title: `Give the copy ${nameCopyCode(version.code)}` };
  await convergeStep(run, cluster, web, choose, desiredItem(chosenCopyRelease, chosen));

  const release = { site: site.name, version: version.name, release: version.code.release };
  await run.parallel(listInService(cluster, "web"), (node) =>
    run.step(nodeStep(node, "serve copy", "Unpack the code of the copy"), async (context) => {
      const item = desiredItem(servedCopyRelease, release);
      const done = await unlessUnreachable(context, () => convergeNode(context, cluster, node, item, 10 * minuteMs));
      if (!done.known) return { sentence: `${done.why} It catches up when it is back.` };
      return { sentence: "It serves the copy with that code.", changed: done.value.changed.length };
    }),
  );
  if (site.server === "apache") await checkHtaccess(run, cluster, web, site, { preview: key });

  const failed = migrates ? await runMigrations(run, cluster, web, site, locateCopyRelease(release)) : undefined;
  if (failed !== undefined)
    throw new OpsError({
      code: "migration_fails",
      message: `${failed.command} failed in the copy.`,
      output: failed.output,
    });
  await checkVersion(run, cluster, { site, key, hasData: false, origin: "live site", isGuarded: false });
}

export const isFaultOfCode = ({ code }: Failure): boolean =>
  ["migration_fails", "version_fails", "htaccess_refused"].includes(code);

/** Deploys the commit that a plan has pinned to the copy that it has named. The data of the copy stays. */
export async function deployToCopy(
  run: Run,
  cluster: Cluster,
  site: HostedSite,
  wanted: WantedCode,
): Promise<HelpfulResult> {
  if (wanted.commit === undefined) throw new TypeError("the commit was not pinned");
  const formatCommand = (to: string) => repeatDeploy(cluster, site, { ...wanted, to }).command;
  const copy = await openTestCopy(run, cluster, site, { name: wanted.to, formatCommand });
  const ref = wanted.ref ?? copy.version.code?.ref ?? requireRepository(site).ref;
  const code = nameCode(copy.at, ref, wanted.commit, copy.version.code);
  const version = { ...copy.version, code, until: findExpiry(copy, copyLifetimeDays) };
  const deploy = { run, cluster, site, web: findNode(cluster, copy.web), version, key: copy.key };

  await buildForCopy(deploy, wanted);
  await runOnCopy(deploy, { migrates: wanted.only === undefined }).catch((error: unknown) => {
    const failure = toFailure(error);
    if (!isFaultOfCode(failure)) throw error;
    const refresh = formatRefresh(cluster.blueprint.name, site.name, version.name);
    throw new OpsError({
      ...failure,
      state: `The copy now runs ${nameCopyCode(code)}, which may have changed its data. The live site is unchanged.`,
      hint: `Fix the cause, and deploy to the copy again. ${refresh} reloads the live data into the copy.`,
      next: [repeatDeploy(cluster, site, { to: version.name, only: wanted.only })],
    });
  });

  const address = formatCopyAddress(site);
  return {
    ok: true,
    verdict: `The copy ${version.name} of ${site.name} runs ${nameCopyCode(code)}; the live site is unchanged`,
    text: `Open ${address} with the same password as before. The copy stays until ${copyStaysUntil(run.services, copyLifetimeDays)}.`,
    next: listCopyCommands(cluster, site, version),
    data: { site: site.name, version: version.name, commit: code.commit, address },
  };
}
