import { readFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { z } from "zod";
import { findOrphanedAgents, findUnknownNames, AccessConfig } from "#auth/access-config.ts";
import { findUnknownTargets, listDefaultEntries, type NotifySettings } from "#chat/notification-routes.ts";
import { validateChatConfig, chatSettings, type ChatSettings } from "#chat/settings.ts";
import { findWebProblems } from "#chat/web/settings.ts";
import type { WrittenOptions } from "#core/cluster/configured-sites.ts";
import type { Command } from "#core/command/command.ts";
import { OpsError } from "#core/util/errors.ts";
import { endSentence } from "#core/util/format.ts";
import { Secret } from "#core/util/secret.ts";
import type { FencingAccess } from "#core/cluster/secrets.ts";
import { ConfigFile, credentials, Environment, Extensions } from "./config-schema.ts";
import { describeVariable, findUnknownClusters, openConfigFile, splitIssue, withoutMessages } from "./config-file.ts";
import { listWithoutAdminRegion } from "./admin-region.ts";
import { listWrittenOptions } from "./written-options.ts";
import { findVariableProblems } from "./env-problems.ts";
import { findOpenDatabase } from "./database-url.ts";
import { findClusterRisks, findSettingRisks, findTakenNames } from "./risks.ts";
import { findSiteRisks } from "./site-risks.ts";
import { readConfiguredFiles } from "./configured-files.ts";
import { readText } from "./text.ts";
import { hasHome } from "#store/home.ts";
import { stateDirOf } from "./state-dir.ts";
import { openRegistry } from "./registry/registry.ts";
import { docsPath } from "#core/command/command-line.ts";

type File = z.infer<typeof ConfigFile>;

/** What `nonet.yaml`, the environment and credentials say. */
export interface Config extends Readonly<Pick<File, "clusters" | "http" | "web" | "watch">> {
  readonly notify: NotifySettings["notify"];
  /** Names of the clusters whose `regions.admin` is left out, so that their first build chooses it. */
  readonly withoutAdminRegion?: readonly string[];
  /** By cluster. */
  readonly writtenOptions?: Readonly<Record<string, WrittenOptions>>;
  readonly accessConfig: AccessConfig;
  readonly chat: ChatSettings;
  readonly linodeToken: Secret<string> | null;
  readonly linodeUrl: string;
  /** `null` without `LINODE_FENCE_TOKEN`: then databases and storage cannot be built. */
  readonly fencing: FencingAccess | null;
  readonly mailPassword: Secret<string> | null;
  readonly stateDir: string;
  /** PostgreSQL as the store; `null` for SQLite in `stateDir`. */
  readonly databaseUrl: Secret<string> | null;
  /** What files hold that clusters name: `prod/shop` the settings of a site, `prod/` a certificate. */
  readonly configuredFiles: ReadonlyMap<string, Secret<string>>;
  readonly scanFrom: string | null;
  readonly logLevel: string;
  /** Folder with commands and playbooks of the operators. */
  readonly extensions: string | null;
  /** What is valid but probably a mistake, one sentence each. */
  readonly warnings: readonly string[];
}

type Variables = Readonly<Record<string, string | undefined>>;

/** The folder of the extensions. All other mistakes in the file are left to `readConfig`. */
export async function readExtensions(env: Variables): Promise<string | null> {
  const { path, content } = await openConfigFile(env);
  return extensionsOf(path, Extensions.safeParse(content).data ?? {});
}

const extensionsOf = (path: string, { extensions }: z.infer<typeof Extensions>): string | null =>
  extensions === undefined ? null : resolve(dirname(path), extensions);

/**
 * Reads environment, systemd credentials and `nonet.yaml`, which can be absent. Access rules are checked against `commands`.
 * @throws OpsError `bad_config` with all problems.
 */
export async function readConfig(env: Variables, commands: readonly Command[]): Promise<Config> {
  const variables = await readVariables(env);
  const environment = Environment.safeParse(foldChoices(variables), withoutMessages);
  const configFile = await openConfigFile(env);
  const { path, content } = configFile;
  const file = ConfigFile.safeParse(content, withoutMessages);
  const access = AccessConfig.safeParse(content, withoutMessages);
  const named = await readConfiguredFiles(dirname(path), file.data?.clusters ?? []);
  const issues = [
    ...(file.error?.issues ?? []),
    ...(access.success ? findUnknownNames(access.data, commands) : []),
    ...(file.success ? findUnknownTargets(file.data.notify ?? [], file.data) : []),
    ...(file.success && access.success ? findWebProblems(file.data.web, access.data) : []),
    ...(file.success && environment.success ? findMissingVariables(file.data, environment.data) : []),
  ].flatMap(splitIssue);
  const unsafe = [
    ...findOpenDatabase(variables).map((problem) => describeVariable(problem, env)),
    ...configFile.hidden,
    ...(file.success
      ? [findSiteRisks, findTakenNames, findSettingRisks].flatMap((find) => find(file.data))
      : []
    ).flatMap((problem) => configFile.describe(problem)),
  ];
  // An installation from before goes on as it is.
  const isNew = !hasHome(stateDirOf(env));
  const errors = [
    ...(environment.error?.issues ?? []).map((issue) => describeVariable(issue, env)),
    ...(isNew ? unsafe : []),
    ...configFile.errors,
    ...issues.slice(0, maxListedProblems).flatMap((issue) => configFile.describe(issue)),
  ];
  const warnings = [
    ...findVariableProblems(env),
    ...(isNew ? [] : unsafe),
    ...configFile.warnings,
    ...(file.success
      ? [
          ...findUnknownClusters(file.data),
          ...findOrphanedAgents(file.data),
          ...findClusterRisks(file.data),
          ...named.problems,
        ]
      : []
    ).flatMap((problem) => configFile.describe(problem)),
  ];
  if (environment.data === undefined || file.data === undefined || errors.length > 0) {
    throw configError([...errors, ...warnings], Math.max(0, issues.length - maxListedProblems));
  }
  const { LINODE_TOKEN, LINODE_API_URL, DATABASE_URL, NONET_SCAN_FROM, NONET_LOG_LEVEL } = environment.data;
  const { clusters, http, web, notify, watch, extensions, slack, discord, ...accessConfig } = file.data;
  const secret = (value: string | undefined) => (value === undefined ? null : new Secret(value));
  return {
    clusters,
    withoutAdminRegion: listWithoutAdminRegion(content),
    writtenOptions: listWrittenOptions(content),
    http,
    web,
    watch,
    accessConfig,
    warnings,
    notify: notify ?? listDefaultEntries(accessConfig),
    chat: chatSettings({ slack, discord }, environment.data),
    linodeToken: secret(LINODE_TOKEN),
    linodeUrl: LINODE_API_URL,
    fencing: fencingOf(environment.data),
    mailPassword: secret(environment.data.MAIL_PASSWORD),
    stateDir: stateDirOf(env),
    databaseUrl: secret(DATABASE_URL),
    configuredFiles: named.files,
    scanFrom: NONET_SCAN_FROM ?? null,
    logLevel: NONET_LOG_LEVEL,
    extensions: extensionsOf(path, { extensions }),
  };
}

/** Variables that are one of a few words may have any letter case. */
function foldChoices(variables: Variables): Variables {
  const choices = Object.entries(Environment.shape).filter(([, schema]) => schema.unwrap() instanceof z.ZodEnum);
  return { ...variables, ...Object.fromEntries(choices.map(([name]) => [name, variables[name]?.toLowerCase()])) };
}

/** What the file needs of the environment, and lacks. */
function findMissingVariables(file: File, environment: Environment) {
  const message = "the relay needs its password: set MAIL_PASSWORD, or the credential mail-password";
  const relays = file.clusters.flatMap(({ mail }, at) =>
    mail === undefined || environment.MAIL_PASSWORD !== undefined ? [] : [{ path: ["clusters", at, "mail"], message }],
  );
  return [...validateChatConfig(file, environment), ...relays];
}

const maxListedProblems = 20;

/** One problem on the same line, several as a list. `undescribed` further ones are only counted. */
function configError(problems: readonly string[], undescribed: number): OpsError {
  const [first = "", ...others] = problems;
  const code = "bad_config";
  const docs = `${docsPath("reference/configuration.md")} explains every key and variable`;
  if (others.length > 0) {
    const count = problems.length + undescribed;
    const rest = count - maxListedProblems;
    const listed = rest > 0 ? [...problems.slice(0, maxListedProblems), `and ${rest} more`] : problems;
    const list = listed.map((problem) => `\n- ${problem}`).join("");
    return new OpsError({ code, message: `The configuration has ${count} problems; ${docs}:${list}` });
  }
  return new OpsError({ code, message: endSentence(`The configuration has a problem: ${first}`), hint: `${docs}.` });
}

function fencingOf({ LINODE_FENCE_TOKEN, LINODE_FENCE_URL, LINODE_API_URL }: Environment): FencingAccess | null {
  if (LINODE_FENCE_TOKEN === undefined) return null;
  return { url: LINODE_FENCE_URL ?? LINODE_API_URL, token: new Secret(LINODE_FENCE_TOKEN) };
}

/** The variables of this process and those that systemd hands over as credentials. An empty one counts as not set. */
export const readVariables = async (env: Variables): Promise<Variables> => ({
  ...(await readCredentials(env)),
  ...Object.fromEntries(Object.entries(env).filter(([, value]) => value !== "")),
});

async function readCredentials(env: Variables): Promise<Record<string, string>> {
  const folder = env["CREDENTIALS_DIRECTORY"];
  if (folder === undefined) return {};
  const values = Object.entries(credentials).map(async ([file, name]) => {
    const path = join(folder, file);
    const text = await readFile(path).then(
      (bytes) => readText(bytes, path),
      () => "",
    );
    return text.trim() === "" ? [] : [[name, text.trim()] as const];
  });
  return Object.fromEntries((await Promise.all(values)).flat());
}

/**
 * Loads the extensions, then the configuration, whose access rules can name their commands.
 * @throws OpsError `bad_config` or `bad_extension`.
 */
export async function loadConfig(env: Variables): Promise<Config> {
  const { commands } = await openRegistry(await readExtensions(env));
  return readConfig(env, commands);
}
