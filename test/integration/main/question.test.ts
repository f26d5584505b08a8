// @module-tag ci
import { mkdtemp, rm } from "node:fs/promises";
import { createServer, type Server, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { receive, Request, send } from "#chat/console/protocol.ts";
import type { PlainCard } from "#core/cards/card.ts";
import type { Failure } from "#core/util/errors.ts";
import { noPty, openPty, type Pty } from "#test/harness/cli/terminal.ts";
import { sampleQuestion } from "#test/harness/chat/cards.ts";

const runId = "run";
const card = (change: Partial<PlainCard>): PlainCard => ({
  title: "/cluster destroy demo",
  state: "asking",
  verdict: "",
  nextStep: null,
  facts: [["plan", "9 machines to delete"]],
  checklist: [],
  question: sampleQuestion("Delete it? Nobody said yes.", { approveWith: "demo" }),
  table: null,
  text: null,
  diff: [],
  picture: null,
  actions: [],
  startedAt: Date.now(),
  endedAt: null,
  expectedEndAt: null,
  ...change,
});

let folder: string;
let server: Server;
let pty: Pty;
let listening: PromiseWithResolvers<Socket>;
let run: PromiseWithResolvers<Socket>;
let decided: PromiseWithResolvers<string>;
/** Why the next answer does not count. */
let failure: Failure | null = null;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "nonet-question-"));
  listening = Promise.withResolvers();
  run = Promise.withResolvers();
  decided = Promise.withResolvers();
  server = createServer((socket) => {
    // A console that is left may still have something to read.
    socket.on("error", () => socket.destroy());
    receive(socket, (message) => {
      const request = Request.parse(message);
      if (request.kind === "listen") {
        send(socket, { kind: "listening" });
        listening.resolve(socket);
      }
      if (request.kind === "submit") run.resolve(socket);
      if (request.kind !== "decide") return;
      if (failure !== null) {
        send(socket, { kind: "failure", failure });
        failure = null;
        return;
      }
      send(socket, { kind: "decided" });
      decided.resolve(request.word);
    });
  });
  await new Promise<void>((resolve) => server.listen(join(folder, "socket"), resolve));
});
afterEach(async () => {
  await pty.close();
  await new Promise((resolve) => server.close(resolve));
  await rm(folder, { recursive: true, force: true });
});

/** Opens a prompt on a terminal this wide. */
async function openPrompt(width: number): Promise<void> {
  const child = join(import.meta.dirname, "./console-child.ts");
  pty = openPty([process.execPath, child, join(folder, "socket"), "alice", join(folder, "history")], width);
  await pty.until(([first]) => first === "nonet>");
}

/** Types a command on a terminal this wide, whose run asks something. */
async function ask(width: number): Promise<Socket> {
  await openPrompt(width);
  pty.type("destroy\r");
  const socket = await run.promise;
  send(socket, { kind: "card", runId, card: card({}) });
  return socket;
}

/** Everything on the screen but how long it took; what was broken because the terminal is narrow is whole again. */
const flat = (screen: readonly string[]) => screen.join("").replaceAll(/ +\d+\.\d s/g, "");
const shows = (wanted: string) => (screen: readonly string[]) => flat(screen) === wanted;
const asked = (text: string, typed: string) =>
  `nonet> destroy? /cluster destroy demo  plan       9 machines to delete  ${text}` +
  `  Type demo to approve, or no to refuse:${typed === "" ? "" : ` ${typed}`}`;
const first = "Delete it? Nobody said yes.";
const second = "Delete it? One of two said yes.";
const ended = "nonet> destroy✓ /cluster destroy demo  Gone.  plan       9 machines to deletenonet>";

/** Resolves once the clock of the last card has gone on since, and it and all below is as wanted. */
async function redrawn(wanted: string): Promise<void> {
  const clock = (screen: readonly string[]) =>
    screen
      .join("\n")
      .match(/\d+\.\d s/g)
      ?.at(-1);
  let before: string | undefined;
  await pty.until((screen) => {
    const now = flat(screen).endsWith(wanted) ? clock(screen) : before;
    before ??= now;
    return now !== before;
  });
}

const skipped = noPty === null ? "" : ` (skipped: ${noPty})`;

