import { observeValue } from "#cluster/observation/query-node.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { OpsError } from "#core/util/errors.ts";
import { endSentence, joinWithAnd } from "#core/util/format.ts";
import { joinSentences } from "#playbooks/steps/join-text.ts";
import { nameContent, readContent, type ContentKind } from "./site-content.ts";

/** Codes with which a site is not filled. */
export const fillRefusals = ["site_has_content", "content_unknown"] as const;

interface EmptySite {
  readonly site: string;
  /** What it must not have. */
  readonly kinds: readonly ContentKind[];
  /** What the run has changed so far. */
  readonly state: string;
}

/**
 * Guards what gives a site its first content, because that offers no way back. Returns the content of other kinds that the site has.
 * @throws OpsError `site_has_content` or `content_unknown`
 */
export async function requireEmptySite(
  context: PlanContext,
  cluster: Cluster,
  { site, kinds, state }: EmptySite,
): Promise<ContentKind[]> {
  const { name, sites } = cluster.blueprint;
  const content = await observeValue(context, () => readContent(context, cluster, site));
  if (!content.known)
    throw new OpsError({
      code: "content_unknown",
      message: endSentence(`Nonet cannot tell whether ${site} has content, so it has stopped. ${content.why}`),
      state,
      hint: `Run the command again when /cluster status ${name} shows that storage and database work.`,
      next: [{ command: `/cluster status ${name}`, label: "Show the status" }],
    });

  const found = content.value.filter((kind) => kinds.includes(kind));
  if (found.length === 0) return content.value;

  const known = sites.find((one) => one.name === site);
  const owner = known === undefined ? `A former site named ${site} left behind` : `${site} already has`;
  throw new OpsError({
    code: "site_has_content",
    message: `${owner} ${joinWithAnd(found.map(nameContent))}, and /site add fills only an empty site.`,
    state,
    hint: joinSentences(
      known === undefined &&
        "Choose another name, or add it as a php site without a source, to serve the existing content.",
      known?.source !== undefined && `/site deploy ${name} ${site} deploys its repository.`,
      describeImport(name, site),
    ),
  });
}

/** The way to other content for a site that has some. */
export const describeImport = (cluster: string, site: string): string =>
  `To replace its content and keep the current content so that you can undo this, run /site import ${cluster} ${site} ADDRESS.`;
