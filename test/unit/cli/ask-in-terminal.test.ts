import { once } from "node:events";
import { mkdtempDisposable } from "node:fs/promises";
import { createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { expect, onTestFinished, test, vi } from "vitest";
import { submitInTerminal } from "#chat/console/ask-in-terminal.ts";
import { receive, send, type Request } from "#chat/console/protocol.ts";
import { emptyCard, type PlainCard } from "#core/cards/card.ts";
import { toPlain } from "#core/util/text.ts";

const result = { ok: true, verdict: "Done." };
const question = { id: "1", text: "Deploy shop?", effect: "Deploy shop?", notes: "", approveWith: "yes" };
const asking: PlainCard = {
  ...toPlain(emptyCard),
  state: "asking",
  question: { ...question, fields: [], changes: [], details: [] },
};

/** Follows a colleague's run that waits for an approval. */
async function watch() {
  const folder = await mkdtempDisposable(join(tmpdir(), "nonet-ask-"));
  const path = join(folder.path, "socket");
  const answers: string[] = [];
  let follower: Socket;
  const end = () => send(follower, { kind: "end", card: toPlain(emptyCard), result, runId: "1" });
  const server = createServer((socket) =>
    receive(socket, (message) => {
      const request = message as Request;
      if (request.kind !== "decide")
        return send((follower = socket), { kind: "card", runId: "1", card: asking, isOwn: false });
      answers.push(request.word);
      send(socket, { kind: "decided" });
      end();
    }),
  ).listen(path);
  await once(server, "listening");

  const input = new PassThrough();
  vi.spyOn(process, "stdin", "get").mockReturnValue(input as unknown as typeof process.stdin);
  const output = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  const kill = vi.spyOn(process, "kill").mockReturnValue(true);
  onTestFinished(async () => {
    vi.restoreAllMocks();
    server.close();
    await folder.remove();
  });
  const screen = { isTTY: false, columns: 80, rows: 24, write: () => undefined };
  const done = submitInTerminal(path, "/runs show 1", { user: "ann" }, screen);
  const asks = (times: number) =>
    expect.poll(() => output.mock.calls.filter(([text]) => String(text).includes("Your answer")).length).toBe(times);
  await asks(1);
  return { answers, input, kill, asks, end, done };
}

test.each(["no", "yes"])("a stray key does not reject a colleague's plan, and %s decides it", async (word) => {
  const { answers, input, asks, done } = await watch();
  input.write("\n");
  await asks(2);
  input.write("q\n");
  await asks(3);
  input.write(`${word}\n`);
  await done;
  expect(answers).toEqual([word]);
});

test.each(["SIGINT", "SIGHUP"] as const)(
  "%s and the end of the input leave a colleague's plan open",
  async (signal) => {
    const { answers, input, kill, end, done } = await watch();
    process.listeners(signal).at(-1)?.(signal);
    expect(kill).toHaveBeenCalledWith(process.pid, signal);
    await once(input.end().resume(), "close");
    end();
    await done;
    expect(answers).toEqual([]);
  },
);
