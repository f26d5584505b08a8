import { cidrsOverlap, isHugeNetwork, parseCidr } from "#cluster/firewall/desired/cidr.ts";
import type { Blueprint } from "#core/cluster/cluster.ts";
import type { ClusterStore, Services } from "#core/run/services.ts";
import { wantsBackups } from "#core/settings/backups.ts";
import { Safeguard, type BotSafeguards } from "#core/settings/safeguards.ts";
import type { Json } from "#core/util/json.ts";
import { readBackupRecords, type BackupStores } from "#features/backups/checks/observe-backups.ts";

/** What decides which safeguards a cluster has. */
interface SafeguardFacts {
  readonly bot: BotSafeguards;
  readonly wanted: Blueprint;
  /** `null` before its first build, when `wanted` counts as done. */
  readonly built: { readonly applied: Blueprint; readonly hasBackups: boolean; readonly hasSheet: boolean } | null;
}

export interface MissingSafeguard extends Remedy {
  readonly name: Safeguard;
}

/** How to get a safeguard. */
interface Remedy {
  /** Whole sentences. */
  readonly advice: string;
  /** What they say to add to nonet.yaml: at its top, and to the cluster. */
  readonly settings?: { readonly top?: Settings; readonly cluster?: Settings };
}

type Settings = Readonly<Record<string, Json>>;

/** From ranges and domains that are reserved for examples, so that they reach nobody if they stay. */
const examples = { network: "203.0.113.10/32", relay: "smtp.example.net", user: "nonet", alarm: "you@example.org" };

/** What a cluster lacks before production, and has not declined. */
export function findMissingSafeguards({ bot, wanted, built }: SafeguardFacts): MissingSafeguard[] {
  const { name: cluster, declined = [] } = wanted;
  const adviseSetting = (has: (blueprint: Blueprint) => boolean, advice: string, settings: Settings) => {
    if (!has(wanted)) return { advice, settings: { cluster: settings } };
    const isPending = built !== null && !has(built.applied);
    return isPending && { advice: `The setting is already in nonet.yaml; run /cluster build ${cluster} to apply it.` };
  };
  const hasBackups = built?.hasBackups ?? wantsBackups(wanted);
  const expectsAlerts = bot.isWatched && (bot.hasAlerts || !declined.includes("alerts"));
  const expectsBackups = hasBackups || !declined.includes("backups");
  const mail = { relay: wanted.mail?.relay ?? examples.relay, user: wanted.mail?.user ?? examples.user };
  const sheet = `nonet recovery-sheet ${cluster} on the bot's machine, and store the sheet in another place.`;
  const remedies: Record<Safeguard, Remedy | false> = {
    alerts: bot.isWatched
      ? !bot.hasAlerts && adviseNotify(bot, "Send alerts to a channel with “notify”.", false)
      : { advice: `Remove ${cluster} from “watch.off” in nonet.yaml.` },
    mentions: expectsAlerts && !bot.hasMentions && adviseNotify(bot, "List the people to page under “mention”.", true),
    service: !bot.isService && { advice: "Stop Nonet, and run nonet service install as root." },
    watchdog:
      bot.isWatched &&
      adviseSetting(
        hasWatchdog,
        `Put your email address under “alarms”, so that admin1 emails you if that happens.${wanted.mail === undefined ? " That requires a mail relay, and its password in MAIL_PASSWORD." : ""}`,
        { mail: { ...mail, alarms: [examples.alarm] } },
      ),
    network: adviseSetting(
      hasSecondNetwork,
      `Add a second IPv4 network of yours to “operators”, in place of ${examples.network}.`,
      {
        operators: [...wanted.operators, examples.network],
      },
    ),
    certificates: adviseSetting(
      ({ certificates }) => certificates !== undefined,
      "Add “certificates”. By adding it, you accept the terms of Let's Encrypt.",
      { certificates: {} },
    ),
    backups: !hasBackups && { advice: `Run /backup enable ${cluster}.` },
    sheet: expectsBackups &&
      built?.hasSheet !== true && {
        advice: `${built?.hasBackups === true ? "Run" : "Once backups are on, run"} ${sheet}`,
      },
    mail: adviseSetting(
      (blueprint) => blueprint.mail !== undefined,
      "Put the server and the user of your mail service under “mail”, and its password in MAIL_PASSWORD.",
      { mail },
    ),
  };
  return Safeguard.options.flatMap((name) => {
    const remedy = remedies[name];
    return remedy === false || declined.includes(name) ? [] : [{ name, ...remedy }];
  });
}

/** An entry of `notify` can name only a channel and a person that the configuration has. */
function adviseNotify({ channel, person }: BotSafeguards, advice: string, mentions: boolean): Remedy {
  if (channel === undefined) return { advice: "Set up Slack or Discord with nonet init." };
  if (mentions && person === undefined) return { advice: "Run nonet init to add yourself and your chat account." };
  const entry = { channel, on: ["watch"], ...(mentions && person !== undefined && { mention: [person] }) };
  return { advice, settings: { top: { notify: [entry] } } };
}

const hasWatchdog = ({ mail }: Blueprint): boolean => mail !== undefined && mail.alarms.length > 0;

/** The bot reaches nodes by IPv4 only. */
export function hasSecondNetwork({ operators }: Pick<Blueprint, "operators">): boolean {
  const networks = operators.map(parseCidr).filter(({ family }) => family === "v4");
  return networks.some((one) => isHugeNetwork(one) || networks.some((other) => !cidrsOverlap(one, other)));
}

/** What the store knows of the safeguards of a cluster. */
export async function readBuiltSafeguards(
  stores: BackupStores & { readonly clusters: ClusterStore },
  name: string,
): Promise<SafeguardFacts["built"]> {
  const [inventory, applied] = await Promise.all([stores.clusters.inventory(name), stores.clusters.applied(name)]);
  if (applied === undefined || Object.keys(inventory?.nodes ?? {}).length === 0) return null;
  const backups = await readBackupRecords(stores, applied);
  return { applied, hasBackups: backups !== null, hasSheet: backups !== null && backups.sheet !== null };
}

export async function readMissingSafeguards(services: Services, name: string): Promise<MissingSafeguard[]> {
  const wanted = await services.clusters.blueprint(name);
  if (wanted === undefined) return [];
  const bot = services.readBotSafeguards?.(name) ?? {
    isWatched: true,
    hasAlerts: true,
    hasMentions: true,
    isService: true,
  };
  return findMissingSafeguards({ bot, wanted, built: await readBuiltSafeguards(services, name) });
}
