import { readFileSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { openFakeSlack } from "../../fake-slack/src/open.ts";
import { installFrom, nonetConfig } from "../../fake-slack/src/setup.ts";
import type { FakeSlack } from "../../fake-slack/src/slack.ts";
import { openPrompt } from "../../../src/chat/console/prompt.ts";
import { openBot } from "../../../src/main/bot.ts";
import { loadConfig } from "../../../src/main/config.ts";
import { demoConfigFor, openDemoEnvironment } from "./environment.ts";
import { choosePort, describeTunnel, openBrowser } from "./screen.ts";
import { docsPath } from "../../../src/core/command-line.ts";
import { liveConfig } from "../../../src/main/reload.ts";
import { removeAtExit } from "./remove-at-exit.ts";
import { demoStateDir, machineOwner, socketPath, stateDirOf } from "../../../src/main/state-dir.ts";

/** People of the stand-in's sample workspace: one types commands, the other, who may approve them, sits at the browser. */
const [alice, bob] = ["U0ALICE", "U0BOB"];
const channel = "C0OPS";

/**
 * `nonet demo`: a bot with a simulated cluster in a stand-in of Slack, to click in the browser. It knows nothing of the
 * settings and tokens of this machine. Ends with the prompt or, without a terminal, by a signal.
 */
export async function runChatDemo(): Promise<number> {
  const { isTTY } = process.stdin;
  const stateDir = demoStateDir({ stateDir: stateDirOf(process.env) }, "simulated");
  removeAtExit(stateDir);
  const app = installFrom(readFileSync(docsPath("slack-manifest.yaml"), "utf8"));
  const slack = await openFakeSlack({ ...app, port: await choosePort("chat") });
  const file = join(stateDir, "nonet.yaml");
  await mkdir(stateDir, { recursive: true, mode: 0o700 });
  const person = { name: "bob", console: machineOwner, approvesAlone: true };
  await writeFile(file, nonetConfig(slack.workspace.population, person));
  const environment = await openDemoEnvironment(true, () => undefined);
  if (environment.folder !== null) removeAtExit(environment.folder);
  const config = await loadConfig({
    NONET_CONFIG: file,
    NONET_STATE_DIR: stateDir,
    SLACK_API_URL: slack.apiUrl,
    SLACK_BOT_TOKEN: slack.tokens.bot,
    SLACK_APP_TOKEN: slack.tokens.app,
  });
  const web = { url: null, host: "127.0.0.1", port: await choosePort("console"), channel: null };
  const live = await liveConfig(() => Promise.resolve({ ...config, ...demoConfigFor(environment), web }));
  const bot = await openBot(live, environment.access);
  await bot.listen();
  const url = `${slack.url}/?who=${bob}&at=${channel}`;
  console.log(`Nonet builds a simulated cluster. Watch it in your browser:\n\n  ${url}\n`);
  for (const line of describeTunnel([url, bot.webUrl])) console.log(line);
  openBrowser(url);
  const history = join(stateDir, "history");
  // Opened now: what is typed during the build runs after it.
  const prompt = isTTY ? await openPrompt({ socket: socketPath(stateDir), user: machineOwner, history }) : null;
  await playScene(slack);
  console.log(`In a stand-in of Slack, Alice asks for a failover of the database. You are Bob: click Approve.
Then type /failover db, /cluster status or /nonet help there${isTTY ? ", or here, where you are Bob, too" : ""}.
To ask as Alice, choose her after “I am” on the page. ${isTTY ? "exit" : "Ctrl-C"} ends the demo.`);
  // Without a terminal, it plays on until a signal ends the process.
  if (prompt === null) return new Promise(() => undefined);
  await prompt.run();
  await bot.close();
  await environment.remove();
  await slack.close();
  return 0;
}

/** Builds the cluster and asks for a failover, as a person would. Resolves when its plan waits for an approval. */
async function playScene(slack: FakeSlack): Promise<void> {
  const session = slack.as(alice).in(channel);
  const asking = () => slack.messages(channel).find(({ blocks }) => JSON.stringify(blocks).includes('"approve:'));
  const hasFailed = () => slack.messages(channel).some(({ blocks }) => JSON.stringify(blocks).includes('"✗ /'));
  const hasResult = () => slack.messages(channel).some(({ text }) => text.startsWith(`<@${alice}> `));
  await session.types("/cluster build demo");
  await slack.until(() => asking() !== undefined || hasFailed());
  const plan = asking();
  if (plan !== undefined) await session.clicks(plan, "Approve");
  // The question stands below all that is said about the build.
  await slack.until(hasResult);
  await session.types("/failover db demo");
  await slack.until(() => asking() !== undefined || hasFailed());
}