describe.skipIf(noPty !== null).each([100, 40])(`a question on a terminal of %d columns${skipped}`, (width) => {
  it("keeps typed text while the card above is updated", async () => {
    const socket = await ask(width);
    await pty.until(shows(asked(first, "")));
    pty.type("deo");
    await pty.until(shows(asked(first, "deo")));
    await redrawn(asked(first, "deo"));
    const question = sampleQuestion(second, { approveWith: "demo" });
    send(socket, { kind: "card", runId, card: card({ question }) });
    await pty.until(shows(asked(second, "deo")));
    pty.type("\u001B[D");
    await redrawn(asked(second, "deo"));
    pty.type("m\r");
    expect(await decided.promise).toBe("demo");
    const gone = card({ state: "done", question: null, verdict: "Gone.", endedAt: Date.now() });
    send(socket, { kind: "end", runId, card: gone, result: { ok: true, verdict: "Gone." } });
    await pty.until(shows(ended));
  });

  it("closes the question when another person has answered", async () => {
    const socket = await ask(width);
    await pty.until(shows(asked(first, "")));
    // More than a line, key by key; then the cursor goes back to where the answer begins.
    for (let count = 1; count <= 95; count += 1) {
      pty.type("d");
      await pty.until(shows(asked(first, "d".repeat(count))));
    }
    pty.type("\u0001");
    pty.type("e");
    await pty.until(shows(asked(first, `e${"d".repeat(95)}`)));
    send(socket, { kind: "card", runId, card: card({ state: "running", question: null }) });
    await pty.until(shows("nonet> destroy▸ /cluster destroy demo  plan       9 machines to delete"));
    const gone = card({ state: "done", question: null, verdict: "Gone.", endedAt: Date.now() });
    send(socket, { kind: "end", runId, card: gone, result: { ok: true, verdict: "Gone." } });
    await pty.until(shows(ended));
  });
});

describe.skipIf(noPty !== null)(`the prompt${skipped}`, () => {
  const fact = ["run", "1f6f2f0c-16f5, started by alice"] as const;

  it("comes back after Ctrl-C at a question, which stays open", async () => {
    const socket = await ask(100);
    send(socket, { kind: "card", runId, card: card({ facts: [fact] }) });
    await pty.until((screen) => flat(screen).endsWith("or no to refuse:"));
    pty.type("\u0003");
    await pty.until((screen) => screen.at(-1) === "nonet>");
    await pty.until((screen) => flat(screen).includes("The plan stays open: /runs show 1f6f2f0c returns to it, "));
    run = Promise.withResolvers();
    pty.type("again\r");
    send(await run.promise, { kind: "card", runId, card: card({}) });
    await pty.until((screen) => flat(screen).endsWith("or no to refuse:"));
  });

  it("comes back after Ctrl-C while a command runs, and runs what was typed meanwhile", async () => {
    const socket = await ask(100);
    const working = card({ state: "running", question: null, facts: [fact] });
    send(socket, { kind: "card", runId, card: working });
    await pty.until((screen) => !flat(screen).includes("to approve"));
    run = Promise.withResolvers();
    pty.type("early\rhalf");
    // Nothing of it tears the card.
    await redrawn("started by alice");
    pty.type("\u0003");
    await run.promise;
    await pty.until((screen) => flat(screen).includes("The run continues: /runs show 1f6f2f0c"));
    await pty.until((screen) => screen.includes("nonet> early"));
  });

  it("asks again after an answer that is neither yes nor no", async () => {
    const socket = await ask(100);
    await pty.until(shows(asked(first, "")));
    failure = { code: "unclear_answer", message: "“maybe” is no answer." };
    pty.type("maybe\r");
    await pty.until((screen) => flat(screen).includes("“maybe” is no answer. Type demo to approve, or no to refuse:"));
    pty.type("demo\r");
    expect(await decided.promise).toBe("demo");
    socket.destroy();
  });

  it("goes on below a notice, whose control characters and direction marks are left out", async () => {
    await openPrompt(100);
    send(await listening.promise, { kind: "notice", line: "db2 lags\u001B[1A\u001B[2K\u202E again" });
    await pty.until((screen) => screen.includes("» db2 lags again") && screen.at(-1) === "nonet>");
  });

  it("wraps a refusal at blanks", async () => {
    const socket = await ask(40);
    const message = "There is no command /clustre status. Did you mean /cluster status?";
    send(socket, { kind: "failure", failure: { code: "unknown_command", message } });
    await pty.until((screen) => screen.at(-1) === "nonet>");
    await pty.until((screen) =>
      screen.join("\n").includes("✗ There is no command /clustre status.\n  Did you mean /cluster status?"),
    );
  });
});

it.skipIf(noPty !== null)(`a card is drawn no more once the bot is gone${skipped}`, async () => {
  const socket = await ask(100);
  await pty.until(shows(asked(first, "")));
  run = Promise.withResolvers();
  socket.destroy();
  await pty.until((screen) => screen.at(-1) === "nonet>");
  pty.type("destroy\r");
  send(await run.promise, { kind: "card", runId, card: card({}) });
  await redrawn(asked(first, ""));
});
