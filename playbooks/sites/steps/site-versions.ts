import { z } from "zod";
import { convergeNode, observeValue, readFact } from "../../../src/cluster/observation/query-node.ts";
import { nodesWith, listInService, type Cluster, type Node } from "../../../src/core/cluster/cluster.ts";
import { valueIfKnown } from "../../../src/core/cluster/fact.ts";
import { OpsError } from "../../../src/core/util/errors.ts";
import { hourMs } from "../../../src/core/util/time-units.ts";
import { siteDatabase, type HostedSite } from "../../../src/core/settings/hosted-site.ts";
import { desiredItem, type DesiredItem } from "../../../src/core/cluster/operation.ts";
import { nodeStep, type Run } from "../../../src/core/run/playbook.ts";
import { completeSite } from "../../../src/core/settings/site-app.ts";
import { contentPath } from "../../../src/cluster/storage/desired/content.ts";
import { exportPath } from "../../../src/cluster/storage/desired/replicated-disk.ts";
import { compiledCode } from "../../../src/features/hosting/sites/ops/facts/compiled-code.ts";
import { siteDatabases } from "../../../src/features/hosting/sites/ops/facts/site-databases.ts";
import { siteFiles } from "../../../src/features/hosting/sites/ops/site-folders.ts";
import { followedRelease } from "../../../src/features/hosting/sites/ops/site-release.ts";
import {
  preparedVersion,
  servedVersion,
  SiteVersion,
  siteVersions,
  versionLink,
} from "../../../src/features/hosting/sites/ops/site-version.ts";
import { toStepOutcome, type StepLabel } from "../../steps/converge-step.ts";
import { askWebServer, unlessUnreachable } from "../../steps/web/ask-web-server.ts";
import { readReleases } from "./site-releases.ts";

/** Version that an import creates, with everything that its steps need to know. */
export const NewVersion = z.object({
  /** Web server that does the work for all. */
  web: z.string(),
  served: SiteVersion.nullable(),
  /** Name under which the live version is stored after the switch. */
  before: z.string(),
  name: z.string(),
  /** Key that grants access to the preview. */
  key: z.string(),
  /** A site with a repository has no pages before its first release. */
  hasPages: z.boolean().default(true),
});
export type NewVersion = Readonly<z.infer<typeof NewVersion>>;

const formatVersionName = (time: number): string => new Date(time).toISOString().replaceAll(/\D/g, "").slice(0, 14);

/**
 * Chooses a name for a new version that sorts after all existing ones, and that no database of the site ends with: loading the version
 * would replace that database, and deleting the version would drop it.
 */
export const nameVersion = (run: Run, cluster: Cluster, site: HostedSite): Promise<NewVersion> =>
  run.step({ name: "versions", title: `List the versions of ${site.name}`, value: NewVersion }, async (context) => {
    const { web, value } = await askWebServer(context, cluster, siteVersions(site));

    const names = value.kept.map(({ name }) => name);
    const latest = names.toSorted().at(-1) ?? "";
    let time = run.services.clock.now();
    while (formatVersionName(time) <= latest) time += 1000;
    const before = value.served?.name ?? formatVersionName(time);

    // Files can be replaced while the database is away, and later steps wait for it where they need it.
    const databases = await observeValue(context, () => readFact(context, cluster, web, siteDatabases(site.name)));
    const taken = new Set(valueIfKnown(databases));
    do time += 1000;
    while (taken.has(`${siteDatabase(site)}_${formatVersionName(time)}`));
    const name = formatVersionName(time);

    const key = crypto.randomUUID().replaceAll("-", "");
    const hasPages = site.source === undefined || (await readReleases(context, cluster, site)).current !== null;
    const sentence =
      value.served === null ? `${site.name} has only its initial version.` : `Version ${before} is active.`;
    return { sentence, value: { web: web.name, served: value.served, before, name, key, hasPages } };
  });

interface ChangeStep extends StepLabel {
  /** The sentence of the step when it has changed something. */
  readonly done: string;
  /** An hour when left out. */
  readonly deadlineMs?: number;
}

/** Converges one item on a node. With the sentence `ifUnreachable`, an unreachable node does not fail the step. */
function changeNode(
  run: Run,
  cluster: Cluster,
  node: Node,
  step: ChangeStep,
  item: DesiredItem,
  ifUnreachable?: string,
) {
  return run.step(nodeStep(node, step.name, step.title), async (context) => {
    const sentences = { changed: step.done, unchanged: `${node.name} had nothing to change.` };
    const change = async () =>
      toStepOutcome(await convergeNode(context, cluster, node, item, step.deadlineMs ?? hourMs), sentences);
    if (ifUnreachable === undefined) return change();
    const outcome = await unlessUnreachable(context, change);
    return outcome.known ? outcome.value : { sentence: `${outcome.why} ${ifUnreachable}` };
  });
}

/** Path of a site's SFTP folder on the active storage node. */
export const filesOnStorage = (site: HostedSite): string => `${exportPath}${siteFiles(site).slice(contentPath.length)}`;

