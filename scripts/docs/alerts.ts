import { mkdir, mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { faults, playScene } from "#test/harness/alerts/scenes.ts";
import { start } from "#test/harness/alerts/stage.ts";
import { openCardCamera } from "#test/harness/chat/card-camera.ts";
import { noticeCard } from "#core/cards/notice-card.ts";
import { openSqlite } from "#store/sql/sqlite.ts";
import { toPlain } from "#core/util/text.ts";

// `npm run docs:alerts -- FOLDER [KIND…]` saves every kind of alert and its all-clear, as both chats show them on a phone, and prints
// what each picture should convey. The names of the files give nothing away.
const [folder = join(tmpdir(), "nonet-alerts"), ...only] = process.argv.slice(2);
await mkdir(folder, { recursive: true });
await using state = await mkdtempDisposable(join(tmpdir(), "nonet-"));
const store = openSqlite(state.path, () => undefined);
const camera = await openCardCamera(folder, start);
try {
  console.log(`Pictures in ${folder}: “a” is the alert, “b” its all-clear.\n`);
  console.log("| number | kind | wrong | visitors | button | all-clear |\n|---|---|---|---|---|---|");
  for (const [index, [kind, fault]] of Object.entries(faults).entries()) {
    if (only.length > 0 && !only.includes(kind)) continue;
    const { alert, allClear } = await playScene(store, fault);
    const [number, open, over] = [String(index + 1).padStart(2, "0"), noticeCard(alert), noticeCard(allClear)];
    await camera.save(`${number}a`, open);
    await camera.save(`${number}b`, over);
    console.log(
      `| ${[number, kind, alert.title, toPlain(open.impact), open.actions[0]?.label, over.title].join(" | ")} |`,
    );
  }
} finally {
  await camera.close();
  await store.close();
}
