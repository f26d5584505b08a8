import type { RequestedAction } from "#auth/evaluate.ts";
import type { Caller } from "#core/command/caller.ts";
import { commandLineOf } from "#core/cards/run-queue-position.ts";
import type { Command, CommandContext, CommandResult, RunActions, SignInActions } from "#core/command/command.ts";
import { OpsError } from "#core/util/errors.ts";
import type { Json } from "#core/util/json.ts";
import { isId, isListNumber, selectListed } from "#core/command/listed.ts";
import type { Playbook } from "#core/run/playbook.ts";
import { type StartTime, isFinished, type RunView } from "#core/run/run-events.ts";
import { findRun, requireOneMatch, type BotApiContext } from "./context.ts";
import { parseSince } from "#core/command/since.ts";
import { keepSecrets } from "./secret-options.ts";
import { listRunChannels } from "./show-change.ts";
import { findZoneOf } from "./start-time.ts";
import { listPeople } from "./people.ts";
import { createNoticeActions, createReviewActions } from "./notice-actions.ts";
import { docsPath } from "#core/command/command-line.ts";
import { admitAgentRun, issueAgentToken, refuseAgent } from "./agents.ts";
import { maySeeDetails, viewAudit, viewRun } from "./visible-runs.ts";

/** What the code of a command works with, under the rights of the person who uses it. */
export function createCommandContext(
  context: BotApiContext,
  command: Command,
  caller: Caller,
  actor: string,
): CommandContext {
  const { engine, services } = context;
  return {
    actor,
    via: caller.via,
    services,
    release: context.release,
    audit: viewAudit(context, caller),
    people: () => listPeople(context),
    reviews: createReviewActions(context, caller, actor),
    codes: engine.codes,
    get commands() {
      return context.commandsFor(caller);
    },
    runs: createRunActions(context, command, caller, actor),
    notices: createNoticeActions(context, caller, actor),
    signIns: createSignInActions(context, caller, actor),
    issueAgentToken: (agent) => issueAgentToken(context, agent),
    start: (playbook, input) => startRun(context, playbook, input, { caller, actor }),
  };
}

/** Starts a run, with a card in the channels that have to see it. */
export async function startRun<I extends object>(
  context: BotApiContext,
  playbook: Playbook<I>,
  input: I,
  {
    caller,
    actor,
    startTime,
  }: { readonly caller: Caller; readonly actor: string; readonly startTime?: StartTime | undefined },
): Promise<CommandResult> {
  const { name, risk } = playbook;
  const agent = admitAgentRun(caller, playbook);
  const channelRefs = listRunChannels(context, caller, {
    playbook: name,
    cluster: playbook.cluster(input),
    input: input as Json,
    risk,
    actor,
  });
  return { kind: "run", ...(await context.engine.start(playbook, input, actor, channelRefs, startTime, agent)) };
}

function createRunActions(context: BotApiContext, command: Command, caller: Caller, actor: string): RunActions {
  const { commands, engine, services, allow, may } = context;
  const actionFor = (run: RunView, purpose: "see" | "stop" | "repeat"): RequestedAction => {
    if (purpose === "repeat") return getRepeatAction(run, commands);
    return purpose === "see" ? { kind: "see", command, run } : { kind: "stop", run };
  };
  const viewAll = <T extends { readonly runs: readonly RunView[] }>(listed: T): T => ({
    ...listed,
    runs: listed.runs.map((run) => viewRun(context, caller, run)),
  });
  return {
    latest: async (cluster) => viewAll(await engine.latest(cluster)),
    history: async (cluster, text) => {
      const since = parseSince(text, await findZoneOf(context, actor, cluster), services.clock.now());
      return { ...viewAll(await engine.history(cluster, since.at)), since };
    },
    find: async (id, purpose) => {
      const describe = (match: RunView) => `${commandLineOf(match)} by ${match.actor}`;
      const named = await findNamedRuns(engine, id, purpose);
      const visible = named?.filter((match) => purpose === "repeat" || may(caller, actionFor(match, purpose)));
      const run = requireOneMatch("run", id, visible ?? (await engine.beginning(id)), describe);
      allow(caller, actionFor(run, purpose));
      return viewRun(context, caller, run);
    },
    maySeeDetails: (playbook, input) => {
      const { name, risk } = playbook;
      const run = { playbook: name, cluster: playbook.cluster(input), input: input as Json, risk, actor: "" };
      return maySeeDetails(context, caller, run);
    },
    // Rights are checked against the whole run, of which the command may have got only a part.
    cancel: async ({ id }) => engine.cancel(id, allow(caller, actionFor(await findRun(engine, id), "stop"))),
    repeat: async ({ id }, link) => {
      refuseAgent(caller, "Repeating a run");
      const run = await findRun(engine, id);
      const action = actionFor(run, "repeat");
      const person = allow(caller, action);
      if (action.kind === "use")
        await keepSecrets(context, action.command, { input: action.input ?? {}, secrets: new Map() }, person);
      return {
        kind: "run",
        ...(await engine.repeat(run, person, link, listRunChannels(context, caller, { ...run, actor: person }))),
      };
    },
    lock: (cluster, reason) => engine.lock(cluster, actor, reason),
    unlock: (cluster, reason) => engine.unlock(cluster, actor, reason),
  };
}

/** The runs that somebody means with a number in the list or with a cluster; `undefined` for an id. */
async function findNamedRuns(
  engine: BotApiContext["engine"],
  text: string,
  purpose: "see" | "stop" | "repeat",
): Promise<readonly RunView[] | undefined> {
  if (isId(text)) return undefined;
  if (isListNumber(text)) return selectListed(text, (await engine.latest(null)).runs);
  const { runs } = await engine.latest(text === "all" ? null : text);
  const open = runs.filter((run) => !isFinished(run));
  if (purpose === "stop" || (purpose === "see" && open.length > 0)) return open;
  return runs.filter(isFinished).slice(0, 1);
}

/** To repeat a run takes the right to use the command that starts such runs. */
function getRepeatAction({ playbook, input }: RunView, commands: readonly Command[]): RequestedAction {
  const command = commands.find(({ starts }) => starts === playbook);
  if (command === undefined || typeof input !== "object" || input === null) {
    throw new OpsError({ code: "no_such_command", message: `No command starts the playbook ${playbook} any more.` });
  }
  return { kind: "use", command, input };
}

function createSignInActions(
  { authorizer, engine: { signIns }, webUrl }: BotApiContext,
  { via, id, login = id }: Caller,
  actor: string,
): SignInActions {
  return {
    link: async () => {
      const url = webUrl?.() ?? null;
      if (url === null) {
        const hint = `To enable it, add web: to nonet.yaml (${docsPath("bot/web-console.md")}).`;
        throw new OpsError({ code: "no_web_console", message: "The web console is not enabled.", hint });
      }
      // A session that could create links could renew itself for ever.
      if (via === "web") {
        const hint = "For another device, request a link in chat or at the console on the bot's machine.";
        throw new OpsError({ code: "signed_in", message: "You are already signed in.", hint });
      }
      // A link is for the person who types, not for the one whose rights are tried.
      const account = [login, id, actor].find((each) => authorizer.nameOf({ via, id: each }) === actor) ?? id;
      // Browsers do not send what follows #, so the token gets into no log.
      return `${url}/sign-in#${await signIns.issue({ actor, identity: { via, id: account } })}`;
    },
    endAll: () => signIns.endAll(actor),
  };
}
