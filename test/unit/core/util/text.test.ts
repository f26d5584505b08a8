import { expect, it } from "vitest";
import { hidePrivateLinks } from "#core/cards/channel-card.ts";
import { splitSentence } from "#core/cards/run-question.ts";
import { maskOutput } from "#core/run/masking.ts";
import { composeFailureSummary, OpsError, toFailure } from "#core/util/errors.ts";
import { endSentence, joinWithOr } from "#core/util/format.ts";
import { scrub } from "#core/util/secret.ts";
import { compose, joinText, plainText, toPlain } from "#core/util/text.ts";
import { asTime, asDateTime, asExactTime, asCommand, asName } from "#core/util/spans.ts";
import { toErrorJson, toJson } from "#render/json/result.ts";
import { truncateLine } from "#render/message/text.ts";

const at = Date.parse("2026-01-01T19:20:38Z");
const time = asTime(at);

it("is a string as long as it has no span", () => {
  expect(compose`${3} nodes of ${"prod"}`).toBe("3 nodes of prod");
  expect(joinText(["a", false, "", null, "b"], ", ")).toBe("a, b");
});

it("reads in UTC where there is no markup", () => {
  const text = compose`${time}, ${asDateTime(at)}, ${asExactTime(at)}: ${asName("bob")}, ${asCommand("/unlock prod")}`;
  expect(plainText(text)).toBe("19:20 UTC, 2026-01-01 19:20 UTC, 2026-01-01 19:20:38 UTC: bob, /unlock prod");
});

it("keeps its spans in lists and sentences", () => {
  expect(endSentence(joinWithOr([time, "now", time]))).toEqual(compose`${time}, now, or ${time}.`);
  expect(splitSentence(compose`From ${time}. Until ${time}.`)).toEqual([
    compose`From ${time}.`,
    compose`Until ${time}.`,
  ]);
});

it("becomes strings in a record, and leaves other objects as they are", () => {
  const record = { facts: [["since", time]], data: { richText: 1 } };
  expect(toPlain(record)).toEqual({ facts: [["since", "19:20 UTC"]], data: { richText: 1 } });
});

it("is a string in --json, of a result and of an error", () => {
  const message = compose`Wait until ${time}.`;
  const hint = asCommand("/unlock");
  expect(toJson({ result: { ok: true, verdict: message } })).toBe('{"ok":true,"verdict":"Wait until 19:20 UTC."}');
  expect(JSON.parse(toErrorJson(new OpsError({ code: "wait", message, hint })))).toEqual({
    ok: false,
    verdict: "Wait until 19:20 UTC. /unlock",
    failure: { code: "wait", message: "Wait until 19:20 UTC.", hint: "/unlock" },
  });
});

it("stays typed in a failure that is thrown again, unless that is reworded", () => {
  const message = compose`Wait until ${time}.`;
  const failure = toFailure(new OpsError({ code: "wait", message }));
  expect(composeFailureSummary(toFailure(new OpsError({ ...failure, state: "Nothing was changed." })))).toEqual(
    message,
  );
  expect(composeFailureSummary({ ...failure, message: "Withheld." })).toBe("Withheld.");
  expect(toFailure(new OpsError({ ...failure, message: "Withheld." }))).toEqual({ code: "wait", message: "Withheld." });
});

it("has its secrets masked, in strings and in spans", () => {
  const masker = { scrub: (text: string) => scrub(text, ["hunter22"]), seal: () => "", unseal: () => null };
  const verdict = compose`hunter${"22"} at ${time}: ${asCommand("/x hunter22")} ${asName("hunter22")}`;
  expect(maskOutput(masker, { verdict }).verdict).toEqual(
    compose`•••• at ${time}: ${asCommand("/x ••••")} ${asName("••••")}`,
  );
});

it("loses its private links in a channel", () => {
  const text = compose`See https://shop.example.org/.nonet/preview/${"a".repeat(32)} until ${time}`;
  expect(hidePrivateLinks(text)).toEqual(compose`See the private link until ${time}`);
});

it("is sanitized in strings and in spans", () => {
  const { line } = truncateLine(compose`a\n\u001b[31mb ${asCommand("/x\u202e\ny")} `, 100);
  expect(line).toEqual(compose`a b ${asCommand("/x\\u202e y")}`);
});

it.each([
  [19, compose`from ${time} late`],
  [18, compose`from ${time} la…`],
  [15, compose`from ${time}…`],
  [14, "from …"],
  [4, "fro…"],
])("is cut to %i characters, never within a span", (most, line) => {
  expect(truncateLine(compose`from ${time} late`, most)).toEqual({ line, isCut: most < 19 });
});
