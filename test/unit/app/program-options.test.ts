import { expect, test } from "vitest";
import { splitTimeBeforeProgram } from "#app/program-time.ts";
import { commands } from "#config/registry/registry.ts";
import { findCommand } from "#core/command/parser.ts";
import { secretReference } from "#core/command/typed-secrets.ts";
import { typeLine } from "#test/harness/bot/typed-commands.ts";

const clusters = { prod: ["shop", "wp"] };

test.each([
  "artisan schedule:test at 5",
  "write artisan down tonight",
  "write artisan x at=02:00 --at 03:00 site=blog cluster=other command=y",
  "artisan migrate --help",
  "artisan help",
  "wp post create please",
  "wp Post  ; $(id) \\ 'a\nb' :fire: now",
  "write sql update users set name='O''Neil' where id=5 -- it's",
])("all of %j belongs to the program", async (words) => {
  for (const before of ["prod shop", "shop", "site=shop", "prod wp", "wp"]) {
    const site = before.includes("wp") ? "wp" : "shop";
    const runs = `/site run prod ${site} ${words}`;
    expect(await typeLine(`/site run ${before} ${words}`, { clusters })).toMatchObject({ runs });
    expect(await typeLine(`/site run ${before} command=${words}`, { clusters })).toMatchObject({ runs });
  }
});

test.each([
  ["prod shop clear-cache", "prod shop clear-cache"],
  ["prod shop command=Clear-Cache please", "prod shop clear-cache"],
  ["prod shop clear-cache tonight", "prod shop clear-cache"],
  ["prod shop wp", "prod shop wp"],
  ["prod wp clear-cache at 02:00", "prod wp clear-cache"],
])("/site run %s names a declared command", async (typed, runs) => {
  expect(await typeLine(`/site run ${typed}`, { clusters })).toMatchObject({ runs: `/site run ${runs}` });
});

test.each([
  ["prod shop at=02:00 write artisan x at=03:00", "02:00"],
  ['at="sunday 03:00" prod wp command=write artisan x at=03:00', "sunday 03:00"],
  ["prod wp at=02:00 write artisan x at=03:00", "02:00"],
  ["prod shop write artisan x at=03:00", undefined],
])("in /site run %s, the start time is %s", (typed, time) => {
  const split = splitTimeBeforeProgram(findCommand(`/site run ${typed}`, commands), ["prod"]);
  expect(split?.time).toBe(time);
  expect(split?.rest).toMatch(/[ =]write artisan x at=03:00$/);
});

test("the button for a mistyped site keeps the words, the secret and the start time", async () => {
  const { buttons } = await typeLine("/site run prod shpo at=02:00 secret=x write wp status  '{secret} ?'");
  expect(buttons).toEqual([`/site run at="02:00" prod shop secret=x write wp status  '{secret} ?'`]);
  const { runs } = await typeLine(buttons[0] ?? "");
  expect(runs?.replace(secretReference, "#")).toBe("/site run prod shop write wp status '# ?'");
});

test.each([
  ["prod shop bash -c hunter2", "or sql and its arguments"],
  ["prod shop clear-cache hunter2", "or sql and its arguments"],
  ['prod shop wp "hunter2', "opens a quote"],
  ["prod shop wp a\u202eb", "text direction mark"],
  ["prod shop wp --pass={secret}", "no secret was given"],
  ["prod shop secret=hunter2 wp user list", "Put {secret} where the value belongs"],
  ["prod shop secret=hunter2 clear-cache", "Put {secret} where the value belongs"],
])("/site run %s is refused", async (typed, reason) => {
  const { runs, answer } = await typeLine(`/site run ${typed}`);
  expect({ runs, answer }).toEqual({ runs: null, answer: expect.stringContaining(reason) });
  expect(answer).not.toContain("hunter2");
});