/**
 * Changes files on the storage. The active storage node does that quickly. The fallback is a web server, which needs
 * several round trips for each file.
 */
export async function changeStorage(
  run: Run,
  cluster: Cluster,
  web: Node,
  site: HostedSite,
  /** `item` returns the desired state, given the path of the site's SFTP folder on a node. */
  { item, ...change }: ChangeStep & { readonly item: (files: string) => DesiredItem },
): Promise<void> {
  const onStorage = item(filesOnStorage(site));
  await run.parallel(nodesWith(cluster, "nfs"), (node) =>
    changeNode(run, cluster, node, change, onStorage, "A web server does it instead."),
  );
  await changeNode(run, cluster, web, change, item(siteFiles(site)));
}

/** Updates the links from the local code on each web server to the storage. Only sites with a repository have them. */
async function followStorage(run: Run, cluster: Cluster, { name, source }: HostedSite, change: ChangeStep) {
  if (source === undefined) return;
  const item = desiredItem(followedRelease, { site: name, follows: true });
  await run.parallel(listInService(cluster, "web"), (web) =>
    changeNode(run, cluster, web, change, item, "It catches up when it is back."),
  );
}

interface VersionFiles {
  readonly site: HostedSite;
  readonly version: SiteVersion;
  readonly key: string;
  /** Whether the version starts as a copy of the live files. */
  readonly isCopy: boolean;
  /** Copy whose files are used instead of the live ones, if it has any. */
  readonly copy?: string;
  /** Whether an import has staged files for it. */
  readonly isStaged: boolean;
}

/** Puts the files of a version next to the live ones, and opens its preview to those who have the key. */
export async function prepareFiles(
  run: Run,
  cluster: Cluster,
  web: Node,
  { site, ...wanted }: VersionFiles,
): Promise<void> {
  const whole = site.source === undefined ? [] : completeSite(site).shared;
  const version = { ...wanted, site: site.name, link: versionLink(site), whole, prepared: true };
  await changeStorage(run, cluster, web, site, {
    name: "unpack",
    title: "Stage the files",
    done: `Staged the files of version ${wanted.version.name}.`,
    item: (files) => desiredItem(preparedVersion, { ...version, files }),
  });

  const done = "Linked the code to the staged files.";
  await followStorage(run, cluster, site, { name: "show", title: "Link the code to the new version", done });
}

/**
 * Makes a version live, with its database. One link changes, at the same moment for all web servers.
 * @throws OpsError `not_switched` when a web server sees another version
 */
export async function switchVersion(
  run: Run,
  cluster: Cluster,
  web: Node,
  { site, version, next }: { readonly site: HostedSite; readonly version: SiteVersion; readonly next: NewVersion },
): Promise<void> {
  const serve = async (wanted: SiteVersion, name: string, title: string) => {
    const served = { site: site.name, link: versionLink(site), version: wanted, before: next.before, served: true };
    const done = `Version ${wanted.name} is active.`;
    const item = (files: string) => desiredItem(servedVersion, { ...served, files });
    await changeStorage(run, cluster, web, site, { name, title, done, item });
    await followStorage(run, cluster, site, { name: `follow ${name}`, title, done });
  };

  // Local code uses the old files until its web server follows, so those need a version name first.
  if (site.source !== undefined && next.served === null) {
    await serve({ name: next.before, database: "0" }, "name", `Save the current state as version ${next.before}`);
  }
  if (next.hasPages) await compileVersion(run, cluster, site, version);
  await serve(version, "switch", `Serve version ${version.name}`);
  await verifyActiveVersion(run, cluster, site, version);
}

async function verifyActiveVersion(run: Run, cluster: Cluster, site: HostedSite, version: SiteVersion): Promise<void> {
  await run.step({ name: "switched", title: "Verify the active version" }, async (context) => {
    const found = await observeValue(context, () => askWebServer(context, cluster, siteVersions(site)));
    if (found.known && found.value.value.served?.name === version.name)
      return { sentence: `The web servers serve version ${version.name}.` };
    throw new OpsError({
      code: found.known ? "not_switched" : "no_web_server",
      message: found.known ? `The web servers do not see version ${version.name} of ${site.name}.` : found.why,
      state: "The switch was ordered, so visitors may get either version. Both are kept.",
      hint: "The storage may be failing over. Run the same command again.",
    });
  });
}

/** Warms up the opcode cache for a version. A failure is not an error: it only slows down the first requests. */
async function compileVersion(run: Run, cluster: Cluster, site: HostedSite, version: SiteVersion): Promise<void> {
  const compiled = compiledCode(site.domains[0] ?? "", version);
  await run.parallel(listInService(cluster, "web"), (web) =>
    run.step(nodeStep(web, "compile", "Warm up the PHP cache"), async (context) => {
      const files = await observeValue(context, () => readFact(context, cluster, web, compiled, 90_000));
      if (!files.known) return { sentence: `Skipped, so the first requests will be slower: ${files.why}` };
      return { sentence: `Compiled ${files.value} files.` };
    }),
  );
}
