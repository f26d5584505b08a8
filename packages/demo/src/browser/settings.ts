import { randomUUID } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { stringify } from "yaml";
import { loadConfig, type Config } from "../../../../src/config/config.ts";
import { machineOwner } from "../../../../src/config/state-dir.ts";
import { ids } from "../../../fake-discord/src/sample.ts";
import { demoConfigFor, type DemoEnvironment } from "../environment.ts";
import { choosePort } from "../screen.ts";
import { channel, visitor, type DemoChats } from "./chats.ts";

/** The names that the README uses. */
export const clusterName = "prod";
export const siteName = "shop";

/** By the name of each periodic check that finds a fault of the demo. */
const checkSeconds = { firewall: 2, disks: 3, sites: 3 };

/** Everything that the commands of the README need. */
const describeCluster = (operator: string) => ({
  name: clusterName,
  operators: [`${operator}/32`],
  // The smallest plan with room for 100 GB of files.
  nodes: { nfs: { type: "g6-standard-4" } },
  storageMb: 20_480,
  sites: [{ name: siteName, domains: ["shop.example.org"], source: { git: "https://git.example.org/shop.git" } }],
  backup: true,
  mail: { relay: "smtp.example.net", user: "nonet" },
  nights: { hours: { timezone: Intl.DateTimeFormat().resolvedOptions().timeZone } },
});

/** Writes the demo's `nonet.yaml` into its state folder, and loads it. */
export async function configureDemo(
  stateDir: string,
  environment: DemoEnvironment,
  { slack, discord }: DemoChats,
): Promise<Config> {
  const { teamId: team, appId: app } = slack.workspace.population;
  const file = join(stateDir, "nonet.yaml");
  const content = {
    clusters: [describeCluster(environment.operator)],
    slack: { team, app },
    discord: { guild: ids.guild, application: ids.application },
    people: [{ ...visitor, console: machineOwner, roles: ["admin"] }],
    channels: [channel],
    notify: [{ channel: channel.name, on: ["watch"], severity: "warning" }],
  };
  await writeFile(file, stringify(content));
  const variables = {
    NONET_CONFIG: file,
    ...{ SLACK_API_URL: slack.apiUrl, SLACK_BOT_TOKEN: slack.tokens.bot, SLACK_APP_TOKEN: slack.tokens.app },
    ...{ DISCORD_API_URL: discord.apiUrl, DISCORD_TOKEN: discord.token, MAIL_PASSWORD: randomUUID() },
  };
  const config = await loadConfig({ ...variables, NONET_STATE_DIR: stateDir });
  // The backup of the bot takes file and tokens from there, and must not take those of this machine.
  Object.assign(process.env, variables);
  return {
    ...{ ...config, ...demoConfigFor(environment), clusters: config.clusters },
    // Less than the file allows, which protects real nodes. A round includes only one of the rarer checks.
    watch: { ...config.watch, interval: 0.5, every: checkSeconds },
    web: { url: null, host: "127.0.0.1", port: await choosePort("console"), channel: null },
  };
}
