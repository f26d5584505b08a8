import { formatHeading, judgeNode, markLine } from "#core/cards/diff-hunks.ts";
import { identifyAlert } from "#core/monitoring/alert-kinds.ts";
import type { Node, Role } from "#core/cluster/cluster.ts";
import { joinWithAnd, nameSome, pluralize } from "#core/util/format.ts";
import type { SettingSource, UsedSettings } from "../ops/facts/used-settings.ts";
import { findWayOut, type Trouble } from "#cluster/observation/ways-out.ts";
import { createAlert, type Alert } from "#cluster/observation/alert.ts";

export interface SettingsReading {
  readonly node: Node;
  readonly settings: UsedSettings;
}

type Compared = Exclude<SettingSource, "invalid" | "image" | "untouched" | "pair">;

/**
 * By source, the names of the settings that may differ between the nodes of a role. Files that Nonet manages are
 * excluded separately.
 */
const mayDiffer: Readonly<Record<Compared, RegExp | null>> = {
  // The machine's own keys and network, and the backup files that programs and editors leave behind.
  // No build removes the two Lua modules of a leftover `nginx-storage.service`, which would not start without them.
  file: /nonet|^\/etc\/(ssh\/ssh_host_|corosync\/(qdevice|qnetd)\/|systemd\/network\/|default\/grub|nginx\/lua\/(php_queue|storage)\.lua$)|(~|\.(swp|sav|dpkg-\w+|ucf-\w+))$/,
  hold: null,
  corosync: /bindnetaddr$|exec_vlan$/,
  // The replica's source, position and state. Replication filters and a delay have alerts of their own.
  replica:
    /Log_(File|Pos|Space)$|State$|Running$|Err|^Master_(Host|Server_Id)$|^Seconds_|^Gtid_|_Groups$|_Delay$|^Replicate_.*(DB|Table)$/,
  // Operators may change root's account, and the system schemas depend on MariaDB's version.
  database: /^read_only$|^account root@|^tables of (mysql|sys|\w+_schema)$/,
};

/** The groups of sources that are compared. Each group has its own alert, because it has its own remedy. */
const groups: readonly { name: string; sources: readonly Compared[]; trouble: Trouble; text: string }[] = [
  {
    name: "files",
    sources: ["file", "hold"],
    trouble: "altered",
    text: "Somebody made this change on one node only. Make all nodes match, or rebuild the node that is wrong. A rebuild deletes that node's local files.",
  },
  {
    name: "running",
    sources: ["corosync"],
    trouble: "stray",
    text: "Somebody changed this setting while Corosync was running. Restore the old value, or restart the node that is wrong.",
  },
  {
    name: "database",
    sources: ["replica", "database"],
    trouble: "altered",
    text: "This change did not replicate. Make both databases match, or rebuild the node that is wrong. A rebuild copies the data from its peer.",
  },
];

const maxDiffLines = 30;

/** A setting whose value is not the same on all nodes. Its value is `undefined` on a node that lacks it. */
interface Mismatch {
  readonly source: Compared;
  readonly name: string;
  readonly values: readonly (string | undefined)[];
  /** For each node, whether the value is still that of the Linode image from which the machine was created. */
  readonly fromImage: readonly boolean[];
}

/**
 * Raises alerts for the settings that differ between the nodes of a role. The keys begin with `settings ROLE`.
 * @param isManaged whether Nonet manages a file, so that the drift check covers it instead
 */
export function compareSettings(
  cluster: string,
  role: Role,
  readings: readonly SettingsReading[],
  isManaged: (path: string) => boolean,
): Alert[] {
  const nodes = readings.map(({ node }) => node.name);
  return groups.flatMap(({ name: group, sources, trouble, text }) => {
    const found = sources.flatMap((source) => findMismatches(source, readings)).filter(({ name }) => !isManaged(name));
    if (found.length === 0) return [];
    const suspects = nodes.filter((_, at) => found.some((one) => isOwn(one, at)));
    const [next = null, ...more] = listCandidates(readings, found)
      .filter((node) => suspects.length === 0 || suspects.includes(node))
      .slice(0, 2)
      .map((node) => findWayOut(trouble, cluster, node));
    const lines = found.flatMap((mismatch) => formatValues(nodes, mismatch));
    const rest = lines.length > maxDiffLines ? [`  … ${pluralize(lines.length - maxDiffLines, "more line")}`] : [];
    return createAlert(
      "settings differ",
      { role, detail: group },
      {
        text,
        next,
        more,
        cause: suspects.join(),
        title: `${joinWithAnd(nodes)} differ in ${nameSome(found.map(({ name }) => name))}`,
        diff: [formatHeading(`the settings in use on the ${role} nodes`), ...lines.slice(0, maxDiffLines), ...rest],
        // A new table reaches the standby a moment later.
        ...(group === "database" && { confirmations: 2 }),
      },
    );
  });
}

