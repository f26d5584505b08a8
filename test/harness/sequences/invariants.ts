import { z } from "zod";
import type { PlainResult } from "#core/run/playbook.ts";
import type { Testbed, VisitOutcome } from "./testbed.ts";

export interface Violation {
  readonly code: "outage" | "status_differs" | "hidden_node" | "crash" | "collision" | "dead_end";
  readonly detail: string;
}

/** What the steps so far explain. */
export interface Excuses {
  /** A role has lost its last node in service to a fault, and visitors have not been served since. */
  hasLostRole: boolean;
  hasPaused: boolean;
}

const StatusData = z.object({ sites: z.array(z.object({ site: z.string(), state: z.string() })).default([]) });

/** The states of a site in the status that agree with what a visitor gets. */
const agreeing = { served: ["up", "errors"], paused: ["paused"], failed: ["down", "errors"] };

export const isFailing = ({ sites }: VisitOutcome): boolean => Object.values(sites).includes("failed");

/** Compares what visitors get with what they should get, and with what the status says. */
export async function findViolations(
  { faults }: Testbed,
  visit: VisitOutcome,
  status: PlainResult,
  excuses: Excuses,
): Promise<Violation[]> {
  const violations: Violation[] = [];
  const said = status.brief?.verdict ?? status.verdict;
  const { sites } = StatusData.parse(status.data ?? {});
  for (const [site, got] of Object.entries(visit.sites)) {
    const isExpected = { served: true, paused: excuses.hasPaused, failed: excuses.hasLostRole }[got];
    if (!isExpected) violations.push({ code: "outage", detail: `${site} has ${got}; status: ${said}` });

    const state = sites.find((one) => one.site === site)?.state;
    // Releases name no sites in their status.
    if ((got === "failed" && status.ok) || (sites.length > 0 && !agreeing[got].includes(state ?? "")))
      violations.push({ code: "status_differs", detail: `${site} has ${got}, but is ${state}; status: ${said}` });
  }

  for (const { name, role, isInService } of await faults.listNodes()) {
    const isIdle = role === "web" && !visit.webs.includes(name);
    const isHidden = isInService ? isIdle && status.ok : !`${said} ${status.verdict} ${status.text}`.includes(name);
    if (isHidden) violations.push({ code: "hidden_node", detail: `${name} is out; status: ${said}` });
  }
  return violations;
}
