import { parseArgs } from "node:util";
import { z } from "zod";
import { badUsage, formatCommandLine } from "#core/command/command-line.ts";
import { submitInTerminal } from "#chat/console/ask-in-terminal.ts";
import { connectConsole, submit, type CommandOutcome } from "#chat/console/client.ts";
import { liveCard } from "#chat/console/live-card.ts";
import { terminal } from "#chat/console/prompt.ts";
import { pluralize } from "#core/util/format.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { toErrorJson, toJson, toJsonText } from "#render/json/result.ts";
import { quoteOption, splitProgramArguments } from "./program-arguments.ts";
import { serviceError, serviceUser } from "./service/host.ts";
import { findServiceBot, ownerOf } from "./service/service-bot.ts";
import { machineOwner, readLogin, socketPath, stateDirOf, demoStateDirs } from "#config/state-dir.ts";

/** `npm run nonet -- '/cluster status demo' [--json] [--as USER] [--yes]`: runs one command; 0 if it succeeded. */
export async function main(args: readonly string[]): Promise<number> {
  const { own, program } = splitProgramArguments(args);
  const { values, positionals } = parseArgs({
    args: [...own],
    allowPositionals: true,
    options: { json: { type: "boolean" }, as: { type: "string" }, yes: { type: "boolean" } },
  });
  const text = [...positionals.map(quoteOption), ...(program === undefined ? [] : [program])].join(" ");
  if (text === "") {
    throw new OpsError({
      code: badUsage,
      message: "No command was given.",
      hint: `Try: ${formatCommandLine("run", "/help")}`,
    });
  }
  const json = values.json === true;
  try {
    return await withBot(async (socket, owner) => {
      const run = (line: string) =>
        runCommand(socket, line, { user: values.as ?? owner, login: readLogin(), json, yes: values.yes === true });
      const outcome = await run(text);
      if (json) await printJson(outcome, run);
      return outcome.result.ok ? 0 : 1;
    });
  } catch (error) {
    if (!json) throw error;
    console.log(toErrorJson(error));
    return 1;
  }
}

const serviceHint =
  "The service restarts automatically within seconds. If not, systemctl status nonet says why. If it was stopped, run systemctl start nonet.";

/** systemd starts the service again, not the person who typed. */
function explainLoss(error: unknown): never {
  if (!(error instanceof OpsError) || error.code !== "bot_gone") throw error;
  throw new OpsError({ ...toFailure(error), hint: `${serviceHint} Then run the same command again.`, cause: error });
}

/** Uses the running bot, demo or service; without one, a bot in this process until the command has finished. */
export async function withBot<T>(work: (socket: string, owner: string) => Promise<T>): Promise<T> {
  const stateDir = stateDirOf(process.env);
  for (const folder of [stateDir, ...(await demoStateDirs({ stateDir }))]) {
    const socket = socketPath(folder);
    const running = await connectConsole(socket);
    running?.destroy();
    if (running !== undefined) return work(socket, ownerOf(folder));
  }
  const service = findServiceBot(process.env);
  if (service !== null) {
    const socket = socketPath(service.state);
    const running = await connectConsole(socket);
    running?.destroy();
    if (running === undefined) throw serviceError("The Nonet service is not running.", serviceHint);
    return work(socket, serviceUser).catch(explainLoss);
  }
  // Imported only now: loading a bot takes longer than most commands of a running one.
  const { openConfiguredBot } = await import("#bot/bot.ts");
  const bot = await openConfiguredBot();
  try {
    return await work(socketPath(stateDir), machineOwner);
  } finally {
    await bot.close();
  }
}

export interface CommandOptions {
  /** User of this machine whose rights are used. */
  readonly user: string;
  /** Who logged in to it and types. */
  readonly login: string;
  /** Print no cards. */
  readonly json: boolean;
  /** Approve the plan. */
  readonly yes: boolean;
}

/** Runs a command and prints its card until it has finished. In a terminal, it asks for the approvals that `yes` does not give. */
export async function runCommand(
  socket: string,
  text: string,
  { user, login, json, yes }: CommandOptions,
): Promise<CommandOutcome> {
  const canAsk = process.stdin.isTTY && process.stdout.isTTY;
  if (canAsk && !json && !yes) return submitInTerminal(socket, text, { user, login }, terminal());

  const live = json ? undefined : liveCard(terminal());
  const outcome = await submit(
    socket,
    text,
    { user, login },
    {
      card: (card) => live?.show(card),
      ask: (card) => {
        if (yes) return Promise.resolve(card.question?.approveWith ?? "yes");
        throw new OpsError({
          code: "needs_approval",
          message: `This needs an approval: ${card.question?.text ?? ""}`,
          hint: "Answer at the bot's prompt, or add --yes to the command.",
        });
      },
    },
  );
  live?.end(outcome.card);
  return outcome;
}

/** Part of a long list, and the command for the next part. */
const Part = z.object({ records: z.array(z.json()), next: z.string().nullable() });

/** Prints one line of JSON. A list that comes in several answers is printed whole, without ever being whole in memory. */
export async function printJson(
  outcome: CommandOutcome,
  run: (line: string) => Promise<CommandOutcome>,
): Promise<void> {
  let part = Part.safeParse(outcome.result.data).data;
  if (typeof part?.next !== "string") return console.log(toJson(outcome));
  let count = 0;
  process.stdout.write('{"records":[');
  while (part !== undefined) {
    process.stdout.write(part.records.map((record) => `${count++ === 0 ? "" : ","}${toJsonText(record)}`).join(""));
    part = part.next === null ? undefined : Part.parse((await run(part.next)).result.data);
  }
  console.log(`],"ok":true,"verdict":"${pluralize(count, "record")}","next":null}`);
}