/** Formats a mismatch as diff lines, one for each node. */
function formatValues(nodes: readonly string[], mismatch: Mismatch): string[] {
  const suspects = nodes.filter((_, at) => isOwn(mismatch, at));
  return nodes.map((node, at) =>
    markLine(judgeNode(node, nodes, suspects), `${node}: ${mismatch.name}: ${mismatch.values[at] ?? "(none)"}`),
  );
}

/** The alert keys of the comparisons that cannot be made, because a service answered on only some of the nodes. */
export function listUncompared(role: Role, readings: readonly SettingsReading[]): string[] {
  const isPartial = (source: Compared) => new Set(readings.map(({ settings }) => source in settings)).size > 1;
  return groups
    .filter(({ sources }) => sources.some(isPartial))
    .map(({ name }) => identifyAlert("settings differ", { role, detail: name }).key);
}

/**
 * The nodes that may be offered for repair; the user chooses if the diff does not show which is wrong. The active node
 * comes last. It is left out if accounts or schemas differ, because it may have the only copy.
 */
function listCandidates(readings: readonly SettingsReading[], found: readonly Mismatch[]): string[] {
  const isActive = ({ settings }: SettingsReading) =>
    settings.database?.["read_only"] === "0" || settings.pair?.["active"] === "yes";
  const isAboutData = found.some(({ source }) => source === "database");
  return [...readings.filter((one) => !isActive(one)), ...(isAboutData ? [] : readings.filter(isActive))].map(
    ({ node }) => node.name,
  );
}

function findMismatches(source: Compared, readings: readonly SettingsReading[]): Mismatch[] {
  const all = readings.map(({ settings }) => settings[source]);
  // A program that does not run has an alert of its own.
  if (all.includes(undefined)) return [];
  return [...new Set(all.flatMap((values) => Object.keys(values ?? {})))]
    .filter((name) => mayDiffer[source]?.test(name) !== true)
    .toSorted()
    .map((name) => ({
      source,
      name,
      values: all.map((values) => values?.[name]),
      fromImage: compareWithImages(source, name, readings),
    }))
    .filter(({ values, fromImage }) => new Set(values).size > 1 && fromImage.includes(false));
}

/**
 * For each node, whether a file is still as its Linode image had it; images change over time. `untouched` cannot show a
 * deletion, so it is used only if at least one node has recorded its `image`.
 */
function compareWithImages(source: Compared, name: string, readings: readonly SettingsReading[]): boolean[] {
  const isKnown = source === "file" && readings.some(({ settings }) => settings.image !== undefined);
  return readings.map(
    ({ settings: { file, image, untouched } }) => isKnown && file?.[name] === (image ?? untouched)?.[name],
  );
}

/**
 * Whether the node at index `at` has a file or package hold that came from neither a package nor its image. Symbolic
 * links do not count, except those to /dev/null: packages create links too, so the node without the link may be the
 * wrong one.
 */
function isOwn({ source, values, fromImage }: Mismatch, at: number): boolean {
  if (fromImage[at] === true) return false;
  const value = values[at];
  return (source === "file" || source === "hold") && value !== undefined && !/^link to (?!\/dev\/null$)/.test(value);
}

/**
 * Raises an alert for services whose configuration is invalid, so that they would not start again. The keys begin with
 * `settings invalid`.
 */
export function checkValidity(cluster: string, { node, settings: { invalid = {} } }: SettingsReading): Alert[] {
  const programs = Object.keys(invalid);
  if (programs.length === 0) return [];
  const alert: Alert = createAlert(
    "settings invalid",
    { node: node.name },
    {
      title: `${joinWithAnd(programs)} on ${node.name} would not start again`,
      facts: Object.entries(invalid),
      next: findWayOut("altered", cluster, node.name),
    },
  );
  return [alert];
}
