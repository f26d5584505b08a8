import { parseArgs } from "node:util";
import { badUsage, formatCommandLine } from "#core/command/command-line.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinWithAnd, pluralize } from "#core/util/format.ts";
import { openInterview } from "../init/interview.ts";
import { askOwnToken } from "../init/linode.ts";
import { openTerminal } from "../init/terminal.ts";
import { readLogin } from "#config/state-dir.ts";
import { askSheet } from "./ask-sheet.ts";
import { openNewestCopy, withBucket } from "./find-copy.ts";
import { checkPlace, openRestoreFolder, placeCopy } from "./place-copy.ts";

const linodeToken = `Linode
Create an API token at https://cloud.linode.com/profile/tokens
Give it Linodes, IPs and Object Storage Read/Write, Events and Account Read Only.`;

/** `nonet restore [FILE]`: brings a bot back where there is none, from the newest whole copy in the bucket of its sheet. */
export async function main(args: readonly string[]): Promise<number> {
  const { positionals } = parseArgs({ args: [...args], allowPositionals: true });
  const [file, ...others] = positionals;
  if (others.length > 0) throw new OpsError({ code: badUsage, message: "Name one file with the sheet, or none." });
  const place = checkPlace(process.env);
  const terminal = openTerminal(() => {
    console.log("\nNothing was changed.");
    process.exit(130);
  });
  try {
    const interview = openInterview(terminal, {});
    const sheet = await askSheet(interview, file ?? (terminal === null ? "-" : undefined));
    const aborted = new AbortController();
    const context = { signal: aborted.signal, report: (line: string) => console.log(`  · ${line}`) };
    // The bot looks for its store where this one puts it.
    const folder = process.env["NONET_STATE_DIR"];
    const secrets: Record<string, string> = folder ? { NONET_STATE_DIR: folder } : {};
    const cloud = await askOwnToken({ interview, env: process.env, secrets }, context, linodeToken);
    const unfinished = openRestoreFolder(place.stateDir);
    const restore = async () => {
      const copy = await withBucket(cloud, sheet, context, (storage) =>
        openNewestCopy(storage, sheet, unfinished.path, context, console.log),
      );
      return { copy, ...(await placeCopy(copy, place, secrets, readLogin())) };
    };
    const { copy, ended, clusters } = await restore().finally(unfinished.remove);
    console.log(`
The bot is back as it was at ${copy.at.slice(0, 19).replace("T", " ")} UTC: ${place.configFile}, with its store in ${place.stateDir}.
${ended === 0 ? "" : `${pluralize(ended, "run")} had not finished at that time, and will not be resumed.\n`}\
The old bot must no longer run anywhere: two bots with the same store work against each other.
This bot changes nothing until somebody allows it: ${joinWithAnd(clusters)} ${clusters.length === 1 ? "is" : "are"} frozen.

Next: ${formatCommandLine("start")}, or ${formatCommandLine("service", "install")} as root. Then type
  /unfreeze the old bot is gone
  /cluster status ${sheet.cluster}      shows whether its machines are still there
  /cluster restore ${sheet.cluster}     builds it again where they are gone
  /failover region ${sheet.cluster}     moves it elsewhere if its region does not answer`);
    return 0;
  } finally {
    terminal?.close();
  }
}
