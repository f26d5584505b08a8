import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { openPrompt } from "#chat/console/prompt.ts";
import { demoStateDir, machineOwner, socketPath, stateDirOf } from "#config/state-dir.ts";
import { openDemoEnvironment } from "../environment.ts";
import { removeAtExit } from "../remove-at-exit.ts";
import { choosePort, describeTunnel, openBrowser } from "../screen.ts";
import { openDemoChats } from "./chats.ts";
import { openDemoServer } from "./server.ts";
import { agentName, clusterName, configureDemo } from "./settings.ts";
import { openStage } from "./stage.ts";
import { agentPath } from "#core/command/agent-access.ts";
import { formatCommandLine } from "#core/command/command-line.ts";

/**
 * `nonet demo`: a bot with a simulated cluster in stand-ins of Slack and Discord, to use in the browser. It knows nothing of the
 * settings and tokens of this machine. Ends with the prompt or, without a terminal, by a signal.
 */
export async function runBrowserDemo(): Promise<number> {
  const { isTTY } = process.stdin;
  const stateDir = demoStateDir({ stateDir: stateDirOf(process.env) }, "simulated");
  removeAtExit(stateDir);
  await mkdir(stateDir, { recursive: true, mode: 0o700 });
  const chats = await openDemoChats();
  const environment = await openDemoEnvironment(true, () => undefined);
  if (environment.folder !== null) removeAtExit(environment.folder);
  const stage = await openStage(await configureDemo(stateDir, environment, chats));
  const { bot } = stage;
  await bot.listen();
  const server = await openDemoServer(stage, chats, await choosePort("chat"));
  console.log(
    `Nonet runs with simulated machines; nothing real is built. Open it in your browser:\n\n  ${server.url}\n`,
  );
  for (const line of describeTunnel([server.url, bot.webUrl])) console.log(line);
  const makeToken = isTTY
    ? `/access token ${agentName} here`
    : formatCommandLine("run", `'/access token ${agentName}'`);
  console.log(
    `An AI assistant connects by MCP to ${bot.webUrl}${agentPath}. For its configuration, type ${makeToken}.`,
  );
  console.log(
    `Begin with /cluster build ${clusterName}, ${isTTY ? "in the browser or here. Typing exit" : "in the browser. Ctrl-C"} ends the demo.`,
  );
  openBrowser(server.url);
  // Without a terminal, it plays on until a signal ends the process.
  if (!isTTY) return new Promise(() => undefined);
  const prompt = await openPrompt({
    socket: socketPath(stateDir),
    user: machineOwner,
    history: join(stateDir, "history"),
  });
  await prompt.run();
  await server.close();
  await stage.close();
  await environment.remove();
  await Promise.all([chats.slack.close(), chats.discord.close()]);
  return 0;
}
