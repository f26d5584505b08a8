import { runInVirtualTime } from "./virtual-time.ts";
import type { ChatName } from "./chat.ts";
import { formatBlow, type Blow } from "./draw.ts";
import { openSimulatedStage } from "./simulated-stage.ts";

interface Options {
  readonly chat: ChatName;
  readonly minutes: number;
  readonly release: string | undefined;
  /** Whether the transcripts of seeds that pass are printed too. */
  readonly isVerbose: boolean;
  /** The folder for pictures of the channel. */
  readonly pictures: string | undefined;
}

/** Prints a line of JSON for each seed, and on the error output the transcript of one that fails. Returns whether all have passed. */
export const playSeeds = (
  seeds: readonly { readonly seed: number | null; readonly blows: readonly Blow[] }[],
  { chat, minutes, release, isVerbose, pictures }: Options,
): Promise<boolean> =>
  runInVirtualTime(async () => {
    const stage = await openSimulatedStage(chat, release);
    // Only this clock is still the real one.
    const deadline = process.uptime() + minutes * 60;
    let haveAllPassed = true;
    try {
      for (const [at, { seed, blows }] of seeds.entries()) {
        if (process.uptime() > deadline) break;
        const picture = pictures === undefined ? undefined : { folder: pictures, name: String(seed ?? `given-${at}`) };
        const { violations, transcript } = await stage.play(blows, picture);
        const [ok, faults] = [violations.length === 0, blows.map(formatBlow).join("; ")];
        if (!ok || isVerbose) console.error([`\nseed ${seed ?? "by hand"}: ${faults}`, ...transcript].join("\n"));
        console.log(JSON.stringify({ trial: "sequences", chat, seed, ok, violations, faults }));
        haveAllPassed &&= ok;
      }
    } finally {
      await stage.close();
    }
    return haveAllPassed;
  });
