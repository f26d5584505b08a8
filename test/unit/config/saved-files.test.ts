import { mkdtemp, readFile, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { toFailure } from "../../../src/core/util/errors.ts";
import { readConfig } from "../../../src/config/config.ts";
import { commands } from "../../../src/config/registry/registry.ts";
import { runInEmptyFolder } from "../../harness/test-run/empty-folder.ts";

runInEmptyFolder();

const sample = await readFile("nonet.example.yaml", "utf8");
const folder = await mkdtemp(join(tmpdir(), "nonet-saved-"));

async function read(content: string | Uint8Array) {
  const path = join(folder, "nonet.yaml");
  await writeFile(path, content);
  return readConfig({ NONET_CONFIG: path }, commands);
}
const complaint = async (content: string | Uint8Array) =>
  read(content).then(
    ({ warnings }) => warnings.join("\n"),
    (error: unknown) => toFailure(error).message,
  );

const utf16 = Buffer.from(sample, "utf16le");
/** Letters of a single byte, as in old Windows code pages. */
const inLatin1 = (text: string) => Buffer.from(text, "latin1");

it.each<[string, string | Uint8Array]>([
  ["a byte order mark", `\uFEFF${sample}`],
  ["UTF-16", Buffer.concat([Buffer.of(0xff, 0xfe), utf16])],
  ["UTF-16 with the bytes swapped", Buffer.concat([Buffer.of(0xfe, 0xff), Buffer.from(utf16).swap16()])],
  ["UTF-16 without a mark", utf16],
  ["swapped UTF-16 without a mark", Buffer.from(utf16).swap16()],
  ["Windows line ends", sample.replaceAll("\n", "\r\n")],
  ["old Mac line ends", sample.replaceAll("\n", "\r")],
  ["line separators of a web page", sample.replaceAll("\n", "\u2028")],
  ["no line end at the end", sample.trimEnd()],
  ["blanks at the ends of lines", sample.replaceAll("\n", "  \n")],
  ["a code fence", `\`\`\`yaml\n${sample}\`\`\`\n`],
  ["non-breaking spaces", sample.replaceAll(": ", ":\u00A0").replaceAll("  ", "\u00A0 ")],
  ["invisible characters", sample.replaceAll("prod", "pr\u200Bod").replace("people:", "\u2060people:")],
  ["typographic quotes", sample.replaceAll(/"([^"\n]+)"/g, "“$1”")],
  ["single typographic quotes", sample.replaceAll(/"([^"\n]+)"/g, "‘$1’")],
  ["long dashes", sample.replaceAll("- name", "– name").replaceAll("g6-", "g6–")],
  ["wide letters", sample.replace("name: prod", "name： ｐｒｏｄ")],
  [
    "keys in capitals",
    sample
      .replaceAll(/^( *(?:- )?)(\w+):/gm, (_all, indent, key) => `${indent}${key.toUpperCase()}:`)
      .replace("BUILDER", "builder"),
  ],
  ["keys with dashes", sample.replaceAll("storageMb", "storage-mb").replaceAll("breakGlass", "break_glass")],
  ["one line indented with a tab", sample.replace("    network:", "\tnetwork:")],
  ["quotes around a number", sample.replace("20480", '"20480"')],
  ["a marker of a document", `---\n${sample}`],
  ["True for true", sample.replaceAll("true", "True")],
  ["letters of an old code page in a comment", inLatin1(sample.replace("# Copy", "# Für Zoë. Copy"))],
])("reads a file with %s like the clean one", async (_what, content) => {
  const { warnings: _warnings, ...clean } = await read(sample);
  const { warnings: _others, ...config } = await read(content);
  expect(config).toEqual(clean);
});

it.each([
  [
    "a letter of an old code page",
    inLatin1("people: []\nchannels: [{ name: öps, slack: C1 }]"),
    "line 2: it has characters that are not UTF-8; save the file as UTF-8",
  ],
  [
    "a tab of unknown width",
    "http:\n  host:\n\tport: 80\n",
    "line 3: it is not YAML: Tabs are not allowed as indentation; use spaces",
  ],
  [
    "a reserved character",
    "people:\n  - name: @alice",
    "line 2: it is not YAML: Plain value cannot start with reserved character @; put the value in quotes",
  ],
  [
    "a missing blank",
    "people:\n  - name:alice\n    slack: U1",
    "line 2: it is not YAML: Implicit keys need to be on a single line; write a colon and a space after each key",
  ],
  [
    "the same key twice",
    "people: []\npeople: []",
    "line 2: it is not YAML: Map keys must be unique; the same key stands above",
  ],
  ["an alias of nothing", "people: *team", "it is not YAML: Unresolved alias"],
  [
    "a number in quotes that begins with a zero",
    sample.replace("20480", '"020480"'),
    "line 16: `storageMb` must be a number from 128 to 10000000, such as 20480; remove the quotes around 020480",
  ],
  ["no keys", "hello", "keys are missing, such as `clusters:` and `people:`"],
  ["nothing in it", "", "it is empty"],
])("names line, cause and correction for %s", async (_what, content, expected) => {
  expect(await complaint(content)).toContain(expected);
});

it("tells the mistakes of all lines at once, if it is YAML or not", async () => {
  expect(await complaint("people:\n  - name: @alice\n  - name: @bob")).toMatch(/2 problems.*line 2.*line 3/s);
});
