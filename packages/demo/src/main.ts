import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { openPrompt } from "#chat/console/prompt.ts";
import { type Config, loadConfig } from "#config/config.ts";
import type { Card } from "#core/cards/card.ts";
import { renderPng } from "#render/pictures/draw.ts";
import { terminalFont } from "#render/pictures/font.ts";
import { terminalSvg } from "#render/terminal-svg.ts";
import { cardLines } from "#render/terminal.ts";
import { openBot } from "#bot/bot.ts";
import { machineOwner, socketPath, demoStateDir, stateDirOf } from "#config/state-dir.ts";
import { demoConfigFor, openDemoEnvironment, type DemoEnvironment } from "./environment.ts";
import { runCommand } from "#cli/run-command.ts";
import { liveConfig } from "#config/reload.ts";
import { removeAtExit } from "./remove-at-exit.ts";
import { openHosting, type Hosting } from "./hosting.ts";
import { choosePort, describeTunnel } from "./screen.ts";

const simulatedNote = "This demo uses simulated nodes; nothing real is built.";

const flag = { type: "boolean" } as const;
const options = { real: flag, simulated: flag, once: flag, picture: { type: "string" } } as const;

/**
 * `nonet demo` plays in the browser. With `--real` (`npm run demo`), `--simulated`, `--once` or `--picture`, it builds a
 * cluster in the terminal, then opens a prompt; 0 only if all checks of the build passed.
 */
export async function main(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({ args: [...args], options });
  if (Object.keys(values).length === 0) return (await import("./browser/run.ts")).runBrowserDemo();
  // Mistakes in the configuration are told before anything is started.
  const { chat } = await loadConfig(process.env);
  if (Object.values(chat).some((settings) => settings !== null && !isStandIn(settings)))
    console.log("Slack and Discord are not connected, because clicks there must reach your real bot, not the demo.");
  const started = Date.now();
  const once = values.once === true;
  const environment = await openDemoEnvironment(values.simulated === true || values.real !== true, (line) =>
    console.log(line),
  );
  if (environment.reason !== null) console.log(`${simulatedNote} ${environment.reason}`);
  const stateDir = demoStateDir({ stateDir: stateDirOf(process.env) }, environment.kind);
  // What an earlier demo stored is about machines that are gone.
  if (environment.isNew) await rm(stateDir, { recursive: true, force: true });
  const hosting =
    environment.kind === "lab" && !once ? await openHosting(stateDir, environment.operator, console.log) : null;
  const port = await choosePort("console");
  const live = await liveConfig(() => demoConfig(environment, hosting, port));
  if (environment.folder !== null) [environment.folder, stateDir].forEach(removeAtExit);
  const bot = await openBot(live, environment.access);
  void bot.listen();
  // A closed terminal ends the input as well.
  if (hosting !== null) process.on("SIGHUP", () => void bot.reload().then(console.log));
  const socket = socketPath(stateDir);
  const history = join(stateDir, "history");
  // Opened now: what is typed during the build runs after it.
  const prompt = once ? null : await openPrompt({ socket, user: machineOwner, history });
  let ok = false;
  try {
    console.log(`> /cluster build demo`);
    const { card, result } = await runCommand(socket, "/cluster build demo", {
      user: machineOwner,
      login: machineOwner,
      json: false,
      yes: true,
    });
    ok = result.ok;
    if (values.picture !== undefined) await writeFile(values.picture, await pictureOf(card));
    if (prompt !== null) {
      await welcome(bot.webUrl, ok ? result.verdict : "", hosting);
      await prompt.run();
    } else {
      if (environment.kind === "simulated") console.log(simulatedNote);
      const data = typeof result.data === "object" && result.data !== null ? result.data : {};
      const seconds = Math.round((Date.now() - started) / 1000);
      console.log(JSON.stringify({ ok, ...data, nodes_kind: environment.kind, seconds, verdict: result.verdict }));
    }
  } finally {
    prompt?.close();
    await bot.close();
    await hosting?.close();
    // After a failed build the machines stay, so that people can look at them and the next demo continues.
    if (ok || environment.kind === "simulated") {
      await environment.remove();
      await rm(stateDir, { recursive: true, force: true });
    }
  }
  return ok ? 0 : 1;
}

/** Says what there is to try, after a build that ended with this verdict. */
async function welcome(webUrl: string | null, verdict: string, hosting: Hosting | null): Promise<void> {
  console.log("The cluster exists until you leave with exit. Try /cluster status, /failover db or /help.");
  console.log(`Web console: ${webUrl} (sign in with /console link)`);
  const address = /Public address: ([\d.]+\d)/.exec(verdict)?.[1];
  const forSites = address === undefined ? [] : ((await hosting?.serve(address)) ?? []);
  for (const line of [...describeTunnel([webUrl]), ...forSites]) console.log(line);
}

/** The card as a console of 132 columns shows it. */
function pictureOf(card: Card): Promise<Buffer> {
  return renderPng(terminalSvg(cardLines(card, { width: 132, color: true, now: Date.now() })), terminalFont);
}

/**
 * The configuration of this process, with a store and cluster of the demo's own; a cluster `demo` there describes its sites. Of the chats, only stand-ins are connected:
 * in the real ones, the demo would take clicks away from the bot that runs there.
 */
async function demoConfig(environment: DemoEnvironment, hosting: Hosting | null, port: number): Promise<Config> {
  const config = await loadConfig(process.env);
  const { slack, discord, pagerduty } = config.chat;
  const chat = {
    slack: slack && isStandIn(slack) ? slack : null,
    discord: discord && isStandIn(discord) ? discord : null,
    pagerduty: pagerduty && isStandIn(pagerduty) ? pagerduty : null,
  };
  const lab = demoConfigFor(environment);
  const described = config.clusters.find(({ name }) => name === "demo");
  const clusters = lab.clusters.map((cluster) => ({
    ...(described ?? cluster),
    operators: cluster.operators,
    files: [...(described?.files ?? []), ...(hosting?.settings.files ?? [])],
    // The demo orders nothing from a real authority.
    certificates: described?.certificates?.file === undefined ? hosting?.settings.certificates : described.certificates,
  }));
  const isAlone = chat.slack === null && chat.discord === null;
  return {
    ...config,
    chat,
    // Without a chat, nobody but the person at the prompt could approve anything.
    accessConfig: isAlone ? { ...config.accessConfig, people: [] } : config.accessConfig,
    stateDir: demoStateDir(config, environment.kind),
    databaseUrl: null,
    ...lab,
    clusters,
    web: { url: null, host: "127.0.0.1", port, channel: null },
  };
}

/** Whether a chat is played on this machine. */
const isStandIn = ({ apiUrl }: { readonly apiUrl: string }): boolean =>
  /^(localhost|127\.[\d.]+|\[::1\])$/.test(new URL(apiUrl).hostname);
