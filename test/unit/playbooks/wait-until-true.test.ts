import { expect, test } from "vitest";
import { waitUntilTrue, type Condition } from "#playbooks/steps/wait-until-true.ts";
import { OpsError } from "#core/util/errors.ts";
import type { StepContext } from "#core/run/step-context.ts";
import type { Services } from "#core/run/services.ts";

/** A clock that time passes on only while somebody sleeps, and what was said meanwhile. */
function waiting() {
  let now = 0;
  const said: string[] = [];
  const clock = { now: () => now, monotonic: () => now, sleep: async (ms: number) => void (now += ms) };
  const { signal } = new AbortController();
  const context: StepContext = { signal, shutdownSignal: signal, report: (sentence) => void said.push(sentence) };
  return { services: { clock } as unknown as Services, context, said };
}
const holds: Condition = { ok: true, sentence: "It holds." };
const failing = (code: string) => new OpsError({ code, message: "Pacemaker does not answer." });

test("what cannot tell anything yet is waited for, and people hear of it", async () => {
  const { services, context, said } = waiting();
  const answers = [failing("unreadable_fact"), failing("deadline"), holds];
  const look = async () => {
    const answer = answers.shift();
    if (answer instanceof Error) throw answer;
    return answer ?? holds;
  };
  expect(await waitUntilTrue(services, context, look)).toEqual(holds);
  expect(said).toHaveLength(2);
});

test("what never tells anything is the reason when time is up", async () => {
  const { services, context } = waiting();
  const look = () => Promise.reject(failing("unreadable_fact"));
  expect(await waitUntilTrue(services, context, look)).toEqual({
    ok: false,
    sentence: "Pacemaker does not answer.",
  });
});

test("any other failure is not waited for", async () => {
  const { services, context, said } = waiting();
  await expect(waitUntilTrue(services, context, () => Promise.reject(failing("unreachable")))).rejects.toMatchObject({
    code: "unreachable",
  });
  expect(said).toEqual([]);
});

test.each([
  ["gets less is waited for beyond the timeout", [9, 8, 8, 7, 6, 5, 4, 0], true],
  ["only goes up and down is given up", [9, 8, 9, 8, 9, 8, 9, 0], false],
])("work that %s", async (_, amounts, ok) => {
  const { services, context } = waiting();
  const look = async () => {
    const left = amounts.shift() ?? 0;
    return { ok: left === 0, sentence: "", left };
  };
  expect(await waitUntilTrue(services, context, look, 5000)).toMatchObject({ ok });
});
