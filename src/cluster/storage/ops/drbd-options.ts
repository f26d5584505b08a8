import { z } from "zod";
import { operation } from "../../../core/cluster/operation.ts";
import { joinScripts, runScript, sh } from "../../../core/cluster/shell.ts";
import { diffField } from "../../../core/cluster/operation-helpers.ts";

const DrbdOptions = z.strictObject({
  resource: z.string().regex(/^[a-z][a-z0-9]*$/),
  /** As in the configuration file. All others have DRBD's defaults. */
  options: z.record(z.string(), z.string()),
});
type DrbdOptions = z.infer<typeof DrbdOptions>;

/**
 * The options that a running DRBD uses. Comparing the two nodes would not do: a change of the protocol on one reaches both. Without a
 * connection or a disk their options do not exist, and are read from the configuration when they come back.
 */
export const drbdOptions = operation({
  name: "DRBD options",
  isConfiguration: true,
  state: DrbdOptions,
  key: ({ resource }) => resource,
  read: (wants) =>
    joinScripts(
      wants.map(
        ({ resource }) => sh`{
  drbdsetup show --show-defaults ${resource} && echo '## files' && drbdadm dump all
  echo '## end'
} 2>/dev/null | grep -v shared-secret`,
      ),
    ),
  parse(output, wants) {
    const answers = output.split("## end\n");
    return wants.map((want, at) => parseOptions(want, answers[at] ?? ""));
  },
  diff: (have, want) =>
    Object.keys({ ...want.options, ...have?.options }).flatMap((name) =>
      diffField(name, have?.options[name], want.options[name] ?? "default"),
    ),
  // A whole “adjust” would also connect a node that somebody has disconnected, and attach a disk that has failed.
  apply: ({ resource }) => [
    runScript(sh`set -e
commands=$(drbdadm --dry-run adjust ${resource})
printf '%s\n' "$commands" | sed -nE 's/^drbdsetup[^ ]* ((net|disk|resource)-options )/drbdsetup \1/p' | sh -e`),
  ],
});

function parseOptions({ resource, options }: DrbdOptions, output: string): DrbdOptions {
  const [running = [], configured = []] = output.split("## files\n").map(listOptions);
  // People may set further options in files of their own. If DRBD refuses its files, nobody can tell which those are.
  const isInNoFile = (name: string) => configured.length > 0 && configured.every((one) => one.name !== name);
  const compared = running.filter(
    ({ name, isDefault }) => name in options || (!isDefault && name !== "size" && isInNoFile(name)),
  );
  return { resource, options: { ...options, ...Object.fromEntries(compared.map(({ name, value }) => [name, value])) } };
}

/** The options in the syntax of drbd.conf, where `no-disk-flushes;` is an old spelling of `disk-flushes no;`. */
const listOptions = (text: string) =>
  [...text.matchAll(/^\s*(?:no-)?([a-z][a-z\d-]*)[ \t]*"?([^";{\n]*)"?;(.*)$/gm)].map(
    ([, name = "", value = "", comment = ""]) => ({
      name,
      value: value.replace(/^(\d+)k$/, (all, kib: string) =>
        Number(kib) % 1024 === 0 ? `${Number(kib) / 1024}M` : all,
      ),
      isDefault: comment.endsWith("default"),
    }),
  );
