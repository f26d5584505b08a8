import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { discordChecks } from "#chat/discord/doctor.ts";
import { pagerDutyCheck } from "#chat/pagerduty/doctor.ts";
import { openSlackReach, slackChecks } from "#chat/slack/doctor.ts";
import { findUnreachedPeople } from "#chat/unreached-people.ts";
import { linodeCloud } from "#cloud/linode.ts";
import { missingScopeError, type Cloud, type CloudContext } from "#core/cluster/cloud.ts";
import { clusterTag, defaultSystem } from "#core/cluster/cluster.ts";
import { suggestName } from "#core/command/words.ts";
import type { Command } from "#core/command/command.ts";
import { describeFailure, OpsError, toFailure, type Failure } from "#core/util/errors.ts";
import { endSentence, joinWithAnd, pluralize, removeControls } from "#core/util/format.ts";
import { plainText } from "#core/util/text.ts";
import { checkAccount } from "#playbooks/steps/machines/check-creation.ts";
import { systems } from "#cluster/machine/desired/debian.ts";
import { fencingAccess } from "#cluster/pair/desired/fencing.ts";
import { describeTokenEnds } from "#monitor/token-ends.ts";
import { describePostgres } from "#store/sql/postgres.ts";
import { checkService } from "./service/check.ts";
import type { ServicePaths } from "./service/host.ts";
import { openHost } from "./service/open-host.ts";
import { findServiceBot, readServiceVariables } from "./service/service-bot.ts";
import { loadConfig, type Config } from "#config/config.ts";
import { openRegistry } from "#config/registry/registry.ts";
import { RecentExchanges } from "#bot/recorder/exchanges.ts";
import { listConfiguredNames } from "#bot/recorder/names.ts";
import { writeReport } from "./report/write-report.ts";
import { readLogin, stateDirOf } from "#config/state-dir.ts";
import { separateFirstWords } from "#config/registry/extension-names.ts";
import { findBackupCheck } from "./check-backups.ts";
import { listSafeguards } from "./list-safeguards.ts";
import { listOwnAddresses, warnOfSharedRegion } from "./own-region.ts";

/**
 * Prints the result of one check, and returns whether it passed. `run` throws an `OpsError` that says what to fix. What it
 * reports is printed, so that people see what takes so long.
 */
type Check = (what: string, run: (context: CloudContext) => Promise<string>) => Promise<boolean>;

interface CheckResult {
  readonly what: string;
  readonly failure: Failure | null;
}

const patienceMs = 60_000;
/** Pauses between calls that fail begin with this: six take as many seconds, and not half a minute. */
const pollMs = 200;
const fencingScope = "linodes:read_write";

/** `nonet doctor`: checks configuration, tokens and connections, and changes nothing; 0 if all checks pass. */
export async function main(args: readonly string[]): Promise<number> {
  const { report: file } = parseArgs({ args: [...args], options: { report: { type: "string" } } }).values;
  const service = findServiceBot(process.env);
  const env = readServiceVariables(process.env, service);
  const results: CheckResult[] = [];
  const exchanges = new RecentExchanges();
  const loading = loadConfig(env);
  try {
    await runChecks(loading, env, service, createCheck(results), exchanges);
  } finally {
    // Also when the checks break off: a report is needed most then.
    if (file !== undefined) {
      const names = [readLogin(), ...(await loading.then(listConfiguredNames, () => []))];
      writeReport(file, {
        stateDir: stateDirOf(env),
        names,
        checks: results.map(formatResult),
        exchanges: exchanges.list(),
      });
      console.log(`Wrote ${resolve(file)}. Secrets, names and addresses are left out; read it before you share it.`);
    }
  }
  return results.every(({ failure }) => failure === null) ? 0 : 1;
}

/** For a report. Only errors of Linode keep their words: others may quote the configuration. */
function formatResult({ what, failure }: CheckResult): string {
  if (failure === null) return `✓ ${what}`;
  return `✗ ${what}: ${failure.code}${failure.code.startsWith("cloud_") ? `: ${failure.message}` : ""}`;
}

