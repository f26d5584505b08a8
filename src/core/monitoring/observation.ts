/** What a check has seen, in the terms from which `assessHealth` says how things are. */
import { identifyAlert } from "./alert-kinds.ts";
import { nameSites, type SiteHealth } from "./site-health.ts";

/** Something that a check has found to be wrong, or could not find out. */
export interface ObservedProblem {
  readonly level: "critical" | "warning" | "unknown";
  /** A few words without a full stop. */
  readonly text: string;
  /** The names of the nodes that it is about. */
  readonly nodes: readonly string[];
  /** The site that it is about. Its text then names no other site. */
  readonly site?: string;
  /** The key of the alert that monitoring opens if the problem lasts. */
  readonly alertKey?: string;
  /** `split`: two nodes are active where only one may be. `down`: the node's machine is off. */
  readonly condition?: "split" | "down";
}

/** The result of a check that a command has made. */
export interface Observation {
  /** Milliseconds since 1970. */
  readonly at: number;
  readonly problems: readonly ObservedProblem[];
  /** The names of the sites that it has checked. */
  readonly sites: readonly string[];
  /** The first words of the keys of all alerts whose problem it would have found. */
  readonly checked: readonly string[];
}

/** A problem for each site that fails, or of which nothing is known. */
export const listSiteProblems = (sites: readonly SiteHealth[]): ObservedProblem[] =>
  sites.flatMap((health) => {
    const problem = describeSiteProblem(health);
    return problem === undefined ? [] : [{ ...problem, nodes: [], site: health.site }];
  });

function describeSiteProblem(health: SiteHealth): Pick<ObservedProblem, "level" | "text" | "alertKey"> | undefined {
  const { site, state, servers } = health;
  const name = nameSites([health]);
  const keyOf = (kind: "site down" | "site overloaded" | "site errors") => identifyAlert(kind, { site }).key;
  switch (state) {
    case "down":
      return { level: "critical", text: `${name} is down`, alertKey: keyOf("site down") };
    case "overloaded":
      return { level: "warning", text: `${name} is overloaded`, alertKey: keyOf("site overloaded") };
    case "errors":
      return { level: "warning", text: `${name} fails for some visitors`, alertKey: keyOf("site errors") };
    case "unknown":
      return { level: "unknown", text: `no recent request for ${name} has a result` };
    case "up":
    case "closed":
    case "empty":
    case "paused":
      return servers.length === 0 ? undefined : { level: "warning", text: `${name} fails on a web server` };
  }
}
