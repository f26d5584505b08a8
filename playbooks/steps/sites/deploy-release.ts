import { z } from "zod";
import type { SuggestedCommand } from "../../../src/core/action.ts";
import type { Cluster, Node } from "../../../src/core/cluster.ts";
import { OpsError, toFailure } from "../../../src/core/errors.ts";
import { joinWithAnd } from "../../../src/core/format.ts";
import type { HostedSite } from "../../../src/core/hosted-site.ts";
import { desiredItem } from "../../../src/core/operation.ts";
import type { HelpfulResult, Run } from "../../../src/core/playbook.ts";
import { Secret } from "../../../src/core/secret.ts";
import type { Vault } from "../../../src/core/services.ts";
import { completeSite } from "../../../src/core/site-app.ts";
import { siteReleases, type SiteReleases } from "../../../src/ops/facts/site-releases.ts";
import { siteDisk } from "../../../src/ops/site-folders.ts";
import { builtRelease, deletedRelease, unpackedRelease } from "../../../src/ops/site-release.ts";
import { convergeStep } from "../converge-step.ts";
import { copyBeforeCommands, importCopy, nameTime } from "./copy-before-commands.ts";
import { findNode } from "../load-cluster.ts";
import { noteRestorePoint } from "./restore-point.ts";
import { runInSite } from "./run-in-site.ts";
import { deployAgain, prepareRelease, readReleases, serveRelease } from "./site-releases.ts";
import { readNode } from "../../../src/checks/collect/query-node.ts";

/** The build itself may take 15 minutes. */
const buildMs = 20 * 60_000;

/** @throws OpsError `no_repository` for a site whose files people bring themselves */
export function sourceOf({ name, source }: HostedSite): NonNullable<HostedSite["source"]> {
  if (source !== undefined) return source;
  throw new OpsError({
    code: "no_repository",
    message: `${name} has no repository: visitors get its files as they lie on the storage.`,
    state: "Nothing was changed.",
    hint: "Bring files by SFTP or with /site import, or name a repository as `source` in nonet.yaml.",
  });
}

/** The web server that builds a release, what visitors get until then, and the name of the new one. */
const NewRelease = z.object({ web: z.string(), current: z.string().nullable(), release: z.string() });

/**
 * Fetches and builds the code of a site once, copies what the site has, changes the database, tries the release on all web servers unseen, and switches them at the
 * same moment. Goes back by itself when visitors would see a fault.
 */
export async function deployRelease(
  run: Run,
  cluster: Cluster,
  site: HostedSite,
  ref?: string,
): Promise<HelpfulResult> {
  const { services } = run;
  const { git, ref: usual } = sourceOf(site);
  const { web, current, release } = await run.step(
    { name: "look", title: `Look at the releases of ${site.name}`, value: NewRelease },
    async (context) => {
      const known = await readReleases(services, cluster, site, context);
      const value = { web: known.web, current: known.current, release: nameRelease(services.clock.now(), known) };
      return { sentence: `Visitors get ${known.current ?? "none yet"}.`, value };
    },
  );
  const builder = findNode(cluster, web);
  await buildRelease(run, cluster, builder, { site, release, git, ref: ref ?? usual });
  const commit = await run.step(
    { name: "commit", title: "Read what was built", node: web, value: z.string() },
    async (context) => {
      const [{ kept }] = await readNode(context, cluster, builder, [siteReleases(site.name)]);
      const value = kept.find((one) => one.name === release)?.commit ?? release;
      return { sentence: `${value}.`, value };
    },
  );
  const forget = () =>
    convergeStep(run, cluster, builder, {
      ...{ name: "forget release", title: "Delete the release that failed" },
      stages: [{ name: "release", items: [desiredItem(deletedRelease, { site: site.name, release, deleted: true })] }],
    });
  const { copy, failed, wayBack } = await beginRelease(run, cluster, builder, { site, release, commit }).catch(
    async (error: unknown) => {
      // A release that nobody tried is none to go back to.
      await forget();
      throw error;
    },
  );
  const isMigrated = completeSite(site).migrate.length > 0;
  const undo = wayBack.length === 0 ? {} : { next: wayBack };
  if (failed !== undefined) {
    await forget();
    return { ...failed, ...undo };
  }
  const ready = await prepareRelease(run, cluster, { site, release }).catch(async (error: unknown) => {
    await forget();
    if (!isMigrated || toFailure(error).code !== "release_fails") throw error;
    return toFailure(error);
  });
  if ("code" in ready) {
    const verdict = `${ready.message} Visitors get what they got before, but the database of ${site.name} has changed`;
    return { ok: false, verdict, next: [deployAgain(cluster, site)], ...undo };
  }
  const result = await serveRelease(run, cluster, { site, release, before: current, ready });
  if (!result.ok && current !== null) await forget();
  const kept = copy === null ? "" : `\nTo put its data back as they were before: ${importCopy(cluster, site, copy)}`;
  return { ...result, text: `${commit}${kept}`, ...(result.ok ? {} : undo) };
}

interface NewCode {
  readonly site: HostedSite;
  readonly release: string;
  readonly commit: string;
}

interface Begun {
  readonly copy: string | null;
  readonly failed?: HelpfulResult | undefined;
  /** What undoes what the commands have done. */
  readonly wayBack: readonly SuggestedCommand[];
}

