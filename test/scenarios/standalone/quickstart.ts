import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { chmodSync, copyFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { openDemoEnvironment } from "#packages/demo/src/environment.ts";
import { installAuthority } from "#packages/demo/src/hosting.ts";
import { startAuthority } from "#packages/fake-authority/src/authority.ts";
import { openFakeSlack } from "#packages/fake-slack/src/open.ts";
import { installFrom } from "#packages/fake-slack/src/setup.ts";
import { createAppLink } from "#cli/init/slack.ts";
import { openPty } from "#test/harness/cli/terminal.ts";
import { report } from "#test/harness/lab/open-lab.ts";
import { createSlackChannel } from "#test/harness/first-day/channel.ts";
import { judgeAccountTrial, readAccountTrial } from "./quickstart/account-trial.ts";
import { playFirstDay } from "./quickstart/first-day.ts";
import { blogDomain, playFirstWordPress } from "./quickstart/first-wordpress.ts";
import { botPrompt, createTypist, shellPrompt } from "./quickstart/typist.ts";
import { readCommands } from "./quickstart/printed-commands.ts";
import { site } from "./quickstart/first-site.ts";
import type { Input, StandaloneScenario } from "../scenario.ts";

const repository = join(import.meta.dirname, "../../..");

const options = { account: { type: "boolean", default: false }, report: { type: "string" } } as const;

async function play({ values, positionals: users }: Input<typeof options>): Promise<void> {
  const commands = values.account
    ? [...readCommands("start/quickstart.md", /\n## \d+\. Try it\n/), ...readAccountTrial()]
    : readCommands("start/quickstart.md", /\n## \d+\. Run it as a service\n/);
  const packed = mkdtempSync(join(tmpdir(), "nonet-package-"));
  execFileSync("npm", ["pack", "--pack-destination", packed], { cwd: repository, stdio: "ignore" });
  const [archive = ""] = readdirSync(packed);

  process.env["LAB_NODES"] ??= "container";

  /** What lets npm reach its registry from this machine. */
  const forNpm = Object.entries(process.env).filter(([name]) =>
    /^(https?_proxy|no_proxy|npm_config_registry)$/i.test(name),
  );

  async function follow(user: string) {
    const lab = await openDemoEnvironment(false, report);
    if (lab.reason !== null || !lab.isNew) throw new Error(lab.reason ?? "End the lab that runs: npm run lab -- down");
    await using slack = await openFakeSlack(
      installFrom(new URL(createAppLink()).searchParams.get("manifest_yaml") ?? ""),
    );
    const home = mkdtempSync(join(tmpdir(), "nonet-home-"));
    copyFileSync(join(packed, archive), join(home, archive));
    await installAuthority("the trial", report);
    const authority = await startAuthority({ folder: packed, httpPort: 80 });
    const hostsFile = join(home, "hosts");
    const rootFile = join(home, "roots.pem");
    const pointDomainsTo = (address: string) => {
      writeFileSync(hostsFile, `${readFileSync("/etc/hosts", "utf8")}\n${address} ${site.domain} ${blogDomain}\n`);
      return authority.leadTo(address);
    };
    await pointDomainsTo("127.0.0.1");
    writeFileSync(
      rootFile,
      `${readFileSync(process.env["NODE_EXTRA_CA_CERTS"] ?? "/dev/null", "utf8")}\n${authority.directoryRoot}`,
    );
    chmodSync(home, 0o755);
    execFileSync("chown", ["-R", user, home]);
    const variables = {
      ...Object.fromEntries(forNpm),
      HOME: home,
      USER: user,
      PATH: `${dirname(process.execPath)}:/usr/bin:/bin`,
      TERM: "xterm",
      PS1: "[$?] $ ",
      LINODE_API_URL: lab.apiUrl,
      LINODE_FENCE_URL: lab.fencing.url,
      SLACK_API_URL: slack.apiUrl,
      NODE_EXTRA_CA_CERTS: rootFile,
    };
    const asUser = ["setpriv", `--reuid=${user}`, "--regid=nogroup", "--clear-groups"];
    const env = Object.entries(variables).map(([name, value]) => `${name}=${value}`);
    const withHosts = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', hostsFile];
    const shell = openPty([...withHosts, "env", "-i", "-C", home, ...env, ...asUser, "bash", "--norc"], 100, 900_000);
    const typist = createTypist(shell);
    const { answer, answerQuestions, waitFor, readScreen } = typist;
    const channel = createSlackChannel(slack);
    let steps = {};
    const ofLinode = [lab.token.reveal(), lab.fencing.token.reveal()];
    const withoutDefault = {
      "Nonet's token": lab.token.reveal(),
      "Fencing token": lab.fencing.token.reveal(),
      // The lab's authority stands for a yes to Let's Encrypt.
      "Accept Let's Encrypt's terms": authority.directory,
      // What Enter proposes is not the address that the lab's nodes see.
      Networks: `${lab.operator} 198.51.100.0/24`,
    };
    const forFirstDay = {
      Domain: site.domain,
      "Set up Slack": "slack",
      "Bot token": slack.tokens.bot,
      "App token": slack.tokens.app,
      Channel: "ops",
      "Your Slack name": "alice admin",
    };
    const dialogues: Record<string, () => Promise<void>> = {
      async "nonet demo"() {
        for (const command of ["/cluster build", "/failover db"])
          assert.match(await typist.command(command), /all checks passed/);
        await answer(botPrompt, "exit");
      },
      "nonet init": () => answerQuestions(withoutDefault),
      "nonet init --name tryout --size small --certificates no --backups no --chat none": () =>
        answerQuestions(withoutDefault),
      async "nonet start"() {
        const folder = mkdtempSync(join(packed, "sources-"));
        await playFirstWordPress(typist, { operator: lab.operator, folder, pointDomainsTo });
        await answer(botPrompt, "exit");

        // A certificate for the shop that came between the plan and its approval would make the build ask again.
        await pointDomainsTo("127.0.0.1");
        await answer(shellPrompt, "nonet init");
        await answerQuestions(forFirstDay);
        await answer(shellPrompt, "nonet start");
        await waitFor(botPrompt);
        steps = await playFirstDay(channel, await authority.root(), pointDomainsTo);
        await answer(botPrompt, "exit");
      },
    };
    try {
      const took: Record<string, number> = {};
      for (const command of commands) {
        report(`${user}: ${command}`);
        const begun = performance.now();
        await answer(shellPrompt, command);
        await dialogues[command]?.();
        await waitFor(shellPrompt);
        took[command] = Math.round((performance.now() - begun) / 1000);
      }
      const shown = readScreen();
      if (values.account) {
        const file = join(home, "nonet-trial/report.txt");
        if (values.report !== undefined) copyFileSync(file, values.report);
        const hidden = [...ofLinode, basename(home), ...(user === "root" ? [] : [user])];
        return { faults: await judgeAccountTrial(shown, readFileSync(file, "utf8"), hidden), seconds: took };
      }
      // From then on, the prompt also shows the alerts about the faults that the trial causes.
      const started = shown.findIndex((line) => line.endsWith("$ nonet start"));
      const faults = [...shown.slice(0, started), ...shown.slice(-1)].filter((line) =>
        /npm (warn|error)|warning|error(?! +none)|EACCES|not found|^ *[✗!] |^\[[1-9]\d*\] /i.test(line),
      );
      // Once more, with a warm cache.
      await answer(shellPrompt, `cd; rm -r .local/lib .local/bin; TIMEFORMAT='processor %U %S'; time ${commands[0]}`);
      await waitFor(shellPrompt);
      const seconds = /^processor (\S+) (\S+)$/m.exec(readScreen().join("\n"))?.slice(1).map(Number) ?? [];
      const sizes = execFileSync("du", ["-sm", "--exclude=node", ".local/lib"], { cwd: home, encoding: "utf8" });
      const install = {
        mb_beside_node: Number.parseInt(sizes, 10),
        cpu_seconds: seconds.reduce((sum, one) => sum + one, 0),
      };
      return { faults, install, seconds: steps };
    } finally {
      console.error([...readScreen(), ...slack.messages("C0OPS").map(({ text }) => `#ops: ${text}`)].join("\n"));
      await shell.close();
      await authority.close();
      await lab.remove();
      rmSync(home, { recursive: true });
    }
  }

  const failed: string[] = [];
  for (const user of users.length > 0 ? users : ["root", "nobody"]) {
    const found = await follow(user);
    console.log(JSON.stringify({ trial: "quickstart", user, ...found, at: new Date() }));
    if (found.faults.length > 0) failed.push(user);
  }
  rmSync(packed, { recursive: true });
  if (failed.length > 0) throw new Error(`The quick start has faults for ${failed.join(" and ")}.`);
}

/**
 * `npm run trial -- quickstart [USER…]`: types the commands of the quick start's numbered steps into a shell, as root and as an ordinary
 * user, with Enter for every question that has a default. That must end with backups, and with a WordPress that no stranger could install.
 * A second `nonet init` then adds a shop and the stand-in of Slack, for a first day in the small lab. A line of JSON for each user lists what
 * looked like a fault, and says how large the installation is and how much processor time it took. The last step needs systemd,
 * and is left to the trial `service`.
 *
 * With `--account`, the installation is followed by the trial that `docs/start/linode-trial.md` begins with. The line then has the seconds of each
 * command, and `--report FILE` keeps the bug report of the last user.
 */
export const quickstart: StandaloneScenario<typeof options> = {
  name: "quickstart",
  happens: "the quick start is followed word for word, as root and as an ordinary user",
  holds: "nothing looks like a fault",
  minutes: 16,
  needs: "lab",
  run: "by name",
  options,
  play,
};

export const firstDay: typeof quickstart = {
  ...quickstart,
  name: "first-day",
  happens: "the quick start is followed word for word, in Slack",
  holds: "demo, build, alert, HTTPS, takeover and restore work",
  minutes: 8,
  run: "release",
  args: ["root"],
};
