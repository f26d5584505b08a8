import { z } from "zod";
import { desiredItem, type DesiredItem } from "../../../core/cluster/operation.ts";
import { runScript, sh } from "../../../core/cluster/shell.ts";
import { lineOperation } from "../../../core/cluster/operation-helpers.ts";

const Standby = z.strictObject({
  /** The node itself; it says so of itself. */
  node: z.string().regex(/^[a-z]{1,10}\d{1,3}$/),
  standby: z.boolean(),
});

/**
 * Whether Pacemaker may run anything on a node, for as long as the node stays up: `lifetime reboot` ends
 * when the node leaves its pair, so that an interrupted restart leaves no node in standby.
 * What an administrator set for good is another attribute, and is left alone.
 * Maintenance mode would not do for a restart, because the peer would not take over.
 */
export const standby = lineOperation({
  name: "standby",
  state: Standby,
  key: (want) => want.node,
  read: ({ node }) => sh`crm_attribute --quiet ${attribute(node)} --query 2>/dev/null || echo off`,
  parse: ({ node }, line) => ({ node, standby: line === "on" }),
  apply: ({ node, standby: on }) => [
    runScript(sh`crm_attribute ${attribute(node)} ${on ? ["--update", "on"] : ["--delete"]}`),
  ],
});

const attribute = (node: string) => ["--node", node, "--name", "standby", "--lifetime", "reboot"];

/** A node on which Pacemaker may run nothing, or may again. */
export const standbyItem = (node: string, on: boolean): DesiredItem => desiredItem(standby, { node, standby: on });
