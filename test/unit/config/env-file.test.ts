import { chmodSync, mkdtempSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { toFailure } from "#core/util/errors.ts";
import { readConfig } from "#config/config.ts";
import { loadEnvFile } from "#config/env-file.ts";
import { findVariableProblems } from "#config/env-problems.ts";
import { setVariables } from "#config/write-env-file.ts";

const path = join(mkdtempSync(join(tmpdir(), "nonet-env-")), ".env");

/** The variables of a file beside those of the shell. */
function load(content: string | Uint8Array, shell: Record<string, string> = {}) {
  writeFileSync(path, content);
  chmodSync(path, 0o600);
  const env: Record<string, string | undefined> = { ...shell };
  loadEnvFile(env, path);
  return env;
}
const problems = (content: string) => findVariableProblems(load(content), path).join("\n").replaceAll(path, ".env");

const clean = "LINODE_TOKEN=abc\nLINODE_FENCE_TOKEN=def\n";

it.each<[string, string | Uint8Array]>([
  ["a byte order mark", `\uFEFF${clean}`],
  ["Windows line ends", clean.replaceAll("\n", "\r\n")],
  ["old Mac line ends", clean.replaceAll("\n", "\r")],
  ["a code fence", `\`\`\`\n${clean}\`\`\`\n`],
  ["plain quotes, blanks and export", "export LINODE_TOKEN = 'abc'\n LINODE_FENCE_TOKEN=\"def\" # of nodes"],
  ["non-breaking spaces and invisible characters", "LINODE_TOKEN\u00A0=\u00A0abc\u200B\nLINODE_FENCE_TOKEN=def\u00A0"],
])("reads variables from a file with %s", (_what, content) => {
  expect(load(content)).toEqual({ LINODE_TOKEN: "abc", LINODE_FENCE_TOKEN: "def" });
});

it.each([
  ["latin1", 3],
  ["utf16le", 1],
] as const)("refuses a file in %s by its line, without its values", (encoding, line) => {
  const message = `${path}, line ${line}: it has characters that are not UTF-8; save it as UTF-8.`;
  expect(() => load(Buffer.from(`${clean}MAIL_PASSWORD=Müller`, encoding))).toThrow(
    expect.objectContaining({ message }),
  );
});

it("refuses a credential that is not UTF-8", async () => {
  const folder = mkdtempSync(join(tmpdir(), "nonet-env-"));
  writeFileSync(join(folder, "mail-password"), "Müller", "latin1");
  await expect(readConfig({ NONET_CONFIG: "/dev/null", CREDENTIALS_DIRECTORY: folder }, [])).rejects.toThrow(
    /mail-password, line 1: .* save it as UTF-8/,
  );
});

it("prefers the variables of the shell", () => {
  expect(load(clean, { LINODE_TOKEN: "shell" })).toEqual({ LINODE_TOKEN: "shell", LINODE_FENCE_TOKEN: "def" });
});

it("takes a copy of .env.example with one token: an empty variable is not set", async () => {
  const example = await readFile(".env.example", "utf8");
  const env = load(example.replace("LINODE_TOKEN=\n", "LINODE_TOKEN=abc\n"));
  const { linodeToken, fencing } = await readConfig({ ...env, NONET_CONFIG: "/dev/null" }, []);
  expect([linodeToken?.reveal(), fencing]).toEqual(["abc", null]);
});

it("takes the database of .env.example for a new store, and checks its certificate", async () => {
  const example = await readFile(".env.example", "utf8");
  const env = load(example.replace("# DATABASE_URL=", "DATABASE_URL="));
  const stateDir = mkdtempSync(join(tmpdir(), "nonet-env-"));
  const { databaseUrl } = await readConfig({ ...env, NONET_CONFIG: "/dev/null", NONET_STATE_DIR: stateDir }, []);
  expect(databaseUrl?.reveal()).toMatch(/^postgres:.*\?sslmode=verify-full$/);
});

it("keeps what a password may have", () => {
  const url = "postgres://nonet:p–ä“ss@db.example.org/nonet";
  expect(load(`DATABASE_URL=${url}`)).toEqual({ DATABASE_URL: url });
});

it.each([
  [
    "a colon",
    "# Linode\nLINODE_TOKEN: abc",
    ".env, line 2: it is ignored, because it does not have the form LINODE_TOKEN=value",
  ],
  [
    "a value alone",
    'NONET_KEY="a\nb"\nabc',
    ".env, line 3: it is ignored, because it does not have the form NAME=value",
  ],
  [
    "a misspelled name",
    "LINODE_TOKN=abc",
    ".env, line 1: there is no variable LINODE_TOKN; did you mean LINODE_TOKEN?",
  ],
  [
    "a name in small letters",
    "linode_token=abc",
    ".env, line 1: there is no variable linode_token; did you mean LINODE_TOKEN?",
  ],
])("names %s, and not the value", (_what, content, expected) => {
  expect(problems(content)).toBe(expected);
});

it("says when others can read the file", () => {
  expect(problems(clean)).toBe("");
  chmodSync(path, 0o644);
  expect(findVariableProblems({}, path)).toEqual([
    `${path}: every user of this machine can read its secrets; run chmod 600 ${path}`,
  ]);
});

it.each([
  ["“", "“abc”", "“"],
  ["an invisible character", "abc\u200B", "U+200B"],
  ["a blank", "abc def", "U+0020"],
])("refuses a token with %s, by name and character", async (_what, token, character) => {
  const failure = await readConfig({ NONET_CONFIG: "/dev/null", LINODE_TOKEN: token }, []).catch(toFailure);
  expect(failure).toMatchObject({ code: "bad_config" });
  const { message } = failure as { message: string };
  expect(message).toContain(`\`LINODE_TOKEN\` has a character that is not valid in a token: ${character}`);
  expect(message).not.toContain("abc");
});

it.each([
  ['MAIL_PASSWORD="abc#def"', "abc#def", false],
  ["MAIL_PASSWORD=abc #relay", "abc", false],
  ["MAIL_PASSWORD= #none", "", false],
  ["MAIL_PASSWORD='abc #def'#relay", "abc #def", false],
  ["LINODE_TOKEN=abc#prod", "abc", true],
])("reads %s as %j, and warns: %s", (line, value, warns) => {
  expect(Object.values(load(line))).toEqual([value]);
  expect(problems(line)).toMatch(warns ? /^\.env, line 1: [A-Z_]+ is cut off at the #; put the value in quotes/ : /^$/);
});

it.each(["=abc#def12345", " = abc#def # of the relay", "=#abc", "=abc# of the relay"])(
  "refuses MAIL_PASSWORD%s, which # would cut",
  (rest) => {
    const message = `${path}, line 3: MAIL_PASSWORD is cut off at the #; put the value in quotes, or put a space before a comment.`;
    expect(() => load(`${clean}export MAIL_PASSWORD${rest}`)).toThrow(expect.objectContaining({ message }));
  },
);

it.each(["“abc”", " ‘abc’ # relay", '"abc”', "“abc"])("refuses the round quotes of %s, without the value", (value) => {
  expect(() => load(`${clean}MAIL_PASSWORD=${value}\nNONET_STATE_DIR="/srv"`)).toThrow(
    /^\S+, line 3: it has round quotes; (?!.*abc)/,
  );
});

it("takes the lines within a quoted value as they are", () => {
  const content = "NOTE='one\nMAIL_PASSWORD=“a#b”\nthree'\n";
  expect([load(content), problems(content)]).toEqual([{ NOTE: "one\nMAIL_PASSWORD=“a#b”\nthree" }, ""]);
});

it("reads the line after an empty value with a space", () => {
  expect(load("MAIL_PASSWORD= \nLINODE_TOKEN=abc")).toEqual({ MAIL_PASSWORD: "", LINODE_TOKEN: "abc" });
});

it.each(["“a”", "a#b", "a #b", "it's #1", '"a"', " a ", String.raw`a\n#`])("reads %j as it has written it", (value) => {
  const values = { MAIL_PASSWORD: value, NONET_STATE_DIR: value };
  expect(load(setVariables("", values))).toEqual(values);
});

it("takes a choice in any letter case", async () => {
  expect(await readConfig({ NONET_CONFIG: "/dev/null", NONET_LOG_LEVEL: "WARN" }, [])).toMatchObject({
    logLevel: "warn",
  });
});
