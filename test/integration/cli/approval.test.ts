// @module-tag full
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { loadConfig } from "#config/config.ts";
import { readLogin } from "#config/state-dir.ts";
import { consoleCaller } from "#core/command/caller.ts";
import { openBotOnSimulatedNodes, type SimulatedBot } from "#test/harness/bot/simulated-bot.ts";
import { pollUntil } from "#test/harness/poll-until.ts";
import { noPty, openPty } from "#test/harness/cli/terminal.ts";

const main = join(import.meta.dirname, "../../../src/main.ts");
const source = { git: "https://git.example.org/shop.git" };
const sites = ["shop", "wiki"].map((name) => ({ name, domains: [`${name}.example.org`], source, editable: true }));
/** Alice is whoever runs the test. */
const accounts = { alice: readLogin(), bob: "account-of-bob" };
const [alice, bob] = [consoleCaller(accounts.alice), consoleCaller(accounts.bob)];
const asksForYes = "Only “yes” approves this";
const waits = "Waiting for the approval of another person";

describe.skipIf(noPty !== null)("nonet in a terminal", () => {
  let folder: string;
  let simulated: SimulatedBot;

  async function startAs(caller: typeof alice, line: string): Promise<string> {
    const submitted = await simulated.bot.api.submit(line, caller);
    return submitted.kind === "run" ? submitted.runId : "";
  }
  const listOpenRuns = async () => (await simulated.bot.api.getOverview(alice)).runs;
  const approveAsBob = async () => simulated.bot.api.answer((await listOpenRuns())[0]?.id ?? "", bob, "yes");

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "nonet-approval-"));
    const people = Object.entries(accounts).map(([name, account]) => ({ name, roles: ["admin"], console: account }));
    writeFileSync(join(folder, "nonet.yaml"), JSON.stringify({ people, breakGlass: true }));
    const { accessConfig } = await loadConfig({ NONET_CONFIG: join(folder, "nonet.yaml") });
    simulated = await openBotOnSimulatedNodes(folder, { sites }, { accessConfig });
    const build = await startAs(alice, "/cluster build demo");
    await pollUntil("the build asks", async () => (await listOpenRuns())[0]?.state === "waiting");
    await approveAsBob();
    await pollUntil("the build is done", async () => (await simulated.bot.api.getRun(build, alice)).state === "done");
  });
  afterAll(async () => {
    await simulated.close();
    rmSync(folder, { recursive: true });
  });

  /** Types a line in alice's shell, which then prints its exit status. */
  function open(line: string) {
    const shell = `trap : INT; NONET_STATE_DIR="$0" "$1" "$2" run --as ${accounts.alice} ${line}; echo "status $?"; read -r rest`;
    const pty = openPty(["sh", "-c", shell, folder, process.execPath, main], 200);
    onTestFinished(() => pty.close());
    const shows = (text: string, times = 1) => pty.until((screen) => screen.join("\n").split(text).length > times);
    return {
      ...pty,
      shows,
      async endsWith(status: number) {
        await shows(`status ${status}`);
        expect(await listOpenRuns()).toEqual([]);
        return (await simulated.bot.api.getOverview(alice)).ended[0]?.state;
      },
    };
  }

  test.each([
    ["yes", "yes\r", 0, "done"],
    ["y", "y\r", 1, "rejected"],
    ["an empty line", "\r", 1, "rejected"],
    ["the end of the input", "\u0004", 1, "rejected"],
    ["Ctrl-C", "\u0003", 1, "rejected"],
  ])("shows the plan, and takes %s", async (_name, keys, status, state) => {
    const terminal = open("site deploy demo shop");
    await terminal.shows("Deploys main of");
    await terminal.shows("Your answer:");
    terminal.type(keys);
    expect(await terminal.endsWith(status)).toBe(state);
  });

  test("rejects the plan when the terminal is closed", async () => {
    const terminal = open("site deploy demo shop");
    await terminal.shows("Your answer:");
    await terminal.close();
    await expect.poll(listOpenRuns).toEqual([]);
  });

  test("cancels its run at Ctrl-C before the plan is there", async () => {
    await startAs(bob, "/lock demo maintenance");
    const terminal = open("site deploy demo shop");
    await terminal.shows("locked");
    terminal.type("\u0003");
    expect(await terminal.endsWith(1)).toMatch(/cancelled|rejected/);
    await startAs(bob, "/unlock demo");
  });

  test("waits for another person, whatever key is hit meanwhile", async () => {
    const terminal = open("site pause demo shop 1h Moving");
    await terminal.shows(waits);
    terminal.type("yes\r");
    await terminal.shows(waits, 2);
    await approveAsBob();
    expect(await terminal.endsWith(0)).toBe("done");
  });

  test("takes a break-glass approval", async () => {
    const terminal = open("site pause demo shop 2h Moving");
    await terminal.shows(waits);
    terminal.type("break-glass the shop leaks orders\r");
    expect(await terminal.endsWith(0)).toBe("done");
  });

  test("asks in the middle of a run", async () => {
    const terminal = open("site deploy demo wiki htaccess");
    await terminal.shows(asksForYes);
    terminal.type("yes\r");
    await terminal.shows("Switch wiki to Apache and deploy?");
    await terminal.shows(asksForYes, 2);
    terminal.type("yes\r");
    expect(await terminal.endsWith(0)).toBe("done");
  });

  test("wants the cluster's name where data is deleted, and then a second person", async () => {
    const refused = open("cluster destroy demo");
    await refused.shows("Only “demo” approves this");
    refused.type("yes\r");
    expect(await refused.endsWith(1)).toBe("rejected");

    const terminal = open("cluster destroy demo");
    await terminal.shows("Only “demo” approves this");
    terminal.type("demo\r");
    await terminal.shows(waits);
    terminal.type("no\r");
    expect(await terminal.endsWith(1)).toBe("rejected");
  });

  test.each(["--json", "</dev/null"])("does not ask with %s", async (ending) => {
    const terminal = open(`site deploy demo shop ${ending}`);
    await terminal.shows("add --yes");
    await terminal.shows("status 1");
    for (const { id } of await listOpenRuns()) await simulated.bot.api.cancel(id, alice);
    await expect.poll(listOpenRuns).toEqual([]);
  });
});
