import { listSiteFields } from "#core/settings/site-option-input.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { isManagedInFile } from "#core/cluster/configured-sites.ts";
import { formatCiCommand } from "#core/command/ci-deploy.ts";
import { separateBuildCredentials } from "#core/settings/build-credentials.ts";
import { OpsError, readField } from "#core/util/errors.ts";
import { nameSome } from "#core/util/format.ts";
import { Secret } from "#core/util/secret.ts";
import { sitePushSecret } from "#core/cluster/secrets.ts";
import type { SiteChange, SiteRef, SiteView } from "#core/command/site-view.ts";
import { findOpenQuote, formatSiteSettings, openQuoteHint, parseSiteSettings } from "#core/settings/site-settings.ts";
import { getCommand, type BotApiContext } from "./context.ts";
import type { ApiRequest } from "./request-audit.ts";
import { announceChange } from "./show-change.ts";
import { refuseAgent } from "./agents.ts";

/** See `BotApi.getSite`. */
export async function getSite(context: BotApiContext, ref: SiteRef, request: ApiRequest): Promise<SiteView> {
  const { site } = await allowDeploy(context, ref, request, { settings: [] });
  const { vault } = context.services;
  const settings = await readSettings(context, ref);
  const configured = await context.services.clusters.configured(ref.cluster);
  return {
    options: isManagedInFile(configured, site.name) ? null : listSiteFields(site),
    settings: [...settings.keys()],
    settingsFile: site.settings ?? null,
    isDeployed: site.source !== undefined,
    ci: {
      command: formatCiCommand(ref.cluster, ref.site),
      token: (await vault.deployTokens.read(ref.cluster, ref.site)).reveal(),
    },
    push: {
      path: `/push/${ref.cluster}/${ref.site}`,
      secret: sitePushSecret(await vault.secrets(ref.cluster), ref.site).reveal(),
    },
  };
}

/** See `BotApi.changeSite`. */
export async function changeSite(
  context: BotApiContext,
  ref: SiteRef,
  { set, remove }: SiteChange,
  request: ApiRequest,
): Promise<SiteView> {
  const added = readField("set", () => parseTypedSettings(set));
  const change = { set: [...added.keys()], removed: remove.filter((name) => !added.has(name)) };
  const names = [...change.set, ...change.removed];
  const { site, actor } = await allowDeploy(context, ref, request, { settings: names, ...change });
  if (site.settings !== undefined) throw fromFileError(site.name, site.settings);
  // Called for its validation of the credentials.
  readField("set", () => separateBuildCredentials(new Secret(set)));
  await context.requestAudit.record(request);
  const settings = await readSettings(context, ref);
  for (const name of remove) settings.delete(name);
  for (const [name, value] of added) settings.set(name, value);
  // An earlier release may have stored one, and a new setting could close its quote.
  const [open] = [...settings].find(([name, value]) => findOpenQuote(`${name}=${value}`) !== undefined) ?? [];
  if (open !== undefined && added.size > 0)
    throw openQuoteError(`The saved value of ${open}`, `Enter ${open} again with these settings, or remove it first.`);
  const text = formatSiteSettings(settings);
  await context.services.vault.siteSettings.save(ref.cluster, ref.site, text === null ? null : new Secret(text));
  await announceChange(context, {
    actor,
    action: `changed settings of ${ref.site}`,
    overruled: [],
    // Their values are secrets.
    text:
      site.source === undefined
        ? `The next release of ${ref.site} on ${ref.cluster} gets the changes to ${nameSome(names)}.`
        : `The changes to ${nameSome(names)} are saved. /site deploy ${ref.cluster} ${ref.site} only=settings applies them to the live code of ${ref.site}.`,
    channelRefs: names.length === 0 ? [] : context.authorizer.channelRefsOf(request.caller, [ref.cluster]),
  });
  return getSite(context, ref, request);
}

function parseTypedSettings(text: string): Map<string, string> {
  const line = findOpenQuote(text);
  if (line !== undefined) throw openQuoteError(`Line ${line}`, openQuoteHint);
  return parseSiteSettings(text);
}

/** Who may deploy a site may see and change what its releases are given. The audit log gets the `names` of settings, never their values. */
async function allowDeploy(
  { commands, services, allow }: BotApiContext,
  { cluster, site: name }: SiteRef,
  request: ApiRequest,
  names: Readonly<Record<string, readonly string[]>>,
): Promise<{ readonly site: HostedSite; readonly actor: string }> {
  request.audited = {
    kind: "call",
    cluster,
    understood: true,
    data: { command: "site settings", input: { cluster, site: name, ...names } },
  };
  refuseAgent(request.caller, "Access to the settings of a site");
  const actor = allow(request.caller, {
    kind: "use",
    command: getCommand(commands, "site deploy"),
    input: { cluster, site: name },
  });
  const site = (await services.clusters.blueprint(cluster))?.sites.find((one) => one.name === name);
  if (site !== undefined) return { site, actor };
  throw new OpsError({ code: "unknown_site", message: `${cluster} has no site ${name}.` });
}

async function readSettings({ services }: BotApiContext, { cluster, site }: SiteRef): Promise<Map<string, string>> {
  return parseSiteSettings((await services.vault.siteSettings.read(cluster, site))?.reveal() ?? "");
}

const openQuoteError = (place: string, hint: string): OpsError =>
  new OpsError({
    code: "bad_settings",
    message: `${place} has a quote that is never closed.`,
    state: "Nothing was saved.",
    hint,
  });

const fromFileError = (site: string, file: string): OpsError =>
  new OpsError({
    code: "bad_settings",
    message: `The settings of ${site} come from ${file}, next to nonet.yaml.`,
    state: "Nothing was saved.",
    hint: "Change them there, or remove “settings” from nonet.yaml first.",
  });
