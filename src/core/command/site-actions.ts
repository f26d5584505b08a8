import type { Health } from "../monitoring/health.ts";
import type { SiteSummary } from "../monitoring/monitoring.ts";
import type { Option } from "./option.ts";
import type { SiteRef } from "./site-view.ts";

/** A site that somebody may see. */
export interface ListedSite extends SiteRef {
  /** `false` for the unnamed site under the older key `site`, which has no page. */
  readonly isHosted: boolean;
  readonly hasRepository: boolean;
  /**
   * What its visitors get: it is `idle` without requests or pages, `failing` when it is down or has errors, and `closed` until it is
   * installed. Also follows a pause or a resume that monitoring has not seen yet.
   */
  readonly state: "serving" | "idle" | "paused" | "closed" | "failing" | "unknown";
  readonly health: Health;
  /** `null` before monitoring has counted its requests. */
  readonly summary: SiteSummary | null;
  /** Everything that was written before this time can be restored; `null` before its first backup. */
  readonly backedUpAt: number | null;
}

/** A button of a site that somebody may use. It gives its command with the cluster, the site and the values of its fields. */
export interface SiteAction {
  readonly label: string;
  /** Without the slash. */
  readonly command: string;
  /** What the button asks for; none when a click is enough. */
  readonly fields: readonly Option[];
}

interface SiteActionDeclaration extends Pick<SiteAction, "label" | "command"> {
  /** The options that it asks for, each with the hint of its field; `null` for the option's own description. */
  readonly asks?: Readonly<Record<string, string | null>>;
  readonly appliesTo: (site: ListedSite) => boolean;
}

/** The buttons of a site, on its page in the web console and in Slack's Home tab. */
export const siteActions: readonly SiteActionDeclaration[] = [
  { label: "Deploy", command: "site deploy", appliesTo: ({ hasRepository }) => hasRepository },
  { label: "Roll back", command: "site rollback", appliesTo: ({ hasRepository }) => hasRepository },
  {
    label: "Pause",
    command: "site pause",
    asks: { duration: null, reason: "visitors see this text instead of the site" },
    appliesTo: ({ state }) => state !== "paused" && state !== "closed",
  },
  { label: "Resume", command: "site resume", appliesTo: ({ state }) => state === "paused" },
  { label: "Open to visitors", command: "site resume", appliesTo: ({ state }) => state === "closed" },
  { label: "Read logs", command: "site logs", appliesTo: () => true },
];
