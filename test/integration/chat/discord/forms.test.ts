import { ComponentType, type ModalData } from "discord.js";
import { expect, it } from "vitest";
import { textMessage } from "#chat/discord/messages.ts";
import { actionModal, readFormValues } from "#chat/discord/modal.ts";

const id = "approve:1f6f2f0c:00";
const field = { name: "reason", label: "Why it cannot wait", hint: "Everybody reads this", required: true } as const;

it("opens a form with the fields of a button", () => {
  expect(actionModal({ id, label: "Break-glass approval", style: "danger", fields: [field] })).toEqual({
    custom_id: id,
    title: "Break-glass approval",
    components: [
      {
        type: ComponentType.Label,
        label: "Why it cannot wait",
        description: "Everybody reads this",
        component: { type: ComponentType.TextInput, custom_id: "reason", style: 2, required: true, max_length: 500 },
      },
    ],
  });
});

it("stays within Discord's limits with any content", () => {
  const long = "👩‍👩‍👧‍👦".repeat(1000);
  const fields = Array.from({ length: 9 }, () => ({ ...field, label: long, hint: long }));
  const { title, components } = actionModal({ id, label: long, style: "plain", fields });
  expect(title.length).toBeLessThanOrEqual(45);
  expect(components).toHaveLength(5);
  for (const each of components) {
    if (each.type !== ComponentType.Label) throw new Error("no label");
    expect(each.label.length).toBeLessThanOrEqual(45);
    expect(each.description?.length).toBeLessThanOrEqual(100);
  }
});

it("reads submitted values without empty ones", () => {
  const text = (customId: string, value: string): [string, ModalData] => [
    customId,
    { type: ComponentType.TextInput, id: 2, customId, value },
  ];
  const fields = new Map([text("reason", " the site is down\n"), text("code", "")]);
  expect(readFormValues(fields)).toEqual({ reason: "the site is down" });
});

it("mentions the given people, and attaches long output as a file", () => {
  const news = { text: "bob approved *it*", tone: "news", mentions: [] } as const;
  expect(textMessage(news, ["123456789012345678"])).toEqual({
    body: {
      content: "<@123456789012345678> bob approved \\*it\\*",
      flags: 4,
      allowed_mentions: { parse: [], users: ["123456789012345678"] },
      attachments: [],
    },
    files: [],
  });
  const lines = Array.from({ length: 900 }, (_, index) => `line ${index}`);
  const { body, files } = textMessage({ text: lines.join("\n"), tone: "file", mentions: [] }, []);
  expect(body["content"]).toMatch(/^```text\n… \d+ more lines above\n[^]*\nline 899\n```$/);
  expect(files[0]?.data.toString()).toBe(lines.join("\n"));
});
