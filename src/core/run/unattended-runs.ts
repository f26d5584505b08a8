import { z } from "zod";
import { unqualifyName } from "../command/built-in-names.ts";
import type { Json } from "../util/json.ts";

// Stored names by which cards recognize runs that no person started, also those of earlier versions.

/** Each is the playbook `nights TASK`. */
export const nightTasks = ["rejoin", "grow", "shrink", "scale-back", "upgrade"] as const;
export type NightTask = (typeof nightTasks)[number];

/** Whether it deletes a temporary web server: one that is idle, or whose time is over. Who added it has allowed that. */
export const isRemoval = (task: NightTask): boolean => task === "shrink" || task === "scale-back";

/** Stands for the node of a task that is about all of them. */
export const allNodes = "all";

/** Key of the notice that announces an unattended run. */
export const announcementKey = (cluster: string): string => `nights announced:${cluster}`;

const UnattendedInput = z.object({ cluster: z.string(), node: z.string() });

/** The command that finishes an unattended run, which people cannot resume; `undefined` for other runs. */
export function findManualCommand(run: { readonly playbook: string; readonly input: Json }): string | undefined {
  const task = nightTasks.find((one) => unqualifyName(run.playbook) === `nights ${one}`);
  // A playbook of an extension can have such a name, with other options.
  const input = UnattendedInput.safeParse(run.input);
  if (task === undefined || !input.success) return undefined;

  const { cluster, node } = input.data;
  if (task === "rejoin") return `/node rejoin ${cluster} ${node}`;
  if (task === "upgrade") return `/cluster upgrade ${cluster}`;

  const index = Number(node.slice("web".length));
  const webServers = isRemoval(task) ? index - 1 : index;
  return `/cluster scale ${cluster} web ${webServers}`;
}
