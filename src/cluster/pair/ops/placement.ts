import { z } from "zod";
import { operation } from "../../../core/cluster/operation.ts";
import { joinScripts, runScript, sh } from "../../../core/cluster/shell.ts";
import type { Script } from "../../../core/cluster/shell.ts";
import { moveConstraintPrefix } from "./pacemaker.ts";

const Id = z.string().regex(/^[A-Za-z][A-Za-z0-9_-]*$/);

const Placement = z.strictObject({
  /** Id of the resource to move. With `promoted`, it is a promotable clone, and only its promoted role moves. */
  resource: Id,
  promoted: z.boolean(),
  /** Id of the resource that starts last; the move is complete when it runs on the target node. */
  last: Id,
  /** The node on which the resource must be running for the move to begin. */
  from: Id,
  /** The node on which the resource runs; in a desired state, the target of the move. */
  node: z.string(),
  /** Whether a location constraint of `crm_resource --move` still pins the resource to a node. */
  pinned: z.boolean(),
});
/** Where a resource of a pair runs. */
export type Placement = z.infer<typeof Placement>;

/** How long the resource may take to arrive while its agent does nothing, and when the constraint expires if the run could not remove it. */
const patienceSeconds = 180;
const lifetime = "PT5M";

/**
 * Moves a resource to the other node of its pair, but only if it runs on the expected node. The move uses a location
 * constraint that expires, so that a forgotten one has no effect for long. The constraint is removed whether or not the
 * move succeeds; after a failed move, Pacemaker alone decides where the resource runs.
 * Pacemaker's standby mode would move the resource too, but would also stop the replica or the DRBD secondary.
 */
export const placement = operation<Placement>({
  name: "placement",
  state: Placement,
  key: ({ resource }) => resource,
  read: (wants) =>
    joinScripts(
      wants.map(
        ({ resource, last }) => sh`${{ script: holders(last) }} | tr '\n' ' '; echo
cibadmin -Q -A ${`//rsc_location[@id='${moveConstraintPrefix}${resource}']`} >/dev/null 2>&1 && echo yes || echo no`,
      ),
    ),
  parse(output, wants) {
    const answers = output.split("\n");
    return wants.map((want, index) => ({
      ...want,
      node: (answers[2 * index] ?? "").trim(),
      pinned: answers[2 * index + 1] !== "no",
    }));
  },
  apply: (want, changes) => [runScript(changes.some(({ field }) => field === "node") ? move(want) : clear(want))],
});

/** Prints the names of the nodes on which a resource runs, one on each line. */
const holders = (resource: string): Script => sh`crm_resource --locate --resource ${resource} --quiet 2>/dev/null`;

const clear = ({ resource }: Placement): Script => sh`crm_resource --clear --resource ${resource} --quiet`;

/** Whether anything has failed on a node; before a move nothing has. */
const failedOn = (node: string): Script =>
  sh`cibadmin -Q -A ${`//node_state[@uname='${node}']//nvpair[starts-with(@name,'fail-count-')]`} >/dev/null 2>&1`;

/** Whether its agent is starting or stopping it, which takes a database as long as its lag or a rollback. */
const isPending = ({ resource }: Placement): Script =>
  sh`cibadmin -Q -A ${`//lrm_resource[@id='${resource}']/lrm_rsc_op[@op-status='-1' and @operation!='monitor']`} >/dev/null 2>&1`;

const move = (want: Placement): Script => sh`set -u
holder() { ${{ script: holders(want.last) }}; }
clear() { ${{ script: clear(want) }}; }
at=$(holder)
case $at in
${want.from}) ;;
${want.node}) clear; exit ;;
*)
  echo ${`${want.last} is no longer on ${want.from}; nothing was moved. It runs on:`} "$at" >&2
  exit 1 ;;
esac
trap clear EXIT
prefer() { crm_resource --move --resource ${want.resource} --node ${want.node} --lifetime ${lifetime} ${want.promoted ? ["--promoted"] : []} --quiet; }
prefer || exit 1
end=$(($(date +%s) + ${patienceSeconds}))
failed() { ${{ script: failedOn(want.node) }}; }
pending() { ${{ script: isPending(want) }}; }
# To ask takes a small machine a quarter of a second of computing, which the move needs too: so as little as will do.
# What failed to start counts as running until it was stopped again. It is not tried again: Pacemaker goes back.
tries=0
until [ "$(holder)" = ${want.node} ] && ! pending && ! failed; do
  tries=$((tries + 1))
  if [ $((tries % 15)) = 0 ] && pending && ! failed; then
    end=$(($(date +%s) + ${patienceSeconds}))
    # Renews the constraint. That is refused once the resource starts on the node, where it then stays by itself.
    prefer 2>/dev/null || true
  fi
  if [ $((tries % 5)) = 0 ] && { failed || [ "$(date +%s)" -ge "$end" ]; }; then
    echo ${`${want.last} did not come up on ${want.node}.`} >&2
    exit 1
  fi
  sleep 2
done`;
