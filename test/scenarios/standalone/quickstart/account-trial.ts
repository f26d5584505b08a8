import { listMachines } from "#packages/lab/src/list.ts";
import { readSettings } from "#packages/lab/src/settings.ts";
import { listAddresses } from "#test/harness/cli/report.ts";
import { readCommands } from "./printed-commands.ts";

/** The commands of the trial on one's own account. */
export const readAccountTrial = (): string[] => readCommands("start/linode-trial.md", /\n## What the trial settles\n/);

/** What the page says that the report holds. */
const promised = [
  / build, run .*: done after \d+ s/,
  / cluster drill, run .*: done after \d+ s/,
  / destroy, run .*: done after [\d.]+ s/,
  /lb1 came with Debian \d+\.\d+, kernel \d.*, networking active.*, eth0 \w+ IPv4/,
  /lb2 can take over <address \d+>/,
  /lb1 has Debian .* Its BGP sessions: 4 Established \(hold time 6 s\)/,
  /lb2 has Debian .* Its BGP sessions: 4 Established \(hold time 6 s\)/,
  /^ {2}db cut \| [\d.]+ m?s \| \d+ \| 0$/m,
  /^linode_boot finished: \d+, in [\d.]+ s/m,
  /POST \/v4\/linode\/instances → 200 \(one of 9\)\n {2}sent: .*"image":"linode\/debian13"/,
];

/** Lists the commands that failed, the machines that are left, and what the report lacks or must not have. */
export async function judgeAccountTrial(
  screen: readonly string[],
  report: string,
  hidden: readonly string[],
): Promise<string[]> {
  const machines = await listMachines(readSettings(process.env).stateDir);
  const leaks = [...["tryout", ...hidden].filter((text) => report.includes(text)), ...listAddresses(report)];
  return [
    ...screen.filter((line) => /^\[[1-9]\d*\] /.test(line)).map((line) => `a command failed before ${line}`),
    ...machines.map(({ label }) => `${label} is left`),
    ...promised.filter((pattern) => !pattern.test(report)).map((pattern) => `the report lacks ${pattern}`),
    ...leaks.map((text) => `the report has ${text}`),
  ];
}
