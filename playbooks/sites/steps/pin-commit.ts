import type { Cluster } from "#core/cluster/cluster.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { CommitId } from "#core/settings/git-source.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { OpsError } from "#core/util/errors.ts";
import { endSentence, joinWithAnd, pluralize } from "#core/util/format.ts";
import { Secret } from "#core/util/secret.ts";
import {
  repositoryCommit,
  type Commit,
  type CommitLookup,
  type CommitQuery,
} from "#features/hosting/sites/ops/facts/repository-ref.ts";
import type { SiteReleases } from "#features/hosting/sites/ops/facts/site-releases.ts";
import { joinSentences, listSentences } from "#playbooks/steps/join-text.ts";
import { askWebServer } from "#playbooks/steps/web/ask-web-server.ts";

/** Option with which a plan pins the commit that it shows, so that a later push does not change what is deployed. */
export const PinnedCommit = CommitId.optional()
  .describe("full id of the commit; the plan fills it in")
  .meta({ examples: ["b7e9b1b5c0d2a4f6e8193a7c5d0b2e4f6a8c1d3e"] });

type RepositoryQuery = CommitQuery & { readonly git: string };
export type FoundCommit = Extract<CommitLookup, { state: "found" }>;

/** Subjects on the card; its thread has more. */
const subjectsOnCard = 3;

/** Asks the repository of a site, from a web server. @throws OpsError `no_web_server` */
export async function lookUpCommit(context: PlanContext, cluster: Cluster, query: RepositoryQuery) {
  // The first use of a deploy key creates it, and a plan should store nothing that it does not need.
  const key = query.git.startsWith("https:")
    ? new Secret("")
    : (await context.services.vault.deployKey(cluster.blueprint.name, query.site)).privateKey;
  return (await askWebServer(context, cluster, repositoryCommit({ ...query, key }))).value;
}

/** @throws OpsError `repository_unreadable`, `git_host_key` or `no_such_ref` */
export function requireCommit(
  { blueprint }: Cluster,
  { site, git, ref }: RepositoryQuery,
  lookup: CommitLookup,
): FoundCommit {
  const refuse = (message: string, hint: string, code = "no_such_ref") => new OpsError({ code, message, hint });
  switch (lookup.state) {
    case "found":
      return lookup;
    case "missing":
      throw refuse(`${git} has no branch, tag or commit ${ref}.`, "Push it first, or name another one.");
    case "ambiguous":
      throw refuse(`Several commits of ${git} have an id that begins with ${ref}.`, "Type more of the id.");
    case "unsearched":
      throw refuse(
        `The history of ${git} could not be searched for ${ref} in time.`,
        "Type the full id of the commit.",
      );
    case "key changed":
      throw refuse(
        `The SSH key of ${lookup.host} has changed.`,
        `/site deploy ${blueprint.name} ${site} shows both keys, and can accept the new one.`,
        "git_host_key",
      );
    case "unreadable":
      throw refuse(
        endSentence(`The web servers cannot read ${git}: ${lookup.why || "it did not answer in time"}`),
        `Check the address. A private repository needs the deploy key that /site status ${blueprint.name} shows.`,
        "repository_unreadable",
      );
  }
}

export const shortenCommitId = (id: string): string => id.slice(0, 7);

/** `main of git@git.example.org:shop.git (commit b7e9b1b)`. */
export function nameCommit({ git, ref }: Pick<RepositoryQuery, "git" | "ref">, { id }: Commit): string {
  const commit = `commit ${shortenCommitId(id)}`;
  return id.startsWith(ref.toLowerCase()) ? `${commit} of ${git}` : `${ref} of ${git} (${commit})`;
}

/** `commit b7e9b1b of feature`; without the ref if that is the id itself. */
export const nameRef = (ref: string | undefined, id: string): string =>
  `commit ${shortenCommitId(id)}${ref === undefined || id.startsWith(ref.toLowerCase()) ? "" : ` of ${ref}`}`;

/** `commit 9184e5e (“Fix the cart”)`, from the line that a release has stored: its short id and its subject. */
export function nameReleaseCommit(line: string): string {
  const [id = "", ...subject] = line.split(" ");
  return subject.length === 0 ? `commit ${id}` : `commit ${id} (“${subject.join(" ")}”)`;
}

/** The commit of the live release. Releases of 0.4.0 have stored only its short id. */
export function findLiveCommit({ current, kept }: SiteReleases) {
  const release = kept.find(({ name }) => name === current);
  const [shortId] = /^[0-9a-f]{7,}\b/.exec(release?.commit ?? "") ?? [];
  return shortId === undefined ? undefined : { shortId, id: release?.id ?? shortId };
}

const quoteSubject = ({ subject }: Commit): string => `“${subject}”`;

/** What a commit brings and takes back, for the summary, the warnings and the explanation of a plan. */
export function describeCommit(commit: FoundCommit, live: string) {
  const { added = 0, removed = 0, newest = [] } = commit.sinceLive ?? {};
  const subject = commit.subject !== "" && `The commit's subject is ${quoteSubject(commit)}.`;
  const listFirst = (count: number, format: (commit: Commit) => string) => {
    const shown = newest.slice(0, count).map(format);
    return joinWithAnd(added > shown.length ? [...shown, `${added - shown.length} more`] : shown);
  };
  const withId = (each: Commit) => `${shortenCommitId(each.id)} ${quoteSubject(each)}`;
  const isLive = live !== "" && commit.id.startsWith(live);
  return {
    summary: joinSentences(
      added === 0 ? subject : `New since ${live}: ${listFirst(subjectsOnCard, quoteSubject)}.`,
      isLive && "That commit is already live, and will be rebuilt.",
      !isLive && live !== "" && commit.sinceLive === null && `It could not be compared with the live commit ${live}.`,
    ),
    warnings: listSentences(
      removed > 0 && `The code to be deployed lacks ${pluralize(removed, "commit")} of the live code (${live}).`,
    ),
    explanation: listSentences(added > subjectsOnCard && `The new commits: ${listFirst(newest.length, withId)}.`),
  };
}

/**
 * The commit with which a site from a repository starts, and what the plan says about it. A private repository cannot be read before
 * it has the deploy key that this plan shows; the first deployment then takes the newest commit.
 * @throws OpsError `no_such_ref`, and `repository_unreadable` once a commit is pinned
 */
export async function planFirstCommit(
  context: PlanContext,
  cluster: Cluster,
  { name, source }: HostedSite,
  pinned: string | undefined,
) {
  if (source === undefined) return undefined;
  const query = { site: name, git: source.git, ref: pinned ?? source.ref, live: "" };
  // The approval of a plan without a commit must still hold once the repository has the key.
  const staysOpen = pinned === undefined && context.isAgain === true;
  const lookup = staysOpen ? undefined : await lookUpCommit(context, cluster, query);
  // With the site in place, /site deploy can name another branch than the usual one.
  if (lookup === undefined || (pinned === undefined && lookup.state !== "found")) {
    const why = lookup?.state === "missing" ? `has no branch ${query.ref}` : "cannot be read";
    const sentence = `The repository ${why} yet, so the site gets the commit that ${query.ref} points to at the time of the deploy.`;
    return { content: source.git, sentence };
  }
  const commit = requireCommit(cluster, query, lookup);
  return { content: nameCommit(query, commit), sentence: describeCommit(commit, "").summary, id: commit.id };
}
