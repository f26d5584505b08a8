import { formatHeading, judgeNode, markLine } from "../../../core/cards/diff-hunks.ts";
import { identifyAlert } from "../../../core/monitoring/alert-kinds.ts";
import type { Node, Role } from "../../../core/cluster/cluster.ts";
import { joinWithAnd, nameSome, pluralize } from "../../../core/util/format.ts";
import type { SettingSource, UsedSettings } from "../ops/facts/used-settings.ts";
import { findWayOut, type Trouble } from "../../observation/ways-out.ts";
import type { Alert } from "../../observation/alert.ts";

export interface SettingsReading {
  readonly node: Node;
  readonly settings: UsedSettings;
}

type Compared = Exclude<SettingSource, "invalid" | "image" | "untouched" | "pair">;

/** All that may differ between the nodes of a role, beside the files that Nonet writes. */
const mayDiffer: Readonly<Record<Compared, RegExp | null>> = {
  // The machine's own keys and network, and what programs and editors leave behind. Lua modules of earlier versions of Nonet
  // stay on updated nodes, because a build that is rolled back needs them.
  file: /nonet|^\/etc\/(ssh\/ssh_host_|corosync\/(qdevice|qnetd)\/|systemd\/network\/|default\/grub|nginx\/lua\/\w+\.lua$)|(~|\.(swp|sav|dpkg-\w+|ucf-\w+))$/,
  hold: null,
  corosync: /bindnetaddr$|exec_vlan$/,
  // Its source, position and state; filters and a delay have alerts of their own.
  replica:
    /Log_(File|Pos|Space)$|State$|Running$|Err|^Master_(Host|Server_Id)$|^Seconds_|^Gtid_|_Groups$|_Delay$|^Replicate_.*(DB|Table)$/,
  // Root's account is people's own, and the server's own schemas depend on its version.
  database: /^read_only$|^account root@|^tables of (mysql|sys|\w+_schema)$/,
};

/** Each has an alert of its own, because it has a remedy of its own. */
const groups: readonly { name: string; sources: readonly Compared[]; trouble: Trouble; text: string }[] = [
  {
    name: "files",
    sources: ["file", "hold"],
    trouble: "altered",
    text: "Somebody changed that on one node only. Make it the same on all, or rebuild the node that is wrong, which loses its own files.",
  },
  {
    name: "running",
    sources: ["corosync"],
    trouble: "stray",
    text: "Somebody changed that while it ran. Set it back, or restart the node that is wrong.",
  },
  {
    name: "database",
    sources: ["replica", "database"],
    trouble: "altered",
    text: "That did not replicate. Make it the same on both, or rebuild the node that is wrong, which gets a copy of the other.",
  },
];

const maxDiffLines = 30;

/** A setting whose value is not the same on all nodes; `undefined` on those that lack it. */
interface Mismatch {
  readonly source: Compared;
  readonly name: string;
  readonly values: readonly (string | undefined)[];
  /** For each node, whether its machine came with that value. */
  readonly fromImage: readonly boolean[];
}

/**
 * Whether each node of a role would behave as the others. The keys begin with `settings ROLE`.
 * @param isManaged whether drift is checked for a file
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
    const rest = lines.length > maxDiffLines ? [`  … ${pluralize(lines.length - maxDiffLines, "line")} more`] : [];
    return {
      ...identifyAlert("settings differ", { role, detail: group }),
      severity: "warning",
      text,
      next,
      more,
      cause: suspects.join(),
      title: `${joinWithAnd(nodes)} differ in ${nameSome(found.map(({ name }) => name))}`,
      diff: [formatHeading(`what the ${role} nodes use`), ...lines.slice(0, maxDiffLines), ...rest],
      // A new table reaches the standby a moment later.
      ...(group === "database" && { confirmations: 2 }),
    };
  });
}

/** A line for each node. */
function formatValues(nodes: readonly string[], mismatch: Mismatch): string[] {
  const suspects = nodes.filter((_, at) => isOwn(mismatch, at));
  return nodes.map((node, at) =>
    markLine(judgeNode(node, nodes, suspects), `${node}: ${mismatch.name}: ${mismatch.values[at] ?? "(none)"}`),
  );
}

/** The keys of the comparisons that lack the answer of a program on some of the nodes. */
export function listUncompared(role: Role, readings: readonly SettingsReading[]): string[] {
  const isPartial = (source: Compared) => new Set(readings.map(({ settings }) => source in settings)).size > 1;
  return groups
    .filter(({ sources }) => sources.some(isPartial))
    .map(({ name }) => identifyAlert("settings differ", { role, detail: name }).key);
}

/** Where the diff does not tell which node is wrong, people choose. The active node comes last, and a database never for what only it may have. */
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

/** Linode's images change. `untouched` does not show a deletion, so it counts only beside a node that has noted its image. */
function compareWithImages(source: Compared, name: string, readings: readonly SettingsReading[]): boolean[] {
  const isKnown = source === "file" && readings.some(({ settings }) => settings.image !== undefined);
  return readings.map(
    ({ settings: { file, image, untouched } }) => isKnown && file?.[name] === (image ?? untouched)?.[name],
  );
}

/** Whether a node has something that neither a package nor its image gave it. Packages make links, too, so the node without one may be the wrong one. */
function isOwn({ source, values, fromImage }: Mismatch, at: number): boolean {
  if (fromImage[at] === true) return false;
  const value = values[at];
  return (source === "file" || source === "hold") && value !== undefined && !/^link to (?!\/dev\/null$)/.test(value);
}

/** Programs that run, and would not start again. The keys begin with `settings invalid`. */
export function checkValidity(cluster: string, { node, settings: { invalid = {} } }: SettingsReading): Alert[] {
  const programs = Object.keys(invalid);
  if (programs.length === 0) return [];
  const alert: Alert = {
    ...identifyAlert("settings invalid", { node: node.name }),
    severity: "warning",
    title: `${joinWithAnd(programs)} on ${node.name} would not start again`,
    text: "Its configuration has an error. Rebuilding the node ends that, but loses its own files; to keep them, correct the error by hand.",
    facts: Object.entries(invalid),
    next: findWayOut("altered", cluster, node.name),
  };
  return [alert];
}
