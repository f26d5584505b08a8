import { writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { submit } from "#chat/console/client.ts";
import { badUsage, formatCommandLine } from "#core/command/command-line.ts";
import { OpsError } from "#core/util/errors.ts";
import { openInterview } from "../init/interview.ts";
import { openTerminal } from "../init/terminal.ts";
import { withBot } from "../run-command.ts";
import { readLogin } from "#config/state-dir.ts";

/** `nonet recovery-sheet CLUSTER [--file FILE]`: prints the sheet, and asks for its word, which proves that somebody has it. */
export async function main(args: readonly string[]): Promise<number> {
  const options = { file: { type: "string" } } as const;
  const { values, positionals } = parseArgs({ args: [...args], allowPositionals: true, options });
  const [cluster = "", ...others] = positionals;
  if (others.length > 0)
    throw new OpsError({
      code: badUsage,
      message: "Name one cluster, or none if there is only one.",
      hint: formatCommandLine("recovery-sheet", "prod"),
    });
  if (values.file === undefined && !process.stdout.isTTY) {
    throw new OpsError({
      code: badUsage,
      message: "The sheet opens all backups, so it is written only to a terminal or to a file that only you can read.",
      hint: `Name the file: ${formatCommandLine("recovery-sheet", `${cluster} --file sheet.txt`)}`,
    });
  }
  return withBot(async (socket, user) => {
    const type = async (text: string) => {
      const typist = { user, login: readLogin() };
      const silent = { card: () => undefined, ask: () => Promise.reject(new TypeError("nothing is asked")) };
      return (await submit(socket, text, typist, silent)).result;
    };
    const { text = "" } = await type(`/backup sheet ${cluster}`.trim());
    if (values.file === undefined) console.log(`\n${text}`);
    else {
      saveSheet(values.file, text);
      console.log(`${resolve(values.file)} has the sheet, and only you can read it. Print it, then delete the file.`);
    }
    await askForWord(cluster, type);
    return 0;
  });
}

function saveSheet(file: string, text: string): void {
  try {
    writeFileSync(file, text, { mode: 0o600, flag: "wx" });
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause);
    throw new OpsError({
      code: "not_saved",
      message: `The sheet cannot be written: ${why}.`,
      hint: "Name a new file.",
      cause,
    });
  }
}

/** Who has printed or stored it types its word. It can be told later as well, also in chat. */
async function askForWord(
  cluster: string,
  type: (text: string) => Promise<{ readonly verdict: string }>,
): Promise<void> {
  const later = `/backup sheet ${cluster} word=WORD`;
  const terminal = openTerminal(() => process.exit(0));
  const interview = openInterview(terminal, {});
  try {
    if (terminal === null)
      return console.log(`Once the sheet is stored elsewhere, confirm with the word that is printed on it: ${later}`);
    const verdict = await interview.ask({
      name: "--word",
      text: "Word",
      explanation: `Once the sheet is printed or stored elsewhere, type the word from that copy. Or press Enter, and confirm later with: ${later}`,
      usual: "later",
      check: async (word) => (word === "later" ? null : (await type(`/backup sheet ${cluster} word=${word}`)).verdict),
    });
    console.log(verdict ?? "Until then, /backup status says that nobody has stored the sheet.");
  } finally {
    terminal?.close();
  }
}
