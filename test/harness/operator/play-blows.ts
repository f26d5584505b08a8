import { setTimeout } from "node:timers/promises";
import type { Channel } from "./channel.ts";
import type { Violation } from "./checks.ts";
import { chooseCommand, type Blow } from "./draw.ts";
import { createJudge } from "./judge.ts";
import { createPlayer, listOffers, type Offer } from "./player.ts";
import type { Screen } from "./screens.ts";
import type { World } from "./simulated-world.ts";
import { recordTranscript } from "./transcript.ts";

/** Rounds of monitoring for which a broken cluster may be without a button. */
const roundsWithoutOffer = 12;
/** A button that is pressed so often in the same state leads in a circle. */
const circlePresses = 3;

export interface Outcome {
  readonly violations: readonly Violation[];
  readonly transcript: readonly string[];
}

/**
 * Lets the faults fall at their moments, while the player repairs what the channel offers.
 * @param beforeFirstPress gets the button that the player has chosen, if there is any
 */
export async function playBlows(
  world: World,
  channel: Channel,
  readScreens: () => Promise<Screen[]>,
  blows: readonly Blow[],
  beforeFirstPress?: (offer: Offer | undefined) => Promise<void>,
): Promise<Outcome> {
  const transcript = recordTranscript(channel);
  const judge = createJudge(world, channel, readScreens, transcript);
  const player = createPlayer(channel, transcript.note);
  const presses: string[] = [];
  const isHealthy = async () => (await world.readTruth()).wrong.length === 0;

  async function inflict({ fault, target }: Blow): Promise<void> {
    if (fault !== "drain") return judge.strike(fault, target);
    for (const node of await world.findNodes(target)) {
      transcript.note(`alice drains ${node}`);
      await channel.type("/node drain", { cluster: "demo", node, reason: "maintenance" });
      await channel.waitFor(60, () => player.findQuestion() !== undefined);
      await player.finishRuns();
    }
  }

  /** The player's next button; none where the way ends, or goes in a circle. */
  async function findWayOut(): Promise<Offer | undefined> {
    await judge.judgeBroken();
    for (let round = 0; round < roundsWithoutOffer && player.chooseOffer() === undefined; round += 1)
      await world.waitForRound();
    const offer = player.chooseOffer();
    if (presses.length === 0) await beforeFirstPress?.(offer);
    const state = (await world.readTruth()).wrong.join(", ");
    if (offer === undefined) {
      judge.record({ code: "dead_end", detail: `no button for ${state}` });
      return undefined;
    }
    const press = `[${offer.button.label}] for ${state}`;
    presses.push(press);
    if (presses.filter((one) => one === press).length < circlePresses) return offer;
    judge.record({ code: "circle", detail: press });
    return undefined;
  }

  /** Follows a button to the end of its run. It is refused if that fails before it has changed anything, with no new fault to blame. */
  async function follow(offer: Offer, whenAsked?: () => Promise<void>): Promise<void> {
    const listAll = () => [...channel.read(), ...channel.readAnswers()];
    const earlier = new Set(listAll().map(({ id }) => id));
    const [changes, faults] = [world.countChanges(), judge.countFaults()];
    const isAnswered = await player.take(offer);
    if (player.findQuestion() !== undefined) await whenAsked?.();
    await player.finishRuns();
    if (world.countChanges() > changes || judge.countFaults() > faults) return;
    const shown = (await world.isLastRunReading()) ? channel.readAnswers() : listAll();
    const refusal = shown.find(({ id, sign }) => sign === "failure" && !earlier.has(id));
    if (isAnswered && refusal === undefined) return;
    const answer = refusal?.lines.slice(0, 2).join(" | ") ?? "no answer";
    judge.record({ code: "refused_button", detail: `[${offer.button.label}]: ${answer}` });
  }

  /** Returns whether the cluster has become healthy. */
  async function repair(): Promise<boolean> {
    while (!(await isHealthy())) {
      const offer = await findWayOut();
      if (offer === undefined) return false;
      await follow(offer);
    }
    return true;
  }

  /** Strikes while the player's next repair asks or runs, or else a command. Returns whether the play can go on. */
  async function strikeAtRun(blow: Blow): Promise<boolean> {
    let hasStruck = false;
    const strike = async () => {
      hasStruck = true;
      if (blow.moment === "run") await player.approve();
      else await inflict(blow);
      await setTimeout(blow.seconds * 1000);
      if (blow.moment === "run") await inflict(blow);
    };
    while (!hasStruck && !(await isHealthy())) {
      const offer = await findWayOut();
      if (offer === undefined) return false;
      await follow(offer, strike);
    }
    if (hasStruck) return true;
    transcript.note(`alice types ${chooseCommand(blow)}`);
    await channel.type(chooseCommand(blow));
    await channel.waitFor(60, () => player.findQuestion() !== undefined);
    await strike();
    await player.finishRuns();
    return true;
  }

  async function strikeAtMoment(blow: Blow): Promise<boolean> {
    const { moment, seconds } = blow;
    if (moment === "approval" || moment === "run") return strikeAtRun(blow);
    if (moment === "open") await judge.judgeBroken();
    if ((moment === "repaired" || moment === "all-clear") && !(await repair())) return false;
    if (moment === "all-clear") await judge.judgeHealthy();
    if (seconds > 0) await setTimeout(seconds * 1000);
    await inflict(blow);
    return true;
  }

  /** A build that a fault has stopped half-way rightly keeps its button. That has to work, and to go afterwards. */
  async function resumeBuild(): Promise<void> {
    const offers = channel.read().flatMap(listOffers);
    const offer = offers.findLast(
      ({ message, button }) => button.id.startsWith("resume:") && message.lines[0]?.includes("/cluster build"),
    );
    if (offer === undefined) return;
    await follow(offer);
    await judge.waitUntilQuiet();
  }

  let goesOn = true;
  for (const blow of blows) goesOn &&= await strikeAtMoment(blow);
  if (goesOn && (await repair())) {
    await judge.waitUntilQuiet();
    await resumeBuild();
    await judge.judgeHealthy();
  }
  await judge.waitForScreens();
  return { violations: judge.violations, transcript: transcript.lines };
}
