/**
 * Which commits a site's deploy token may deploy: the newest one of the site's branch, or an earlier one of that branch that contains
 * the live commit. Git hosts hand out any commit by its id, also that of a fork's pull request, and an older job may end after a newer one.
 */
import { OpsError } from "#core/util/errors.ts";
import { shortenCommitId, type FoundCommit } from "./pin-commit.ts";

interface CiCommit {
  readonly cluster: string;
  readonly site: string;
  readonly branch: string;
  /** Full id. */
  readonly commit: string;
  /** Id of the live commit; empty if none is live. */
  readonly live: string;
}

/** Looks up `ref` in the site's repository, and compares it with the commit `base`. */
type Compare = (ref: string, base: string) => Promise<FoundCommit>;

/** What cannot be compared is refused. @throws OpsError `commit_not_allowed` */
export async function checkCiCommit(
  { cluster, site, branch, commit, live }: CiCommit,
  compare: Compare,
): Promise<void> {
  const name = `Commit ${shortenCommitId(commit)}`;
  const refuse = (message: string, advice: string) =>
    new OpsError({
      code: "commit_not_allowed",
      message,
      state: "The live site is unchanged.",
      hint: `${advice} A person can deploy it with /site deploy ${cluster} ${site} commit=${commit}.`,
    });

  const newest = await compare(branch, commit);
  if (newest.id === commit) return;
  if (newest.sinceLive?.removed !== 0)
    throw refuse(`${name} was not found on ${branch}, the branch of ${site}.`, `CI deploys only commits of ${branch}.`);

  if (live === "" || (await compare(commit, live)).sinceLive?.removed === 0) return;
  throw refuse(
    `${name} is not the newest commit of ${branch}, and is not known to contain the live commit ${shortenCommitId(live)}.`,
    "CI never rolls a site back to older code.",
  );
}