function createCheck(results: CheckResult[]): Check {
  return async (what, run) => {
    const report = (sentence: string) => {
      clearTimeout(waiting);
      console.log(`· ${what}: ${sentence}`);
    };
    const waiting = setTimeout(() => report("waiting for an answer"), 3000);
    const signal = AbortSignal.timeout(patienceMs);
    try {
      console.log(`✓ ${what}: ${await run({ signal, report })}`);
      results.push({ what, failure: null });
      return true;
    } catch (error) {
      const failure =
        error === signal.reason
          ? { code: "deadline", message: "It did not answer within a minute." }
          : toFailure(error);
      results.push({ what, failure });
      console.log(`✗ ${what}: ${removeControls(describeFailure(failure))}`);
      return false;
    } finally {
      clearTimeout(waiting);
    }
  };
}

async function runChecks(
  loading: Promise<Config>,
  env: NodeJS.ProcessEnv,
  service: ServicePaths | null,
  check: Check,
  exchanges: RecentExchanges,
): Promise<void> {
  if (!(await check("configuration", async () => describeConfig(await loading)))) return;
  const config = await loading;
  const { databaseUrl } = config;
  for (const warning of config.warnings) console.log(`! ${warning}`);
  const { commands, extension, notices } = await openRegistry(config.extensions);
  for (const { title, text } of notices) console.log(`! ${title}. ${plainText(text)}`);
  if (service !== null) await check("service", ({ signal }) => checkService(openHost(), signal));
  if (databaseUrl !== null) await check("store", () => describePostgres(databaseUrl));
  for (const { what, run } of chatChecks(config, separateFirstWords(commands, extension.commands))) {
    await check(what, run);
  }
  for (const line of await findUnreachedPeople(config, reachOf(config), Date.now())) console.log(`! ${line}`);
  await checkLinode(config, env, check, exchanges);
  await check("fencing token", (context) => describeFencing(config, context));
  for (const paragraph of await listSafeguards(config, env, service !== null)) console.log(`\n${paragraph}`);
}

function describeConfig({ clusters, accessConfig: { people }, stateDir, databaseUrl }: Config): string {
  const stored = databaseUrl === null ? "store" : "console, log and key file";
  return `${pluralize(clusters.length, "cluster")}, people: ${people.length}; ${stored} in ${stateDir}`;
}

function chatChecks({ chat, accessConfig, notify }: Config, commands: readonly Command[]) {
  const { slack, discord, pagerduty } = chat;
  const entriesIn = (via: "slack" | "discord") => {
    const [channels, people] = [accessConfig.channels, accessConfig.people].map((entries) =>
      entries.flatMap(({ name, [via]: id }) => (id === undefined ? [] : [{ name, id }])),
    );
    return { channels: channels ?? [], people: people ?? [] };
  };
  return [
    ...(slack === null ? [] : slackChecks({ ...slack, allowed: slack, ...entriesIn("slack") })),
    ...(discord === null ? [] : discordChecks({ ...discord, ...entriesIn("discord"), commands })),
    ...(pagerduty === null ? [] : [pagerDutyCheck(pagerduty, { notify })]),
  ];
}

const reachOf = ({ chat: { slack } }: Config) => slack && openSlackReach({ ...slack, allowed: slack });

async function checkLinode(
  config: Config,
  env: NodeJS.ProcessEnv,
  check: Check,
  exchanges: RecentExchanges,
): Promise<void> {
  const { linodeToken: token, linodeUrl: baseUrl, fencing, clusters } = config;
  const cloud = linodeCloud({ token, baseUrl, pollMs, onCall: exchanges.add });
  if (!(await check("Linode API", async (context) => `${(await cloud.regions(context)).length} regions at ${baseUrl}`)))
    return;
  let optional: readonly string[] = [];
  const isAccepted = await check("Linode token", async (context) => {
    const account = await cloud.whoAmI(context);
    if (account.missing.length > 0) throw missingScopeError(account.missing);
    optional = account.blind;
    return describeAccount(account);
  });
  if (isAccepted) {
    const context = { signal: AbortSignal.timeout(patienceMs), report: () => undefined };
    for (const line of await describeTokenEnds(cloud, fencing, Date.now(), context)) console.log(line);
    // The checks of the clusters below report an API that lists no machines.
    const machines = await cloud.listNodes(null, context).catch(() => []);
    for (const line of warnOfSharedRegion(clusters, machines, listOwnAddresses())) console.log(`! ${line}`);
    await check("new machines", async (context) => {
      const { image } = systems[defaultSystem];
      const note = await checkAccount(cloud, image, context);
      return note === "" ? `the account can create machines from ${image}` : note;
    });
  }
  if (optional.length > 0) {
    console.log(`· maintenance: not announced, because the Linode token lacks ${optional.join(" and ")}`);
  }
  for (const blueprint of clusters) {
    const { name, regions, nodes } = blueprint;
    const plans = Object.values(nodes).map(({ type }) => type);
    await check(`regions of ${name}`, (context) => describeRegions(cloud, Object.values(regions), context));
    await check(`plans of ${name}`, (context) => describePlans(cloud, plans, context));
    const checkBackups = await findBackupCheck(config, env, cloud, blueprint);
    if (checkBackups !== null) await check(`backups of ${name}`, checkBackups);
    await check(`cluster ${name}`, async (context) =>
      pluralize((await cloud.listNodes(clusterTag(name), context)).length, "machine"),
    );
  }
}

