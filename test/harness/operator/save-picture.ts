import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { openCamera } from "../chat/screenshots.ts";
import { holdVirtualTime } from "./virtual-time.ts";
import type { Chat } from "./chat.ts";
import type { Offer } from "./player.ts";
import type { Truth } from "./simulated-world.ts";

/** Where a picture goes, and how its files begin. */
export interface PictureName {
  readonly folder: string;
  readonly name: string;
}

/** Saves the end of the channel as a phone shows it, and beside it what a reader should learn from that. */
export const savePicture = ({ folder, name }: PictureName, chat: Chat, truth: Truth, offer: Offer | undefined) =>
  holdVirtualTime(async () => {
    await mkdir(folder, { recursive: true });
    const camera = await openCamera(chat.team, folder, 390);
    try {
      await camera.channel(name, chat.name, chat.channel.read().at(-1)?.id);
    } finally {
      await camera.close();
    }
    const answer = { areVisitorsServed: truth.isServed, wrong: truth.wrong, press: offer?.button.label ?? null };
    await writeFile(join(folder, `${name}-${chat.name}.json`), `${JSON.stringify(answer)}\n`);
  });
