import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, it } from "vitest";
import { z } from "zod";
import { respond, command } from "#core/command/command.ts";
import { manifestPage } from "#scripts/docs/slack-manifest.ts";
import { commandsPage } from "#scripts/docs/commands-page.ts";
import { configPage } from "#scripts/docs/config-page.ts";
import { schemaText } from "#config/schema-text.ts";
import { openRegistry } from "#config/registry/registry.ts";
import { flowTable } from "#scripts/docs/flows-page.ts";
import { altText } from "#render/pictures/draw.ts";
import { drawings } from "#test/harness/chat/sample-pictures.ts";
import { repository } from "#scripts/docs/page-files.ts";
import { leadsSomewhere, linksIn, readPages } from "#scripts/docs/pages.ts";

// `npm run docs` writes them.
it("the page about flows is current", async () => {
  await expect(flowTable()).toMatchFileSnapshot("../../../docs/reference/ports.md");
});

it("the page about the configuration is current", async () => {
  await expect(configPage()).toMatchFileSnapshot("../../../docs/reference/configuration.md");
});

it("the schema for editors is current", async () => {
  await expect(schemaText()).toMatchFileSnapshot("../../../nonet.schema.json");
});

it("the page about commands is current", async () => {
  await expect(commandsPage(await openRegistry(null))).toMatchFileSnapshot("../../../docs/reference/commands.md");
});

it("the manifests of the Slack app are current", async () => {
  const { commands } = await openRegistry(null);
  const overSockets = manifestPage(commands, { kind: "socket" });
  await expect(overSockets).toMatchFileSnapshot("../../../docs/slack-manifest.yaml");
  const overHttp = manifestPage(commands, { kind: "http", url: "https://nonet.example.com/slack/events" });
  await expect(overHttp).toMatchFileSnapshot("../../../docs/slack-manifest-http.yaml");
});

const pages = await readPages();

// `npm run docs:drawings` draws them.
it("pictures of clusters are described as they are", () => {
  const described = pages.flatMap(({ text }) => [...text.matchAll(/!\[(.*)\]\(\.\.\/pictures\/(.+)\.png\)/g)]);
  expect(described.length).toBeGreaterThan(0);
  for (const [, words, name = ""] of described) {
    const drawing = drawings[name];
    expect(words).toBe(drawing && altText(drawing));
  }
});

it("links lead to pages and headings that exist", async () => {
  const links = pages.flatMap(({ path, text }) => linksIn(text).map((link) => ({ path, link })));
  const found = await Promise.all(links.map(async (link) => ({ ...link, exists: await leadsSomewhere(link) })));
  expect(found.length).toBeGreaterThan(50);
  expect(found.filter(({ exists }) => !exists)).toEqual([]);
});

it("files and folders that pages name exist", () => {
  const named = pages.flatMap(({ path, text }) =>
    [...text.matchAll(/`((?:src|playbooks|commands|packages|scripts|test|bench|deploy)\/[\w./-]*)`/g)].map(
      ([, file = ""]) => ({ path, file }),
    ),
  );
  expect(named.length).toBeGreaterThan(20);
  const exists = (folder: string, file: string) => existsSync(join(repository, folder, file));
  expect(named.filter(({ path, file }) => !exists("", file) && !exists(dirname(path), file))).toEqual([]);
});

it("a command's page says what each option may be", () => {
  const scale = command({
    name: "cluster scale",
    summary: "Change the number of web servers",
    access: "operator",
    input: z.object({
      count: z.coerce.number().int().min(2).max(20),
      how: z.enum(["slowly", "at once"]).default("slowly"),
      reason: z.string().optional(),
    }),
    run: () => Promise.resolve(respond({ ok: true, verdict: "" })),
  });
  const page = commandsPage({ commands: [scale], playbooks: [] });
  expect(page).toContain("## /cluster scale COUNT [how] [reason]");
  expect(page).toMatch(/\| `count` +\| number from 2 to 20 +\| yes +\|/);
  expect(page).toMatch(/\| `how` +\| slowly or at once +\| no; default "slowly" +\|/);
  expect(page).toMatch(/\| `reason` +\| text +\| no +\|/);
});
