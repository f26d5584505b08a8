import { z } from "zod";
import { operation } from "../../../core/cluster/operation.ts";
import { runScript, sh } from "../../../core/cluster/shell.ts";
import { lineOperation } from "../../../core/cluster/operation-helpers.ts";
import { changePacemaker } from "../../pair/ops/pacemaker.ts";

/** The state of a DRBD resource's connection to its peer. */
const DrbdLink = z.strictObject({
  resource: z.string().regex(/^[a-z][a-z0-9]*$/),
  /** Whether DRBD is connected to its peer or trying to connect; false if it is StandAlone or not configured. */
  linked: z.boolean(),
  /** Whether to connect with `--discard-my-data`, so that the peer overwrites the changes that only this node has. */
  discard: z.boolean(),
});

/** Disconnects or reconnects a DRBD resource. A node whose changes are to be discarded is made secondary first. */
export const drbdLink = lineOperation({
  name: "disk connection",
  state: DrbdLink,
  key: ({ resource, linked }) => `${resource} ${linked ? "up" : "down"}`,
  read: ({ resource }) => sh`drbdadm cstate ${resource} 2>/dev/null || echo unknown`,
  parse(want, line = "unknown") {
    const [state = ""] = line.split("/");
    return { ...want, linked: !["StandAlone", "Unconfigured", "unknown"].includes(state) };
  },
  apply({ resource, linked, discard }) {
    if (!linked) return [runScript(sh`drbdadm disconnect ${resource}`)];
    if (!discard) return [runScript(sh`drbdadm connect ${resource}`)];
    return [runScript(sh`drbdadm secondary ${resource} && drbdadm connect --discard-my-data ${resource}`)];
  },
});

/**
 * Whether Pacemaker has the location constraint with which DRBD's fence handler keeps a node with outdated data from
 * being promoted.
 */
const FenceConstraint = z.strictObject({ resource: z.string().regex(/^[a-z][a-z0-9]*$/), present: z.boolean() });

/**
 * Deletes the location constraint of DRBD's fence handler if the handler has left it behind. Apply this only once both
 * disks are up to date.
 */
export const fenceConstraint = operation({
  name: "disk fence",
  state: FenceConstraint,
  key: ({ resource }) => resource,
  read: () => sh`cibadmin -Q -o constraints 2>/dev/null || true`,
  parse: (output, wants) =>
    wants.map(({ resource }) => ({ resource, present: output.includes(`"drbd-fence-by-handler-${resource}-`) })),
  apply: ({ resource }) => [
    changePacemaker(
      sh`cibadmin --delete --xpath ${`//rsc_location[starts-with(@id,'drbd-fence-by-handler-${resource}-')]`}`,
    ),
  ],
});
