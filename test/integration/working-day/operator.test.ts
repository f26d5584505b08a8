import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { createMessage, inheritSigns, type Button } from "#test/harness/operator/channel.ts";
import { checkLastMessage, checkLeftButtons, type Violation } from "#test/harness/operator/checks.ts";
import { drawBlows, drawnFaults, formatBlow, parseBlow } from "#test/harness/operator/draw.ts";

const trial = join(import.meta.dirname, "../../scenarios/runner/trial.ts");

/** In a process of its own, because virtual time replaces all its clocks. Returns the codes of each seed. */
async function play(...options: readonly string[]) {
  const { lines, transcripts } = await new Promise<{ lines: string[]; transcripts: string }>((resolve) => {
    execFile(process.execPath, [trial, "sequences", ...options], { timeout: 170_000 }, (_failure, output, errors) =>
      resolve({ lines: output.split("\n").filter(Boolean), transcripts: errors }),
    );
  });
  const results = lines.map((line) => JSON.parse(line) as { violations: Violation[] });
  return { codes: results.map(({ violations }) => violations.map(({ code }) => code)), transcripts };
}

test("whoever has only Slack knows the truth, and its buttons lead out", async () => {
  const { codes, transcripts } = await play("--chat", "slack", "--seeds", "1-3");
  expect(codes, transcripts).toEqual([[], [], []]);
});

test("whoever has only Discord knows the truth, and its buttons lead out", { tags: "ci" }, async () => {
  const { codes, transcripts } = await play("--chat", "discord", "--seeds", "4-6");
  expect(codes, transcripts).toEqual([[], [], []]);
});

test("whoever has only Slack leaves a lost region and overlapping faults by buttons", { tags: "ci" }, async () => {
  const plays = [
    "now lose-region region",
    // The power cut is the news, and the boot drops the stray rule.
    "now stray-rule active-db; open+9 power db",
  ];
  const { codes, transcripts } = await play("--chat", "slack", ...plays);
  expect(codes, transcripts).toEqual([[], []]);
});

test("virtual time stands still while a file is read", async () => {
  const program = `
    import { readFile } from "node:fs/promises";
    import { runInVirtualTime } from "#test/harness/operator/virtual-time.ts";
    await runInVirtualTime(async () => {
      const begun = Date.now();
      setInterval(() => {}, 3_600_000);
      for (let count = 0; count < 500; count += 1) await readFile("package.json");
      console.log(String(Date.now() - begun));
    });`;
  const cwd = join(import.meta.dirname, "../../..");
  const { stdout } = await promisify(execFile)(process.execPath, ["--input-type=module", "--eval", program], { cwd });
  expect(stdout).toBe("0\n");
});

test("seeds draw every fault and every moment, in a form that can be played again", async () => {
  const blows = (await Array.fromAsync({ length: 100 }, (_, seed) => drawBlows(seed))).flat();
  expect(new Set(blows.map(({ fault }) => fault))).toEqual(new Set(drawnFaults));
  expect(new Set(blows.map(({ moment }) => moment)).size).toBe(6);
  expect(blows.map(formatBlow).map(parseBlow)).toEqual(blows);
});

const healthy = { isServed: true, active: ["db1"], off: [], wrong: [] };
const degraded = { isServed: true, active: ["db2"], off: ["db1"], wrong: ["power db1"] };
const down = { ...degraded, isServed: false };

test.for([
  ["✓ db1", healthy, undefined],
  ["⚠️ db1", healthy, "false_alarm"],
  ["⚠️ db1", degraded, undefined],
  ["✓ db1", degraded, "false_all_clear"],
  ["✓ db1", { ...healthy, wrong: ["drained db2"] }, undefined],
  ["✓ db1", { ...healthy, wrong: ["left-out db2"] }, "false_all_clear"],
  ["⚠️ db2", degraded, "node_not_named"],
  ["⚠️ db1", down, "outage_not_red"],
  ["<@U0BOB> 🚨 db1", down, undefined],
] as const)("the last message “%s” is judged by the real state (%#)", ([text, truth, code]) => {
  expect(checkLastMessage(createMessage("1", text, []), truth)[0]?.code).toBe(code);
});

test("a mention is good news only if it adds nothing to a good verdict", () => {
  const texts = ["✓ /failover db\nDone.", "<@U0BOB> Done.", "<@U0BOB> Done. But db2 is off."];
  const messages = inheritSigns(texts.map((text) => createMessage(text, text, [])));
  expect(messages.map(({ sign }) => sign)).toEqual(["success", "success", "none"]);
});

test("good news may keep an undo, but no repair", () => {
  const createCard = (label: string) => {
    const button: Button = { id: "next:1:0", label, style: "primary" };
    return createMessage(label, "✓ done", [button]);
  };
  const left = checkLeftButtons([createCard("Undo"), createCard("Rejoin db1")], new Set(["Rejoin db1"]));
  expect(left).toEqual([{ code: "stale_button", detail: "all is well, but “✓ done” offers [Rejoin db1]" }]);
});