/** Copies what a site has, and runs the commands that change it. Returns the copy, and how it failed. */
async function beginRelease(
  run: Run,
  cluster: Cluster,
  builder: Node,
  { site, release, commit }: NewCode,
): Promise<Begun> {
  if (site.app === "static") return { copy: null, wayBack: [] };
  // Already the first page that is tried runs new code, with all rights to the data of the site.
  const { copy, isAllowed } = await copyBeforeCommands(run, cluster, builder, {
    ...{ site, time: release, what: `release ${release}, ${commit}` },
  });
  if (isAllowed) {
    const isMigrated = completeSite(site).migrate.length > 0;
    const wayBack = !isMigrated
      ? []
      : copy === null
        ? await noteRestorePoint(run, cluster, site)
        : [offerCopy(cluster, site, copy)];
    return { copy, wayBack, failed: await migrate(run, cluster, builder, { site, release, copy }) };
  }
  const verdict = `There was no copy of ${site.name}, so its new code did not run: visitors get what they got before`;
  const data = { site: site.name, release: null };
  return { copy, wayBack: [], failed: { ok: false, verdict, next: [deployAgain(cluster, site)], data } };
}

interface Build {
  readonly site: HostedSite;
  readonly release: string;
  readonly git: string;
  readonly ref: string;
}

/** Fetches the code and completes it on one web server, for all of them. */
async function buildRelease(
  run: Run,
  cluster: Cluster,
  builder: Node,
  { site, release, git, ref }: Build,
): Promise<void> {
  const { name } = cluster.blueprint;
  const { privateKey: key } = await run.services.vault.deployKey(name, site.name);
  const { vault } = run.services;
  const typed = () => vault.siteSettings.read(name, site.name);
  const settings = site.settings === undefined ? await typed() : vault.configuredFile(name, site.name);
  if (settings === null && site.settings !== undefined) throw noSettingsError(site.name, site.settings);
  const { build, shared } = completeSite(site);
  const spare = new Secret(site.app === "laravel" ? await describeLaravel(vault, name, site) : "");
  const wantedRelease = { site: site.name, release, git, ref, build, shared, key, settings, spare };
  await convergeStep(run, cluster, builder, {
    ...{ name: "build release", title: `Fetch and build ${site.name}`, deadlineMs: buildMs },
    stages: [{ name: "release", items: [desiredItem(builtRelease, wantedRelease)] }],
  }).catch((error: unknown) => {
    const failure = toFailure(error);
    if (failure.code !== "action_failed") throw error;
    throw new OpsError({
      ...failure,
      message: `The code of ${site.name} could not be fetched and built.`,
      state: "Visitors get what they got before.",
      hint: "The output says why. Mend it and deploy again.",
    });
  });
}

/**
 * Without them, a new Laravel answers with an error: it has no key, and looks for its data in a file. Its pages would look for uploads at
 * `localhost`, and its mails lead there.
 */
async function describeLaravel(vault: Vault, cluster: string, { name, domains }: HostedSite): Promise<string> {
  const key = await vault.siteSettings.applicationKey(cluster, name);
  const domain = domains.find((one) => !one.startsWith("*."));
  const address = domain === undefined ? "" : `APP_URL=https://${domain}\n`;
  return `APP_KEY=base64:${key.reveal()}\nDB_CONNECTION=mysql\n${address}`;
}

const noSettingsError = (site: string, file: string): OpsError =>
  new OpsError({
    code: "no_settings",
    message: `The settings of ${site} could not be read from ${file}, which lies beside nonet.yaml.`,
    state: "Visitors get what they got before.",
    hint: "Put the file there, readable for Nonet, and reload Nonet.",
  });

/** The button that undoes what a release did to the data of a site. */
const offerCopy = (cluster: Cluster, site: HostedSite, copy: string): SuggestedCommand => ({
  ...{ command: importCopy(cluster, site, copy), label: "Put the data back" },
});

interface Migration {
  readonly site: HostedSite;
  readonly release: string;
  /** Made before; `null` where people went on without. */
  readonly copy: string | null;
}

/** Runs what changes the database for a release. Returns how it failed, or nothing. */
async function migrate(
  run: Run,
  cluster: Cluster,
  web: Node,
  { site, release, copy }: Migration,
): Promise<HelpfulResult | undefined> {
  const { migrate: commands } = completeSite(site);
  if (commands.length === 0) return undefined;
  await convergeStep(run, cluster, web, {
    ...{ name: "unpack release", title: "Unpack the release" },
    stages: [{ name: "release", items: [desiredItem(unpackedRelease, { site: site.name, release })] }],
  });
  for (const [at, words] of commands.entries()) {
    const text = words.join(" ");
    const { ok, output } = await runInSite(run, cluster, web, {
      ...{ name: `migrate ${at + 1}`, title: `Run ${text}`, site: site.name, seconds: 3600, words },
      folder: `${siteDisk(site)}/releases/${release}`,
    });
    if (ok) continue;
    const before = commands.slice(0, at).map((one) => one.join(" "));
    const done = before.length === 0 ? "" : ` Before it, ${joinWithAnd(before)} ended well.`;
    return {
      ok: false,
      verdict: `${text} failed, so visitors get what they got before.${done} The database of ${site.name} may have changed; ${copy === null ? "there is no copy from before" : `its copy from before is ${copy}`}`,
      text: output,
      next: [deployAgain(cluster, site)],
      data: { site: site.name, release: null, copy },
    };
  }
  return undefined;
}

/** After the time, in UTC, and later than all others. */
function nameRelease(now: number, { kept }: SiteReleases): string {
  for (let time = now; ; time += 1000) {
    const name = nameTime(time);
    if (kept.every((other) => other.name < name)) return name;
  }
}
