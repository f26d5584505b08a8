import { setTimeout } from "node:timers/promises";
import { visitEveryMs } from "#bot/background-work.ts";
import type { Bot } from "#bot/bot.ts";
import { commands } from "#config/registry/registry.ts";
import type { SubmitResult } from "#core/command/bot-api.ts";
import { findCommand } from "#core/command/parser.ts";
import type { PlainResult } from "#core/run/playbook.ts";
import { OpsError } from "#core/util/errors.ts";
import { tickMs } from "#monitor/monitor.ts";
import { ClientRefusal } from "#packages/fake-discord/src/refusal.ts";
import { finishCommand, openSession, type Session } from "#test/harness/tour/session.ts";
import { useAllCommands } from "#test/harness/tour/tour.ts";
import { withCertificates } from "./certificates.ts";
import { interfaces, type InterfaceName } from "./interfaces.ts";
import { createMeter, type Cost } from "./meter.ts";

export interface Setting {
  readonly via: InterfaceName;
  readonly sites: number;
  readonly webs: number;
}

/** One line of the tour. */
export interface Sample extends Setting, Cost {
  readonly command: string;
  readonly isOfOneSite: boolean;
  readonly outcome: "done" | "failed" | "refused";
  /** Why it is not `done`. */
  readonly reason?: string;
}

/** Static sites are open from the start, so runs must keep them up. The others have PHP and a database. */
const listMoreSites = (count: number) =>
  Array.from({ length: count - 1 }, (_, index) => ({
    name: `site${index}`,
    domains: [`site${index}.example.org`],
    ...(index % 4 === 3 && { app: "static" }),
  }));

/** Builds a cluster, and types the tour of all commands. @param isWanted picks commands by their name */
export async function playTour(
  setting: Setting,
  isWanted: (command: string) => boolean,
  report: (sample: Sample) => void,
): Promise<void> {
  const meter = createMeter();
  const via = await interfaces[setting.via]();
  const session = await openSession({
    ...via,
    isUnwatched: true,
    webCount: setting.webs,
    moreSites: listMoreSites(setting.sites),
    wrapAccess: (access) => meter.wrapAccess(withCertificates(access)),
  });
  const isLineWanted = (line: string) => isWanted(findCommand(line, commands).command.name);

  const type: Session["type"] = async (line, user = "alice") => {
    if (!isLineWanted(line)) return session.type(line, user);
    const send = await via.prepare(session, line, user);
    let result = "" as PlainResult | string;
    const cost = await meter.measure(session.folder, async () => {
      result = await sendAndFinish(session.getBot(), send);
    });
    const command = findCommand(line, commands).command.name;
    report({
      ...setting,
      command,
      isOfOneSite: / (shop|blog)\b/.test(line),
      ...describeOutcome(result),
      ...cost,
    });
    // The rest of the tour may depend on it.
    return typeof result === "string" ? session.type(line, user) : result;
  };
  try {
    await connectChats(session);
    const fillBuckets = () => session.fillBuckets().then(() => connectChats(session));
    await useAllCommands({ ...session, type, fillBuckets }, isLineWanted);
  } finally {
    await session.close();
    await via.close();
  }
}

/** That also starts monitoring and background jobs, which would add to whichever command is measured. So their loops are halted. */
async function connectChats({ getBot, clock }: Session): Promise<void> {
  const halted = Promise.withResolvers<void>();
  clock.isEndless = (milliseconds) => {
    if (milliseconds === tickMs) halted.resolve();
    return true;
  };
  await Promise.all([getBot().listen(), halted.promise]);
  clock.isEndless = (milliseconds) => milliseconds === visitEveryMs;
}

function describeOutcome(result: PlainResult | string): Pick<Sample, "outcome" | "reason"> {
  if (typeof result === "string") return { outcome: "refused", reason: result };
  return result.ok ? { outcome: "done" } : { outcome: "failed", reason: result.verdict };
}

/** Watches what the interface makes of a line, and approves its run. Returns the result, or why it is refused. */
async function sendAndFinish(bot: Bot, send: () => Promise<void>): Promise<PlainResult | string> {
  const { api } = bot;
  const usual = { ...api };
  const submitted = Promise.withResolvers<SubmitResult>();
  const watch = (answer: Promise<SubmitResult>) => (submitted.resolve(answer), answer);
  api.submit = (...given) => watch(usual.submit(...given));
  api.submitForm = (...given) => watch(usual.submitForm(...given));
  const sent = send();
  // An interface may answer with a form, or refuse by itself.
  sent
    .then(() => setTimeout(10_000, new ClientRefusal("The line does not reach the bot."), { ref: false }))
    .then(submitted.reject, submitted.reject);
  const [answer] = await Promise.allSettled([submitted.promise]);
  Object.assign(api, usual);
  if (answer.status === "fulfilled") return (await Promise.all([finishCommand(bot, answer.value), sent]))[0];

  await Promise.allSettled([sent]);
  const error: unknown = answer.reason;
  if (error instanceof ClientRefusal || error instanceof OpsError) return error.message;
  throw error;
}
