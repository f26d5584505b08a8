import { ownSite } from "#core/run/site-scope.ts";
import { z } from "zod";
import { shortId } from "#core/cards/run-summary.ts";
import { ClusterName } from "#core/cluster/blueprint.ts";
import { playbook } from "#core/run/playbook.ts";
import { GitRef } from "#core/settings/git-source.ts";
import { SiteName } from "#core/settings/hosted-site.ts";
import { OpsError } from "#core/util/errors.ts";
import { VersionName } from "#features/hosting/sites/ops/site-version.ts";
import { checkRestoreRoom } from "../backups/steps/check-restore-room.ts";
import { joinLines, joinSentences } from "../steps/join-text.ts";
import { repeatDeploy, requireRepository } from "./steps/build-release.ts";
import { formatImportCommand } from "./steps/copy-before-commands.ts";
import { nameCode } from "./steps/deploy-to-copy.ts";
import { findFurtherDatabases, formatDatabases } from "./steps/further-databases.ts";
import { makeCopy } from "./steps/make-copy.ts";
import { PinnedCommit } from "./steps/pin-commit.ts";
import { planCodeOfCopy } from "./steps/plan-deploy.ts";
import { addClosedNotice } from "./steps/private-link.ts";
import { planRefresh, refreshCopy } from "./steps/refresh-copy.ts";
import { reportStagingFailure } from "./steps/replace-site.ts";
import { copyStaysUntil } from "./steps/site-copies.ts";
import { describeRest, narrowPart, OnlyOption, wholeSite } from "./steps/site-part.ts";
import { loadSite, loadSiteDescription, siteChanges } from "./steps/site-releases.ts";
import { nameVersion, readVersions } from "./steps/site-versions.ts";
import { copyLifetimeDays, formatCopyAddress, listCopyCommands, nameCopyCode } from "./steps/test-copies.ts";

const input = z.object({
  cluster: ClusterName,
  site: SiteName,
  mode: z
    .enum(["refresh"])
    .optional()
    .describe("refresh loads the current live data into the existing copy, which keeps its code and password"),
  copy: VersionName.optional()
    .describe("the copy to refresh, if there are several")
    .meta({ examples: ["20261222041530"] }),
  ref: GitRef.optional()
    .describe("branch, tag or commit that the copy runs; defaults to the live code")
    .meta({ examples: ["feature"] }),
  commit: PinnedCommit,
  only: OnlyOption,
});
type Input = z.infer<typeof input>;

/** @throws OpsError `bad_input` for options of a new copy in a refresh, and the reverse */
function refuseMixedOptions({ cluster, site, mode, copy, ...ofNewCopy }: Input): void {
  const refuse = (message: string, hint: string) =>
    new OpsError({ code: "bad_input", message, state: "Nothing was changed.", hint });
  if (mode === undefined && copy !== undefined)
    throw refuse("copy= names the copy to refresh.", `Run /site copy ${cluster} ${site} refresh copy=${copy}.`);
  const [option] = Object.entries(ofNewCopy).find(([, value]) => value !== undefined) ?? [];
  if (mode !== undefined && option !== undefined) {
    const hint = `Leave it out. To change the code of a copy, run /site deploy ${cluster} ${site} ref=BRANCH to=copy.`;
    throw refuse(`A refresh changes only the data of a copy, so it takes no ${option}=.`, hint);
  }
}