/** @throws OpsError `cloud_unknown_region` for regions that Linode does not have. */
async function describeRegions(cloud: Cloud, ids: readonly string[], context: CloudContext): Promise<string> {
  const known = await cloud.regions(context);
  const unknown = ids.filter((id) => known.every((region) => region.id !== id));
  if (unknown.length === 0) return joinWithAnd([...new Set(ids)]);
  const problems = unknown.map((typed) => {
    const city = known.find(({ label }) => label.toLowerCase().startsWith(typed.toLowerCase()));
    const names = city === undefined ? known.map(({ id }) => id) : [city.id];
    return `there is no region ${typed}${suggestName(city?.id ?? typed, names)}`;
  });
  const hint = "Correct `regions` in nonet.yaml; https://www.linode.com/global-infrastructure/ lists them.";
  throw new OpsError({
    code: "cloud_unknown_region",
    message: endSentence(`At Linode, ${problems.join(" And ")}`),
    hint,
  });
}

/** @throws OpsError `cloud_unknown_type` for plans that Linode does not have. */
async function describePlans(cloud: Cloud, types: readonly string[], context: CloudContext): Promise<string> {
  const [anywhere] = await cloud.regions(context);
  const plans = await cloud.prices([...new Set(types)], anywhere?.id ?? "", context);
  return joinWithAnd([...plans.values()].map(({ label }) => label));
}

/** The account with which admin1 switches nodes off. */
async function describeFencing({ fencing, linodeUrl: baseUrl }: Config, context: CloudContext): Promise<string> {
  const { token, url } = fencingAccess(fencing);
  const account = await linodeCloud({ token, baseUrl, pollMs }).whoAmI(context).catch(explainEndedToken);
  const { scopes } = account;
  if (scopes !== null && !scopes.some((scope) => ["*", "linodes:*", fencingScope].includes(scope))) {
    throw new OpsError({
      code: "no_fencing",
      message: `LINODE_FENCE_TOKEN has the scopes ${scopes.join(" ")}; fencing needs ${fencingScope}.`,
      hint: `Create a token with ${fencingScope} and nothing else.`,
    });
  }
  const excess = scopes?.filter((scope) => scope !== fencingScope) ?? [];
  const advice = excess.length === 0 ? "" : `. It is stored on admin1, so remove the scopes ${excess.join(" and ")}`;
  return `${describeAccount(account)}; admin1 uses ${url}${advice}`;
}

/** The advice for any other token would be about `LINODE_TOKEN`. */
function explainEndedToken(error: unknown): never {
  if (!(error instanceof OpsError) || error.code !== "cloud_unauthorized") throw error;
  throw new OpsError({
    code: "no_fencing",
    message: "Linode does not accept LINODE_FENCE_TOKEN: it has expired, was revoked or is misspelled.",
    hint: `Create one with ${fencingScope} and nothing else, restart Nonet, and take it to admin1 with /cluster build.`,
  });
}

const describeAccount = ({ username, scopes }: Awaited<ReturnType<Cloud["whoAmI"]>>): string =>
  `${username}, ${scopes === null ? "scopes unknown" : scopes.join(" ")}`;
