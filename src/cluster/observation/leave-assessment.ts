import { z } from "zod";
import { Refusal } from "./precondition.ts";

/** Whether a node can be taken out of service. */
export const LeaveAssessment = z.object({
  finding: z.string(),
  /** Absent when the check passed. */
  refusal: Refusal.exactOptional(),
  /** The node is the active one of its pair, so a failover must come first. */
  active: z.boolean().exactOptional(),
  /** Nothing can take over from the node, so all sites are down while it is out of service. */
  stopsSites: z.boolean().exactOptional(),
  /** What that failover would wait for or interrupt; only set in plans. */
  waits: z.string().exactOptional(),
  /** The node is online in its pair, so Pacemaker must stop its resources. */
  member: z.boolean().exactOptional(),
  /** The node is already out of service. */
  isOut: z.boolean().exactOptional(),
  /** Web servers that no load balancer uses and that do not serve: an interrupted `/cluster scale` leaves them. */
  unfinished: z.array(z.string()).readonly().exactOptional(),
});
export type LeaveAssessment = Readonly<z.infer<typeof LeaveAssessment>>;
