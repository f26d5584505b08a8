import { rm } from "node:fs/promises";
import { createServer, type Socket } from "node:net";
import { consoleCaller, type Caller } from "#core/command/caller.ts";
import { usage } from "#core/command/options.ts";
import type { BotApi, RunState } from "#core/command/bot-api.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { toPlain } from "#core/util/text.ts";
import type { ConsoleNotifier } from "./notifier.ts";
import { receive, Request, send } from "./protocol.ts";

/** Serves consoles on a Unix socket that only the bot's user can open. Returns a function that stops it. */
export async function serveConsole(api: BotApi, path: string, notifier: ConsoleNotifier): Promise<() => Promise<void>> {
  await rm(path, { force: true });
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on("close", () => sockets.delete(socket));
    // A console may disconnect at any time.
    socket.on("error", () => socket.destroy());
    receive(socket, (message) => void handle({ api, notifier }, socket, message));
  });
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    // The socket is bound before `listen` returns, so no other user can open it at any moment.
    const mask = process.umask(0o177);
    server.listen(path, resolve);
    process.umask(mask);
  });
  return async () => {
    for (const socket of sockets) socket.destroy();
    await new Promise<void>((resolve) => server.close(() => resolve()));
  };
}

interface ServerContext {
  readonly api: BotApi;
  readonly notifier: ConsoleNotifier;
}

async function handle(context: ServerContext, socket: Socket, message: unknown): Promise<void> {
  try {
    const request = Request.safeParse(message);
    if (!request.success) {
      throw new OpsError({
        code: "bad_input",
        message: "The console and the running bot have different versions.",
        hint: "Restart the bot.",
      });
    }
    await answer(context, socket, request.data);
  } catch (error) {
    send(socket, { kind: "failure", failure: toFailure(error) });
  }
}

async function answer({ api, notifier }: ServerContext, socket: Socket, request: Request): Promise<void> {
  const caller = consoleCaller(request.user, request.login);
  switch (request.kind) {
    case "commands":
      send(socket, { kind: "commands", usages: api.commandsFor(caller).map(usage) });
      return;
    case "listen":
      socket.once(
        "close",
        notifier.listen({
          name: api.nameOf(caller),
          viewNotice: (notice) => api.viewNotice(notice, caller),
          onNotice: (line) => send(socket, { kind: "notice", line }),
        }),
      );
      send(socket, { kind: "listening" });
      return;
    case "decide":
      await api.answer(request.runId, caller, request.word);
      send(socket, { kind: "decided", isOpen: await needsOtherApprover(api, request.runId, caller) });
      return;
    case "withdraw": {
      const { steps } = await api.getRun(request.runId, caller);
      const isCancelled = steps.every(({ name, asks }) => asks || /^plan \d+$/.test(name));
      if (isCancelled) await api.cancel(request.runId, caller);
      send(socket, { kind: "withdrawn", isCancelled });
      return;
    }
    case "submit": {
      const submitted = await api.submit(request.text, caller);
      if (submitted.kind === "answer") {
        send(socket, { kind: "end", card: toPlain(submitted.card), result: submitted.result, runId: null });
        return;
      }
      const { runId } = submitted;
      const isOwn = submitted.known === undefined;
      const report = async (state: RunState) => {
        const { card, result } = toPlain(state);
        if (result !== null) return send(socket, { kind: "end", card, result, runId });
        const needsOther = card.question !== null && (await needsOtherApprover(api, runId, caller));
        send(socket, { kind: "card", runId, card, isOwn, needsOther });
      };
      // One after the other, so that cards arrive in their order.
      let reported = Promise.resolve();
      const stop = api.follow(runId, (state) => void (reported = reported.then(() => report(state))), caller);
      socket.once("close", stop);
    }
  }
}

/** Whether a run waits for an approval that the caller has given already, or may not give as its requester. Never rejects. */
async function needsOtherApprover(api: BotApi, runId: string, caller: Caller): Promise<boolean> {
  const approval = (await api.getRun(runId, caller).catch(() => undefined))?.approval;
  if (approval?.verdict !== null) return false;
  const name = api.nameOf(caller);
  return (!approval.need.self && approval.requester === name) || approval.votes.some(({ actor }) => actor === name);
}