/** Copies the live site, like an import with a preview: same domain, but its own files and database, and perhaps its own code. */
export const siteTrialCopy = playbook({
  name: "site copy",
  summary: "Make or refresh an isolated staging copy of a site, optionally running a branch",
  access: "operator",
  hasSecrets: true,
  input,
  risk: "reversible",
  scope: ownSite(),
  impact: "The site stays live; its pages may be slower while it is copied.",

  async checkInput(services, wanted) {
    refuseMixedOptions(wanted);
    if ((wanted.ref ?? wanted.commit) !== undefined)
      requireRepository(await loadSiteDescription(services, wanted.cluster, wanted.site));
  },

  async plan(context, wanted) {
    refuseMixedOptions(wanted);
    const { cluster, site } = await loadSite(context.services, wanted);
    await readVersions(context, cluster, site);
    await checkRestoreRoom(context, cluster, { site: site.name, countsFiles: false, servers: [] });
    if (wanted.mode === "refresh") return planRefresh(context, cluster, site, wanted.copy);

    const ref = wanted.ref ?? wanted.commit;
    const code =
      ref === undefined ? null : await planCodeOfCopy(context, cluster, site, { ref, commit: wanted.commit });
    const further = await findFurtherDatabases(context, cluster, site);
    return {
      summary: joinSentences(
        `Makes a private copy of the files and the database of ${site.name}, which needs as much disk space as the site.`,
        code !== null && `The copy runs ${code.name}.`,
        code?.sentences,
        `The copy is deleted after ${copyLifetimeDays} days unless you ${code === null ? "switch to it" : "deploy to it or refresh it"}.`,
        further.length > 0 &&
          `The copy has read-only access to the live site's additional ${formatDatabases(further)}.`,
        describeRest(narrowPart(wholeSite, wanted.only)),
      ),
      explanation: [
        "The copy has a password, runs no jobs or database events, sends no mail and cannot connect to other services.",
        ...(code?.explanation ?? []),
      ],
      ...(code !== null && { warnings: code.warnings, input: z.json().parse({ ...wanted, commit: code.id }) }),
      changes: [
        ...siteChanges(cluster, site.name, { field: "beside it", have: null, want: "a copy" }),
        ...(code === null
          ? []
          : siteChanges(cluster, site.name, { field: "code of copy", have: null, want: code.name })),
      ],
    };
  },

  async run(run, wanted) {
    const { cluster, site } = await loadSite(run.services, wanted);
    if (wanted.mode === "refresh")
      return addClosedNotice(run.services, wanted, await refreshCopy(run, cluster, site, wanted.copy), {
        isBeside: true,
      });

    const { ref, commit, only } = wanted;
    const options = Object.entries({ ref: ref ?? commit, only }).flatMap(([name, value]) =>
      value === undefined ? [] : `${name}=${value}`,
    );
    const command = [`/site copy ${wanted.cluster} ${site.name}`, ...options].join(" ");
    const next = await nameVersion(run, cluster, site);
    const code = commit === undefined ? undefined : nameCode(next.at, ref ?? commit, commit);
    const { version, staged } = await makeCopy(run, cluster, site, {
      next,
      part: narrowPart(wholeSite, only),
      code,
      command,
    });
    if (!staged.ok) return reportStagingFailure(site, staged, { name: "the copy", origin: "live site", command });

    const address = formatCopyAddress(site);
    const listMails = `/mail list ${wanted.cluster} ${site.name}`;
    const showPassword = `/runs details ${shortId(run.id)}`;
    const result = {
      ok: true,
      verdict: `A copy of ${site.name}${code === undefined ? "" : ` with ${nameCopyCode(code)}`} is ready until ${copyStaysUntil(run.services, copyLifetimeDays)}; the live site is unchanged`,
      text: joinLines(
        `Open ${address}`,
        `To see its password, run ${showPassword} (only ${run.actor} can).`,
        "A yellow bar marks each page of the copy; without it, you are on the live site.",
        code === undefined
          ? `${listMails} shows its mails, and ${formatImportCommand(cluster, site, next.name)} makes it live.`
          : `${listMails} shows its mails, and ${repeatDeploy(cluster, site, { to: next.name }).command} deploys ${code.ref} to it again.`,
        staged.output,
      ),
      confidential: `Password: ${next.key}`,
      next: [
        { command: showPassword, label: "Show the password", isOptional: true },
        { command: listMails, label: "Read its mails", isOptional: true },
        ...listCopyCommands(cluster, site, version),
      ],
      data: { site: site.name, version: next.name, address, password: next.key },
    };
    return addClosedNotice(run.services, wanted, result, { isBeside: true });
  },
});
