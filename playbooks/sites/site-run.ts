import { ownSite } from "#core/run/site-scope.ts";
import { z } from "zod";
import { ClusterName, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { findNearest } from "#core/command/words.ts";
import { MistakeError } from "#core/command/mistake-error.ts";
import { describeProgram, programs, readProgram, type ProgramCall } from "#core/command/program-line.ts";
import { ProgramLine, SecretText } from "#core/command/program-option.ts";
import { readCommand, SiteName, type HostedSite } from "#core/settings/hosted-site.ts";
import { playbook, type Run } from "#core/run/playbook.ts";
import { copyDays, riskOfLoss, type Consequence } from "#core/run/risk-of-loss.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinWithOr } from "#core/util/format.ts";
import { servedCode } from "#features/hosting/sites/ops/site-folders.ts";
import { wpCli } from "#features/hosting/sites/ops/wp-cli.ts";
import { chooseWebServer } from "../steps/web/ask-web-server.ts";
import {
  copyBeforeCommands,
  describeRestore,
  describeSafetyCopy,
  nameTime,
  offerSafetyCopy,
  type SafetyCopy,
} from "./steps/copy-before-commands.ts";
import { joinLines } from "../steps/join-text.ts";
import { loadCluster } from "../steps/load-cluster.ts";
import { describeProgramEnd, triedToWrite } from "./steps/describe-program-end.ts";
import { runInSite } from "./steps/run-in-site.ts";
import { requireProgram, runReadOnly, runWriting, stallSeconds } from "./steps/run-program.ts";
import { nameCopyStep } from "./steps/site-copies.ts";
import { findSite, loadSite, loadSiteDescription } from "./steps/site-releases.ts";

/** Runs a program or a declared command as the site's own user, on one web server. */
export const siteRun = playbook({
  name: "site run",
  summary: "Run artisan, wp, drush, php, sql or a declared command in a site",
  access: "operator",
  hasPrivateResult: true,
  input: z.object({ cluster: ClusterName, site: SiteName, command: ProgramLine, secret: SecretText.optional() }),
  risk: "reversible",
  onlyReads: ({ command }) => readProgram(command)?.mayWrite === false,
  scope: ownSite(),
  // A build installs the sandbox and the account of read-only commands.
  needsBuild: () => true,

  async checkInput(services, { cluster, site, command }) {
    findCommand(cluster, await loadSiteDescription(services, cluster, site), command);
  },

  async plan(context, { cluster: name, site: wanted, command }) {
    const site = findSite(await loadCluster(context.services, name), wanted);
    const { text, effect, call } = findCommand(name, site, command);
    const place = call?.program === "sql" ? `on the database of ${site.name}` : `in ${site.name}, on one web server`;
    const safetyCopy = effect === "may delete" ? ` ${describeSafetyCopy(context, site)}` : "";
    const change = { field: "run", have: null, want: text };
    return {
      summary: `Runs “${text}” ${place}, with write access.${safetyCopy}`,
      risk: riskOfLoss(effect, copyDays.beforeCommands),
      impact: impacts[effect],
      ...(call?.program === "wp" && {
        explanation: [`The web server downloads WP-CLI ${wpCli.version} first, unless it already has it.`],
      }),
      ...(effect === "may delete" && {
        losses: [
          { kind: "rows", site: site.name, hasFurtherDatabases: true, isPossible: true },
          { kind: "files", site: site.name, isPossible: true },
        ],
      }),
      changes: [{ node: "web", operation: "site", key: site.name, changes: [change] }],
    };
  },

  async run(run, input) {
    const { cluster: name, command } = input;
    const { cluster, site } = await loadSite(run.services, input);
    const found = findCommand(name, site, command);
    const { call } = found;
    const again = { command: `/site run ${name} ${site.name} ${command}`, label: "Run it again" };

    if (call?.mayWrite === false) {
      const end = await runReadOnly(run, { cluster, site, call });
      const write = {
        command: `/site run ${name} ${site.name} write ${command}`,
        label: "Run it with write access",
        isOptional: !triedToWrite(end),
      };
      return { ...describeProgramEnd(site.name, call, end), next: [write] };
    }

    const web = await chooseWebServer(run, cluster, site.name);
    if (call !== undefined) await requireProgram(run, { cluster, site, call }, web);
    const makeCopy = async () => {
      const time = await nameCopyStep(run, () => nameTime(run.services.clock.now()));
      return copyBeforeCommands(run, cluster, web, { site, time, what: found.text });
    };
    const { copy, isAllowed, note }: SafetyCopy =
      found.effect === "may delete" ? await makeCopy() : { copy: null, isAllowed: true };
    if (!isAllowed) {
      const verdict = `The command did not run, because the data of ${site.name} could not be copied first`;
      return { ok: false, verdict, next: [again] };
    }

    const result =
      found.call === undefined
        ? await runDeclared(run, cluster, web, site, { name: command, words: found.words })
        : describeProgramEnd(site.name, found.call, await runWriting(run, { cluster, site, call: found.call }, web));
    const undo = copy === null ? [] : [offerSafetyCopy(cluster, site, copy, "Undo it")];
    return {
      ...result,
      text: joinLines(result.text, copy !== null && describeRestore(cluster, site, copy), note),
      next: result.ok ? undo : [again, ...undo],
    };
  },
});

async function runDeclared(
  run: Run,
  cluster: Cluster,
  web: Node,
  site: HostedSite,
  { name, words }: { readonly name: string; readonly words: readonly string[] },
) {
  const task = {
    site: site.name,
    seconds: stallSeconds,
    isWatched: true,
    hasSiteSettings: true,
    hasPrivateOutput: true,
    folder: servedCode(site),
    words,
  };
  const { ok, output } = await runInSite(run, cluster, web, { name: "run", title: `Run “${name}”` }, task);
  return { ok, verdict: `The command “${name}” ${ok ? "succeeded" : "failed"} in ${site.name}`, text: output };
}

/** Worst effect of a declared command, by its risk. */
const effects = { reversible: "keeps", outage: "interrupts", dataloss: "may delete" } as const satisfies Record<
  ReturnType<typeof readCommand>["risk"],
  Consequence
>;
type Effect = (typeof effects)[keyof typeof effects];

const impacts: Readonly<Record<Effect, string>> = {
  keeps: "The command is declared as reversible, so no copy is made.",
  interrupts: "The command is declared as one that may interrupt the site. No copy is made.",
  "may delete": "Nonet cannot tell what the command does; if it deletes data, you can restore the data from the copy.",
};

/** What a line runs: a program, or the words of a declared command. */
type FoundCommand = { readonly text: string; readonly effect: Effect } & (
  | { readonly call: ProgramCall }
  | { readonly call?: undefined; readonly words: readonly string[] }
);

/** @throws OpsError `no_such_site_command`, or `no_such_program` for `wp` in a site that is not WordPress */
function findCommand(cluster: string, { name, app, commands }: HostedSite, wanted: string): FoundCommand {
  const state = "Nothing was changed.";
  const call = readProgram(wanted);
  if (call?.program === "wp" && app !== "wordpress") {
    throw new OpsError({
      code: "no_such_program",
      message: `Only WordPress sites have wp, and the application of ${name} is ${app}.`,
      state,
      hint: `If it is a WordPress site, run /site change ${cluster} ${name} app=wordpress.`,
    });
  }
  if (call !== undefined) return { call, text: describeProgram(call), effect: "may delete" };

  const command = Object.hasOwn(commands, wanted) ? commands[wanted] : undefined;
  if (command !== undefined) {
    const { run: words, risk } = readCommand(command);
    return { words, text: words.join(" "), effect: effects[risk] };
  }

  const known = Object.keys(commands);
  throw new MistakeError({
    code: "no_such_site_command",
    message: `${name} has no command ${wanted}.`,
    state,
    hint: `Its commands: ${known.join(", ") || "none"}. You can also run ${joinWithOr(programs)} with arguments, such as “artisan list”.`,
    next: findNearest(wanted, known).map((label) => ({ command: `/site run ${cluster} ${name} ${label}`, label })),
  });
}
