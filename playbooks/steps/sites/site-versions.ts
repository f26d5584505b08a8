import { z } from "zod";
import { nodesWith, type Cluster, type Node } from "../../../src/core/cluster.ts";
import { converge } from "../../../src/core/converge.ts";
import { isUnreachable, OpsError, toFailure } from "../../../src/core/errors.ts";
import type { HostedSite } from "../../../src/core/hosted-site.ts";
import { desiredItem, type DesiredItem } from "../../../src/core/operation.ts";
import { nodeStep, type Run } from "../../../src/core/playbook.ts";
import { completeSite } from "../../../src/core/site-app.ts";
import { contentPath } from "../../../src/desired/content.ts";
import { exportPath } from "../../../src/desired/nfs.ts";
import { siteFiles } from "../../../src/ops/site-folders.ts";
import { followedRelease } from "../../../src/ops/site-release.ts";
import {
  preparedVersion,
  servedVersion,
  SiteVersion,
  siteVersions,
  versionLink,
} from "../../../src/ops/site-version.ts";
import { askWebServer } from "./ask-web-server.ts";
import { compileVersion } from "./compile-version.ts";
import { readReleases } from "./site-releases.ts";

/** A version of a site that an import makes, and all that its steps have to know. */
export const NewVersion = z.object({
  /** The web server that does what one of them does for all. */
  web: z.string(),
  served: SiteVersion.nullable(),
  /** What the version that visitors get now is called from then on. */
  before: z.string(),
  name: z.string(),
  /** By which people see the new one before visitors do. */
  key: z.string(),
  /** A site with a repository has no pages before its first release. */
  hasPages: z.boolean().default(true),
});
export type NewVersion = Readonly<z.infer<typeof NewVersion>>;

const nameAt = (time: number): string => new Date(time).toISOString().replaceAll(/\D/g, "").slice(0, 14);

/** Names a version that a site has not had yet. */
export const nameVersion = (run: Run, cluster: Cluster, site: HostedSite): Promise<NewVersion> =>
  run.step({ name: "versions", title: `Look at the versions of ${site.name}`, value: NewVersion }, async (context) => {
    const { web, value } = await askWebServer(run.services, cluster, siteVersions(site), context);
    const last =
      value.kept
        .map(({ name }) => name)
        .toSorted()
        .at(-1) ?? "";
    let now = run.services.clock.now();
    while (nameAt(now) <= last) now += 1000;
    const before = value.served?.name ?? nameAt(now);
    const key = crypto.randomUUID().replaceAll("-", "");
    const hasPages =
      site.source === undefined || (await readReleases(run.services, cluster, site, context)).current !== null;
    const sentence = value.served === null ? "It has one, its first." : `Visitors get ${before}.`;
    return {
      sentence,
      value: { web: web.name, served: value.served, before, name: nameAt(now + 1000), key, hasPages },
    };
  });

interface Change {
  readonly name: string;
  readonly title: string;
}

/** Changes one thing on a node, or says what happens when it does not answer. */
const changeNode = (
  run: Run,
  cluster: Cluster,
  node: Node,
  { name, title, item, otherwise }: Change & { readonly item: DesiredItem; readonly otherwise?: string },
): Promise<void> =>
  run.step(nodeStep(node, name, title), async ({ signal, shutdownSignal }) => {
    const target = run.services.connect(cluster.blueprint.name, node);
    const options = { signal, shutdownSignal, deadlineMs: 3_600_000 };
    const done = await converge(target, [{ name, items: [item] }], options).catch((error: unknown) => {
      if (otherwise === undefined || signal.aborted || !isUnreachable(toFailure(error))) throw error;
      return toFailure(error);
    });
    if ("code" in done) return { sentence: `${done.message} ${otherwise}` };
    const changed = done.changed.length;
    return { sentence: changed === 0 ? "There is nothing to do here." : "Done.", changed };
  });

/** Where the storage node that has the disk has the folder that people see by SFTP. */
export const filesOnStorage = (site: HostedSite): string => `${exportPath}${siteFiles(site).slice(contentPath.length)}`;

