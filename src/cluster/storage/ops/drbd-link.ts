import { z } from "zod";
import { operation } from "../../../core/cluster/operation.ts";
import { runScript, sh } from "../../../core/cluster/shell.ts";
import { lineOperation } from "../../../core/cluster/operation-helpers.ts";
import { changePacemaker } from "../../pair/ops/pacemaker.ts";

/** The connection of a replicated disk. */
const DrbdLink = z.strictObject({
  resource: z.string().regex(/^[a-z][a-z0-9]*$/),
  /** Whether it looks for the other side, or has one; a side that gave up does not. */
  linked: z.boolean(),
  /** Whether what only this side has may be overwritten by the other one. */
  discard: z.boolean(),
});

/** Takes a disk off its connection or lets it connect again; a side that is to be overwritten becomes secondary first. */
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

/** The constraint with which DRBD's handler keeps a side with older data from being promoted. */
const FenceConstraint = z.strictObject({ resource: z.string().regex(/^[a-z][a-z0-9]*$/), present: z.boolean() });

/** Takes that constraint away where its handler forgot it; only once both disks are whole. */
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
