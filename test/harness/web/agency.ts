import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AccessConfig } from "#auth/access-config.ts";
import { openBot, type Bot } from "#bot/bot.ts";
import { readConfig, type Config } from "#config/config.ts";
import { commands } from "#config/registry/registry.ts";
import { liveConfig } from "#config/reload.ts";
import { Blueprint } from "#core/cluster/cluster.ts";
import { webCaller } from "#core/command/caller.ts";
import { isFinished, type RunView } from "#core/run/run-events.ts";
import { demoConfigFor } from "#packages/demo/src/environment.ts";
import { openQuickEnvironment } from "../bot/quick-environment.ts";
import { faultyAccess, noFaults, type NodeFaults } from "../two-chats/faults.ts";
import { openTeam, teamEnvironment, teamFile, type Team } from "../two-chats/people.ts";
import { inSlack } from "./harness.ts";
import { plainText } from "#core/util/text.ts";

const fromGit = (name: string) => ({ git: `https://git.example.org/${name}.git` });
const sites = [
  { name: "shop", domains: ["shop.example.org"], source: fromGit("shop") },
  { name: "zebra", domains: ["stripes.example.org"], source: fromGit("zebra") },
  { name: "quokka", domains: ["island.example.org"] },
];

const roleFor = (site: string, allow: string) => [{ allow: [allow], where: { site: [site] } }];

/** alice is an admin. bob may use all commands of shop, carol sees its status, dave may use every command for it, and erin has zebra. */
const access = {
  people: [
    { name: "alice", slack: "U0ALICE", roles: ["admin"] },
    { name: "bob", slack: "U0BOB", roles: ["shop-owner"] },
    { name: "carol", slack: "U0CAROL", roles: ["shop-reader"] },
    { name: "dave", console: "dave", roles: ["shop-anything"] },
    { name: "erin", console: "erin", roles: ["zebra-owner"] },
  ],
  roles: {
    "shop-owner": roleFor("shop", "site *"),
    "shop-reader": roleFor("shop", "site status"),
    "shop-anything": roleFor("shop", "*"),
    "zebra-owner": roleFor("zebra", "site *"),
  },
  channels: [{ name: "ops", slack: "C0OPS" }],
};

/** A complete bot with Slack and a web console. Its simulated cluster `demo` serves the sites of several customers. */
export interface AgencyHarness extends Pick<Team, "slack" | "slackCard" | "discord" | "close"> {
  readonly bot: Bot;
  readonly url: string;
  readonly faults: NodeFaults;
  linkFor(person: string): Promise<string>;
  /** Starts a command as alice. Returns the id of its run. */
  start(line: string): Promise<string>;
  /** Waits until a run, as alice sees it, fulfils the condition. */
  until(runId: string, condition: (run: RunView) => boolean): Promise<RunView>;
  /** Waits for the end of a run, whose plans and questions alice approves. */
  finish(runId: string): Promise<RunView>;
}

export async function openAgencyHarness(): Promise<AgencyHarness> {
  const [environment, team] = await Promise.all([openQuickEnvironment(), openTeam()]);
  const stateDir = await mkdtemp(join(tmpdir(), "nonet-agency-"));
  const file = join(stateDir, "nonet.yaml");
  await writeFile(file, JSON.stringify(teamFile));
  const demo = demoConfigFor(environment);
  const config: Config = {
    ...(await readConfig({ NONET_CONFIG: file, ...teamEnvironment(team) }, commands)),
    stateDir,
    ...demo,
    clusters: demo.clusters.map((cluster) => Blueprint.parse({ ...cluster, sites })),
    accessConfig: AccessConfig.parse(access),
    web: { url: null, host: "127.0.0.1", port: 0, channel: null },
  };
  const faults = noFaults();
  const bot = await openBot(await liveConfig(() => Promise.resolve(config)), faultyAccess(environment.access, faults));
  await bot.listen();
  const { api } = bot;
  const alice = webCaller("alice");

  const harness: AgencyHarness = {
    ...team,
    bot,
    url: bot.webUrl ?? "",
    faults,
    async linkFor(person) {
      const { slack } = access.people.find(({ name }) => name === person) ?? {};
      const caller = slack === undefined ? ({ via: "console", id: person, channel: null } as const) : inSlack(slack);
      const submitted = await api.submit("/console link", caller);
      if (submitted.kind !== "answer") throw new Error("no answer");
      return submitted.card.text ?? "";
    },
    async start(line) {
      const submitted = await api.submit(line, alice);
      if (submitted.kind !== "run") throw new Error(`${line}: ${plainText(submitted.card.verdict)}`);
      return submitted.runId;
    },
    async until(runId, condition) {
      for (;;) {
        const changed = Promise.withResolvers<void>();
        const stop = api.watch(changed.resolve);
        const run = await api.getRun(runId, alice);
        if (!condition(run)) await changed.promise;
        stop();
        if (condition(run)) return run;
      }
    },
    async finish(runId) {
      for (;;) {
        const run = await harness.until(runId, (view) => isFinished(view) || view.state === "waiting");
        if (isFinished(run)) return run;
        await api.answer(runId, alice, run.approval?.risk === "dataloss" ? "demo" : "yes");
      }
    },
    async close() {
      await bot.close();
      await team.close();
      await environment.remove();
      await rm(stateDir, { recursive: true, force: true });
    },
  };
  // zebra stays closed, as every new site is.
  const setUp = ["/cluster build demo", "/site deploy demo shop", "/site resume demo shop", "/site resume demo quokka"];
  for (const line of setUp) {
    const { failure } = await harness.finish(await harness.start(line));
    if (failure !== null) throw new Error(`${line}: ${failure.message}`);
  }
  return harness;
}
