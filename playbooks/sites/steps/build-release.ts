/** Fetches and builds the code of a site, for its visitors or for a test copy. */
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import type { Run } from "#core/run/playbook.ts";
import type { Services } from "#core/run/services.ts";
import { separateBuildCredentials } from "#core/settings/build-credentials.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { completeSite } from "#core/settings/site-app.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { Secret } from "#core/util/secret.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { findChangedHost } from "#features/hosting/sites/ops/known-host.ts";
import { builtRelease } from "#features/hosting/sites/ops/site-release.ts";
import { convergeStep } from "#playbooks/steps/converge-step.ts";
import { acceptHostKey, reportChangedKey, type DeployRequest } from "./git-host-key.ts";
import { completeLaravelSettings } from "./laravel-settings.ts";
import { deployAgain } from "./site-releases.ts";

/** The build itself may take 15 minutes. */
const buildDeadlineMs = 20 * minuteMs;

/** @throws OpsError `no_repository` for a site whose files are uploaded */
export function requireRepository({ name, source }: HostedSite): NonNullable<HostedSite["source"]> {
  if (source !== undefined) return source;
  throw new OpsError({
    code: "no_repository",
    message: `${name} has no repository: its files are served directly from the storage.`,
    state: "Nothing was changed.",
    hint: `Upload files by SFTP or with /site import, or give it a repository: /site change ${name} repository=URL.`,
  });
}

/** Without `ref` and `commit`, the newest commit of the site's own branch. */
export interface WantedCode {
  readonly ref?: string | undefined;
  /** The commit that the plan has named; it counts wherever `ref` has moved since. */
  readonly commit?: string | undefined;
  /** The new SSH key of a git host, if the plan accepts one. */
  readonly hostkey?: string | undefined;
  /** The test copy that gets the code. */
  readonly to?: string | undefined;
  /** Set if `commit` runs already, and is built again for its settings. No migrations run then. */
  readonly only?: "settings" | undefined;
}

/** Suggestion to deploy the same code once more. */
export function repeatDeploy(cluster: Cluster, site: HostedSite, wanted: WantedCode): SuggestedCommand {
  const again = deployAgain(cluster, site);
  const names = wanted.only === undefined ? (["ref", "commit", "to"] as const) : (["to", "only"] as const);
  const options = names.flatMap((name) => (wanted[name] === undefined ? [] : [`${name}=${wanted[name]}`]));
  return { ...again, command: [again.command, ...options].join(" ") };
}

export const toDeployRequest = (cluster: Cluster, site: HostedSite, wanted: WantedCode): DeployRequest => ({
  cluster,
  site: site.name,
  command: repeatDeploy(cluster, site, wanted).command,
});

/** A release that is being built. */
export interface Build {
  readonly run: Run;
  readonly cluster: Cluster;
  readonly site: HostedSite;
  readonly release: string;
  /** Web server that builds it for all. */
  readonly builder: Node;
  /** The test copy whose folder gets the release. */
  readonly version?: string;
}

/** @throws OpsError `no_settings` or `bad_settings` */
async function readSettings({ vault }: Services, cluster: string, site: HostedSite) {
  if (site.settings === undefined) return separateBuildCredentials(await vault.siteSettings.read(cluster, site.name));
  const text = vault.configuredFile(cluster, site.name);
  if (text !== null) return separateBuildCredentials(text);
  throw new OpsError({
    code: "no_settings",
    message: `The settings of ${site.name} could not be read from ${site.settings} in the folder of nonet.yaml.`,
    state: "The live site is unchanged.",
    hint: "Put the file there, readable for Nonet, and reload Nonet.",
  });
}

/** Leaves the archive of a release on the storage. */
export async function buildRelease(build: Build, wanted: WantedCode): Promise<void> {
  const { run, cluster, site, release, builder, version } = build;
  const source = requireRepository(site);
  const { ref = source.ref, commit, hostkey } = wanted;
  const request = toDeployRequest(cluster, site, wanted);
  if (hostkey !== undefined) await acceptHostKey(run, request, builder, hostkey);

  const { name } = cluster.blueprint;
  const { vault } = run.services;
  const { privateKey: key } = await vault.deployKey(name, site.name);
  const { settings, ...ofBuild } = await readSettings(run.services, name, site);
  const environment =
    site.app === "laravel"
      ? completeLaravelSettings(site, await vault.siteSettings.applicationKey(name, site.name), settings)
      : { settings, spare: new Secret("") };

  const { build: commands, shared } = completeSite(site);
  const target = { site: site.name, release, ...(version !== undefined && { version }) };
  const code = { git: source.git, ref, ...(commit !== undefined && { commit }), build: commands, shared };
  const item = desiredItem(builtRelease, { ...target, ...code, key, ...environment, ...ofBuild });
  const step = { name: "build release", title: `Fetch and build ${site.name}`, deadlineMs: buildDeadlineMs };
  await convergeStep(run, cluster, builder, step, item).catch(async (error: unknown) => {
    const failure = toFailure(error);
    if (failure.code !== "action_failed") throw error;
    // A push has no plan that would have met the host, and no plan meets those of submodules.
    const host = findChangedHost(failure.output ?? "");
    if (host !== undefined) {
      const compare = { name: "compare host keys", title: `Compare the SSH keys of ${host}` };
      await run.step(compare, (context) => reportChangedKey(context, request, host));
    }
    throw new OpsError({
      ...failure,
      message: `The code of ${site.name} could not be fetched and built.`,
      state: "The live site is unchanged.",
      hint: adviseOnBuild(site, failure.output ?? ""),
    });
  });
}

/** What Composer and npm print when a repository wants a login, or refuses one. Composer wraps its lines anywhere. */
const composerRefusal = /HTTP(?:\/[\d.]+)?40[13]|requiredauthentication|Invalidcredentials/;
const npmRefusal = /\bcode (?:E401|E403|ENEEDAUTH)\b/;

/** What to do about a build that has failed with this output. */
export function adviseOnBuild({ name, settings }: Pick<HostedSite, "name" | "settings">, output: string): string {
  const place = settings === undefined ? `the settings of ${name} in the web console` : `${settings}, and reload Nonet`;
  if (npmRefusal.test(output))
    return `An npm registry requires a valid token. Put NPM_TOKEN=… into ${place}. Commit an .npmrc with the line //HOST/:_authToken=\${NPM_TOKEN}, and deploy again.`;
  if (composerRefusal.test(output.replaceAll(/\s/g, "")))
    return `A Composer repository requires valid credentials. Put COMPOSER_AUTH='{"http-basic":{"HOST":{"username":"…","password":"…"}}}' into ${place}. Then deploy again.`;
  return "See the output for the cause, fix it and deploy again.";
}
