import { expect } from "vitest";
import { eventOf } from "#test/harness/engine.ts";
import { slack } from "#test/harness/bot/people.ts";
import { runCard } from "#core/cards/run-card.ts";
import { alice, type Stage } from "./stage.ts";
import { toPlain } from "#core/util/text.ts";

/** Has alice type a command with a start time, and bob approve it. Returns what he was asked. */
export async function book(stage: Stage, line: string) {
  const { api, engine, state } = stage.bot;
  const submitted = await api.submit(line, alice);
  if (submitted.kind !== "run") throw new Error(submitted.result.verdict);
  const { runId } = submitted;
  await eventOf(engine, runId, "approval.requested");
  const { question } = toPlain(runCard(await stage.view(runId)));
  await api.answer(runId, slack("U2"), "yes");
  await expect
    .poll(() => state.store.get("select id from runs where id = ? and begun_at is null", [runId]))
    .toBeDefined();
  stage.park(runId);
  return { runId, question };
}

/** What `/cluster status` says is booked. */
export async function readBooked(stage: Stage): Promise<unknown> {
  const { data } = await stage.type("/cluster status demo");
  return Reflect.get(Object(data), "booked");
}
