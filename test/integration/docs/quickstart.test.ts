// @module-tag ci
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { submit } from "#chat/console/client.ts";
import type { Card } from "#core/cards/card.ts";
import { demoConfigFor, openDemoEnvironment } from "#packages/demo/src/environment.ts";
import { liveConfig } from "#config/reload.ts";
import { loadConfig } from "#config/config.ts";
import { openBot } from "#bot/bot.ts";
import { simulatedAccess } from "#packages/demo/src/simulated-access.ts";
import { machineOwner, socketPath } from "#config/state-dir.ts";
import { cardLines } from "#render/terminal.ts";

const page = await readFile(new URL("../../../docs/start/quickstart.md", import.meta.url), "utf8");

it("the first command of the quick start prints what the page shows", { timeout: 120_000 }, async () => {
  const [, command = "", shown = ""] = /^nonet> ([^\n]+)\n(.*?)^```$/ms.exec(page) ?? [];
  // The question is the prompt's own, and figures differ each time.
  const lines = shown.split("\n").filter((line) => !/^ *(…|Type .*|)$/.test(line));
  expect(lines.length).toBeGreaterThan(2);
  const folder = await mkdtemp(join(tmpdir(), "nonet-quickstart-"));
  const environment = await openDemoEnvironment(true, () => undefined);
  const config = await loadConfig({ NONET_CONFIG: "/dev/null", NONET_STATE_DIR: folder });
  const bot = await openBot(
    await liveConfig(() => Promise.resolve({ ...config, ...demoConfigFor(environment) })),
    simulatedAccess,
  );
  try {
    const printed: string[] = [];
    const print = (card: Card) => void printed.push(...cardLines(card, { width: 400, color: false, now: Date.now() }));
    const approve = (card: Card) => Promise.resolve(card.question?.approveWith ?? "");
    for (const text of ["/cluster build demo", command]) {
      printed.length = 0;
      const { card } = await submit(socketPath(folder), text, machineOwner, { card: print, ask: approve });
      print(card);
    }
    for (const line of lines) expect(printed.join("\n")).toContain(line.trim());
  } finally {
    await bot.close();
    await environment.remove();
    await rm(folder, { recursive: true, force: true });
  }
});
