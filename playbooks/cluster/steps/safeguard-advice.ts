import { Document, isScalar, visit } from "yaml";
import type { SuggestedCommand } from "#core/command/action.ts";
import type { Safeguard } from "#core/settings/safeguards.ts";
import type { MissingSafeguard } from "./missing-safeguards.ts";

const risks: Readonly<Record<Safeguard, string>> = {
  alerts: "No chat channel is notified of faults.",
  mentions: "Nobody is paged during an outage.",
  service: "Nonet stops when its terminal is closed.",
  watchdog: "Nobody is told if Nonet dies.",
  network: "If this machine's address changes, Nonet is locked out of the nodes.",
  certificates: "Browsers show your visitors a certificate warning.",
  backups: "Deleted data is lost permanently.",
  sheet: "Only this bot can decrypt the backups.",
  mail: "Sites cannot send mail.",
};

/** Each risk with its remedy, and then all that belongs into nonet.yaml. */
export function describeMissingSafeguards(cluster: string, missing: readonly MissingSafeguard[]): string[] {
  const last = missing.at(-1);
  if (last === undefined) return [];
  const settings = formatSettings(cluster, missing);
  return [
    ...missing.map(({ name, advice }) => `- ${name}: ${risks[name]} ${advice}`),
    ...(settings === null
      ? []
      : [
          `\nMerge this into nonet.yaml, with your own values for the examples. Then reload Nonet, and run /cluster build ${cluster}.`,
          `\n${settings}`,
        ]),
    `\nTo skip one of these safeguards and stop its reminders, list it under “declined”, like this:`,
    `\n${formatYaml({ clusters: [{ name: cluster, declined: [last.name] }] })}`,
  ];
}

/** One piece, because two remedies can share a key. Of those, the one that has more counts. `null` if none is a setting. */
function formatSettings(name: string, missing: readonly MissingSafeguard[]): string | null {
  const collect = (place: "top" | "cluster") => {
    const entries = missing.flatMap(({ settings }) => Object.entries(settings?.[place] ?? {}));
    const bySize = entries.toSorted(([, one], [, other]) => JSON.stringify(one).length - JSON.stringify(other).length);
    return Object.fromEntries(bySize);
  };
  const top = collect("top");
  const cluster = collect("cluster");
  const all = { ...top, ...(Object.keys(cluster).length > 0 && { clusters: [{ name, ...cluster }] }) };
  return Object.keys(all).length === 0 ? null : formatYaml(all);
}

/** With lists of words on one line, as `nonet init` writes them. */
function formatYaml(value: object): string {
  const document = new Document(value);
  visit(document, { Seq: (_, list) => void (list.flow = list.items.every(isScalar)) });
  return document.toString({ flowCollectionPadding: false }).trimEnd();
}

/** The list in one line; none if nothing is missing. */
export const summarizeMissingSafeguards = (missing: readonly Safeguard[]): string[] =>
  missing.length === 0 ? [] : [`Missing before production: ${missing.join(", ")}.`];

/** The button that shows the whole list. */
export const suggestSafeguards = (cluster: string): SuggestedCommand => ({
  command: `/cluster safeguards ${cluster}`,
  label: "Prepare for production",
  isOptional: true,
});
