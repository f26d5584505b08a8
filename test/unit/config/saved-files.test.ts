import { mkdtemp, readFile, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { toFailure } from "#core/util/errors.ts";
import { readConfig } from "#config/config.ts";
import { commands } from "#config/registry/registry.ts";
import { runInEmptyFolder } from "#test/harness/test-run/empty-folder.ts";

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
  ["Windows line ends", sample.replaceAll("\n", "\r\n")],
  ["old Mac line ends", sample.replaceAll("\n", "\r")],
  ["line separators of a web page", sample.replaceAll("\n", "\u2028")],
  ["no line end at the end", sample.trimEnd()],
  ["blanks at the ends of lines", sample.replaceAll("\n", "  \n")],
  ["non-breaking spaces", sample.replaceAll(": ", ":\u00A0").replaceAll("  ", "\u00A0 ")],
  ["invisible characters", sample.replaceAll("prod", "pr\u200Bod").replace("people:", "\u2060people:")],
  [
    "keys in capitals",
    sample
      .replaceAll(/^( *(?:- )?)(\w+):/gm, (_all, indent, key) => `${indent}${key.toUpperCase()}:`)
      .replace("BUILDER", "builder"),
  ],
  ["keys with dashes", sample.replaceAll("storageMb", "storage-mb").replaceAll("breakGlass", "break_glass")],
  ["quotes around a number", sample.replace("20480", '"20480"')],
  ["a marker of a document", `---\n${sample}`],
  ["True for true", sample.replaceAll("true", "True")],
])("reads a file with %s like the clean one", async (_what, content) => {
  const { warnings: _warnings, ...clean } = await read(sample);
  const { warnings: _others, ...config } = await read(content);
  expect(config).toEqual(clean);
});

it.each([
  ["a tab", "http:\n  host:\n\tport: 80\n", "line 3: it is not YAML: Tabs are not allowed as indentation; use spaces"],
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
    "line 2: it is not YAML: Map keys must be unique; the same key appears above",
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

it.each([
  ["a letter of an old code page", inLatin1("people: []\nchannels: [{ name: öps, slack: C1 }]"), 2],
  ["such a letter in a comment, with old Mac line ends", inLatin1("people: []\r\r# Für Zoë"), 3],
  ["a letter that an editor has garbled", "people: []\n# M\uFFFDller", 2],
  ["UTF-16", Buffer.concat([Buffer.of(0xff, 0xfe), utf16]), 1],
  ["UTF-16 without a mark", utf16, 1],
])("refuses a file with %s", async (_what, content, line) => {
  await expect(read(content)).rejects.toThrow(
    `nonet.yaml, line ${line}: it has characters that are not UTF-8; save it as UTF-8.`,
  );
});

const lineOf = (part: string): number => sample.slice(0, sample.indexOf(part)).split("\n").length;

it.each([
  ["a code fence", `\`\`\`yaml\n${sample}\`\`\`\n`, /line 1: it is not YAML: remove the code fence/],
  ["a fence of tildes", `~~~\n${sample}~~~\n`, /line 1: it is not YAML: remove the code fence/],
  [
    "a tab",
    sample.replace("    network:", "\tnetwork:"),
    RegExp(`line ${lineOf("    network:")}: .*Tabs .*use spaces`),
  ],
  [
    "a long dash in a list",
    "people:\n  – name: alice\n    console: alice",
    /line 2: it has the long dash –; type a plain -/,
  ],
  ["a long dash in a value", sample.replace("g6-", "g6–"), RegExp(`line ${lineOf("g6-")}: it has the long dash –`)],
  [
    "a wide letter",
    sample.replace("name: prod", "name: ｐrod"),
    /line \d+: it has the wide character ｐ; type a plain p/,
  ],
])("refuses a pasted file with %s", async (_what, content, expected) => {
  await expect(read(content)).rejects.toThrow(expected);
});

it.each([
  "“alice”",
  "‘alice’",
  "„alice“",
  "«alice»",
  '“alice"',
  '"alice”',
  "'alice’ # she",
  "“a: b”",
  "“a #b”",
  "[“a”, “b”]",
])("refuses the round quotes of %s", async (value) => {
  const content = `people:\n  - name: alice\n    console: ${value}\n    slack: "U012AB3CD"\n`;
  await expect(read(content)).rejects.toThrow("nonet.yaml, line 3: it has round quotes; type straight ones");
});

it.each([
  ['"“tools”"', "“tools”"],
  ["alice’s – tools # “ours”", "alice’s – tools"],
  ["'a “b”'", "a “b”"],
  [">-\n  “tools”", "“tools”"],
])("keeps the round quotes and dashes within %j", async (written, value) => {
  expect((await read(`# “Ours”\nextensions: ${written}\n`)).extensions).toBe(join(folder, value));
});