/**
 * Changes files on the storage. The storage node that has the disk does it in a moment; if none does, a web server has to, to which each
 * file costs several round trips.
 */
export async function changeStorage(
  run: Run,
  cluster: Cluster,
  web: Node,
  site: HostedSite,
  /** `item` says what is wanted where a node has the folder that people see by SFTP. */
  { item, ...change }: Change & { readonly item: (files: string) => DesiredItem },
): Promise<void> {
  const onStorage = item(filesOnStorage(site));
  await run.parallel(nodesWith(cluster, "nfs"), (node) =>
    changeNode(run, cluster, node, { ...change, item: onStorage, otherwise: "A web server does it then." }),
  );
  await changeNode(run, cluster, web, { ...change, item: item(siteFiles(site)) });
}

/** Has web servers follow the storage, where they have the code of a site on their own disks. */
async function followStorage(run: Run, cluster: Cluster, { name, source }: HostedSite, change: Change): Promise<void> {
  if (source === undefined) return;
  const item = desiredItem(followedRelease, { site: name, follows: true });
  await run.parallel(nodesWith(cluster, "web"), (web) =>
    changeNode(run, cluster, web, { ...change, item, otherwise: "It follows when it is back." }),
  );
}

interface VersionFiles {
  readonly site: HostedSite;
  readonly version: SiteVersion;
  readonly key: string;
  /** Whether it has the files that visitors get, too. */
  readonly isCopy: boolean;
  /** The copy whose files it gets in their place, if that has any. */
  readonly copy?: string;
  /** Whether an import has left files for it. */
  readonly isStaged: boolean;
}

/** Puts the files of a version beside those that visitors get, and lets people see it who have the key. */
export async function prepareFiles(
  run: Run,
  cluster: Cluster,
  web: Node,
  { site, ...wanted }: VersionFiles,
): Promise<void> {
  const whole = site.source === undefined ? [] : completeSite(site).shared;
  const version = { ...wanted, site: site.name, link: versionLink(site), whole, prepared: true };
  await changeStorage(run, cluster, web, site, {
    ...{ name: "unpack", title: "Put the files beside those of today" },
    item: (files) => desiredItem(preparedVersion, { ...version, files }),
  });
  await followStorage(run, cluster, site, { name: "show", title: "Connect the code with it" });
}

/**
 * Has visitors get a version, with its database. One link changes, at one moment for all web servers.
 * @throws OpsError `not_switched` when a web server sees another one
 */
export async function switchVersion(
  run: Run,
  cluster: Cluster,
  web: Node,
  { site, version, next }: { readonly site: HostedSite; readonly version: SiteVersion; readonly next: NewVersion },
): Promise<void> {
  const serve = async (wanted: SiteVersion, name: string, title: string) => {
    const served = { site: site.name, link: versionLink(site), version: wanted, before: next.before, served: true };
    await changeStorage(run, cluster, web, site, {
      ...{ name, title },
      item: (files) => desiredItem(servedVersion, { ...served, files }),
    });
    await followStorage(run, cluster, site, { name: `follow ${name}`, title });
  };
  // Code on a web server's own disk goes on with what it has until it follows, so that needs a name first.
  if (site.source !== undefined && next.served === null)
    await serve({ name: next.before, database: "0" }, "name", `Name what is there ${next.before}`);
  if (next.hasPages) await compileVersion(run, cluster, site, version);
  await serve(version, "switch", `Serve version ${version.name}`);
  await run.step({ name: "switched", title: "Look what the web servers see" }, async (context) => {
    const { value } = await askWebServer(run.services, cluster, siteVersions(site), context);
    if (value.served?.name === version.name) return { sentence: `They serve version ${version.name}.` };
    throw new OpsError({
      code: "not_switched",
      message: `The web servers do not see version ${version.name} of ${site.name}.`,
      state: "Visitors get what they got before.",
      hint: "The storage may be moving. Give the same command again.",
    });
  });
}
