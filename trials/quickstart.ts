import { execFileSync } from "node:child_process";
import { chmodSync, copyFileSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openDemoEnvironment } from "../packages/demo/src/environment.ts";
import { openFakeSlack } from "../packages/fake-slack/src/open.ts";
import { installFrom } from "../packages/fake-slack/src/setup.ts";
import { createAppLink } from "../src/cli/init/slack.ts";
import { openPty } from "../harness/terminal.ts";
import { report } from "../harness/lab/open-lab.ts";

const repository = join(import.meta.dirname, "..");

/**
 * `npm run trial -- quickstart [USER…]`: types the commands of the quick start's numbered steps into a shell, as root and as an ordinary
 * user, from the package to a cluster that is built in the lab from the stand-in of Slack. A line of JSON for each user lists what
 * looked like a fault, and says how large the installation is and how much processor time it took.
 */
const page = readFileSync(join(repository, "docs/quickstart.md"), "utf8").split("\n## Next\n", 1).join("");
const commands = [...page.matchAll(/^```sh\n(.*?)\n```$/gms)].flatMap(([, block = ""]) => block.split("\n"));
const packed = mkdtempSync(join(tmpdir(), "nonet-package-"));
execFileSync("npm", ["pack", "--pack-destination", packed], { cwd: repository, stdio: "ignore" });
const [archive = ""] = readdirSync(packed);

/** What lets npm reach its registry from this machine. */
const forNpm = Object.entries(process.env).filter(([name]) =>
  /^(https?_proxy|no_proxy|node_extra_ca_certs|npm_config_registry)$/i.test(name),
);

async function follow(user: string) {
  const lab = await openDemoEnvironment(false, report);
  if (lab.reason !== null || !lab.isNew) throw new Error(lab.reason ?? "End the lab that runs: npm run lab -- down");
  await using slack = await openFakeSlack(
    installFrom(new URL(createAppLink()).searchParams.get("manifest_yaml") ?? ""),
  );
  const home = mkdtempSync(join(tmpdir(), "nonet-home-"));
  copyFileSync(join(packed, archive), join(home, archive));
  chmodSync(home, 0o755);
  execFileSync("chown", ["-R", user, home]);
  const variables = {
    ...Object.fromEntries(forNpm),
    ...{ HOME: home, USER: user, PATH: "/usr/local/bin:/usr/bin:/bin", TERM: "xterm", PS1: "[$?] $ " },
    ...{ LINODE_API_URL: lab.apiUrl, LINODE_FENCE_URL: lab.fencing.url, SLACK_API_URL: slack.apiUrl },
  };
  const asUser = ["setpriv", `--reuid=${user}`, "--regid=nogroup", "--clear-groups"];
  const env = Object.entries(variables).map(([name, value]) => `${name}=${value}`);
  const shell = openPty(["env", "-i", "-C", home, ...env, ...asUser, "bash", "--norc"], 100, 900_000);
  let shown: readonly string[] = [];
  const until = (last: RegExp) => shell.until((screen) => last.test((shown = screen).at(-1) ?? ""));
  const answer = async (question: RegExp, keys: string) => {
    await until(question);
    const { length } = shown;
    shell.type(`${keys}\r`);
    await shell.until((screen) => screen.length > length);
  };
  const chat = slack.as("U0ALICE").in("C0OPS");
  const findCard = (text: string) =>
    slack.messages("C0OPS").find(({ blocks }) => JSON.stringify(blocks).includes(text));
  const waitForCard = async (text: string) => {
    await slack.until(() => findCard(text) !== undefined || findCard('"✗ /') !== undefined);
    return findCard(text) ?? Promise.reject(new Error(JSON.stringify(findCard('"✗ /')?.blocks)));
  };
  const dialogues: Record<string, () => Promise<void>> = {
    async "nonet demo"() {
      for (const command of ["/cluster build", "/failover db"]) {
        await answer(/^nonet>$/, command);
        await answer(/Type yes to approve/, "yes");
      }
      await answer(/^nonet>$/, "exit");
    },
    async "nonet init"() {
      const answers = [lab.token.reveal(), lab.fencing.token.reveal(), "", "", "", "", "", lab.operator, "slack"];
      for (const keys of [...answers, slack.tokens.bot, slack.tokens.app, "ops", "alice admin", "", ""])
        await answer(/:$/, keys);
    },
    async "nonet start"() {
      await until(/^nonet>$/);
      await chat.types("/cluster plan");
      await waitForCard("Creates 9 machines");
      await chat.types("/cluster build");
      await chat.clicks(await waitForCard('"approve:'), "Approve");
      await waitForCard("prod runs on 9 nodes; all checks passed");
      await answer(/^nonet>$/, "exit");
    },
  };
  const prompt = /^\[\d+\] \$$/;
  try {
    for (const command of commands) {
      report(`${user}: ${command}`);
      await answer(prompt, command);
      await dialogues[command]?.();
    }
    await until(prompt);
    const faults = shown.filter((line) => /warn(?!s)|error|EACCES|not found|^ *[✗!] |^\[[1-9]\d*\] /i.test(line));
    const transcript = shown.join("\n");
    // Once more, with a warm cache.
    await answer(prompt, `cd; rm -r .local/lib .local/bin; TIMEFORMAT='processor %U %S'; time ${commands[0]}`);
    await until(prompt);
    const seconds = /^processor (\S+) (\S+)$/m.exec(shown.join("\n"))?.slice(1).map(Number) ?? [];
    const sizes = execFileSync("du", ["-sm", "--exclude=node", ".local/lib"], { cwd: home, encoding: "utf8" });
    const install = {
      mb_beside_node: Number.parseInt(sizes, 10),
      cpu_seconds: seconds.reduce((sum, one) => sum + one, 0),
    };
    console.error(transcript);
    return { faults, install };
  } finally {
    await shell.close();
    await lab.remove();
    rmSync(home, { recursive: true });
  }
}

for (const user of process.argv.length > 2 ? process.argv.slice(2) : ["root", "nobody"]) {
  const found = await follow(user);
  console.log(JSON.stringify({ trial: "quickstart", user, ...found, at: new Date() }));
  if (found.faults.length > 0) process.exitCode = 1;
}
rmSync(packed, { recursive: true });
