import { readdir, readFile } from "node:fs/promises";
import type { McpServer } from "@modelcontextprotocol/server";
import { docsPath } from "#core/command/command-line.ts";

/** A section of the manual's troubleshooting pages. */
export interface Runbook {
  readonly name: string;
  readonly title: string;
  readonly text: string;
}

/** The overview, and each section of the other pages. Their names are the anchors by which they link to each other. */
export async function readRunbooks(): Promise<Runbook[]> {
  const files = await readdir(docsPath("troubleshooting"));
  const pages = await Promise.all(files.map((file) => readFile(docsPath(`troubleshooting/${file}`), "utf8")));
  const sections = pages.flatMap((page, at) => page.split(/^(?=## )/m).slice(files[at] === "README.md" ? 0 : 1));
  return sections.map((text) => {
    const title = /^#+ (.*)/.exec(text)?.[1] ?? "";
    return {
      name: title
        .toLowerCase()
        .replaceAll(/[^\w -]/g, "")
        .replaceAll(" ", "-"),
      title,
      text,
    };
  });
}

export function addRunbooks(server: McpServer, runbooks: readonly Runbook[]): void {
  const mimeType = "text/markdown";
  for (const { name, title, text } of runbooks) {
    const uri = `nonet://runbooks/${name}`;
    server.registerResource(name, uri, { title, description: `Runbook: ${title}`, mimeType }, () => ({
      contents: [{ uri, mimeType, text }],
    }));
  }
}
