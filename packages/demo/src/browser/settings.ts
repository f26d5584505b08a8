import { randomUUID } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Choices } from "#cli/init/choices.ts";
import { createConfigEditor } from "#cli/init/config-file.ts";
import { writeChoices } from "#cli/init/write-choices.ts";
import { loadConfig, type Config } from "#config/config.ts";
import { machineOwner } from "#config/state-dir.ts";
import { ownZone } from "#core/util/moment.ts";
import { demoConfigFor, type DemoEnvironment } from "../environment.ts";
import { standInChats } from "../initial-file.ts";
import { choosePort } from "../screen.ts";
import { channel, visitor, type DemoChats } from "./chats.ts";

/** The names that the README uses. */
export const clusterName = "prod";
export const siteName = "shop";
export const agentName = "assistant";

/** By the name of each periodic check that finds a fault of the demo, or its latest backup. */
export const checkSeconds = { firewall: 2, disks: 3, sites: 3, backups: 4 };

/** The answers to `nonet init`. Simulated nodes can get no certificates. */
const listChoices = (operator: string): Choices => ({
  cluster: { name: clusterName, operators: [`${operator}/32`], domains: [`${siteName}.example.org`], backup: true },
  chats: standInChats,
  people: [{ ...visitor, roles: ["admin"], console: machineOwner, timezone: ownZone() }],
});

/** What the commands of the README need beyond that. */
const additions = {
  // The smallest plan with room for 100 GB of files.
  "nodes.nfs.type": "g6-standard-4",
  storageMb: 20_480,
  "sites.0.source.git": "https://git.example.org/shop.git",
  mail: { relay: "smtp.example.net", user: "nonet" },
  "nights.hours.timezone": ownZone(),
};

/** Writes the demo's `nonet.yaml` into its state folder, and loads it. */
export async function configureDemo(
  stateDir: string,
  environment: DemoEnvironment,
  { slack, discord }: DemoChats,
): Promise<Config> {
  const file = join(stateDir, "nonet.yaml");
  const content = createConfigEditor();
  writeChoices(content, listChoices(environment.operator));
  content.setIn("clusters", clusterName, additions);
  content.set({
    web: {},
    agents: [{ name: agentName, person: visitor.name, roles: ["operator"], channel: channel.name }],
  });
  await writeFile(file, content.toString());
  const variables = {
    NONET_CONFIG: file,
    SLACK_API_URL: slack.apiUrl,
    SLACK_BOT_TOKEN: slack.tokens.bot,
    SLACK_APP_TOKEN: slack.tokens.app,
    DISCORD_API_URL: discord.apiUrl,
    DISCORD_TOKEN: discord.token,
    MAIL_PASSWORD: randomUUID(),
  };
  const config = await loadConfig({ ...variables, NONET_STATE_DIR: stateDir });
  // The backup of the bot takes file and tokens from there, and must not take those of this machine.
  Object.assign(process.env, variables);
  return {
    ...config,
    ...demoConfigFor(environment),
    clusters: config.clusters,
    // Less than the file allows, which protects real nodes. A round includes only one of the rarer checks.
    watch: { ...config.watch, interval: 0.5, every: checkSeconds },
    web: { url: null, host: "127.0.0.1", port: await choosePort("console"), channel: null },
  };
}
