import { ownSite } from "#core/run/site-scope.ts";
import { z } from "zod";
import { ClusterName } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import { GitHostKey } from "#core/settings/git-host-key.ts";
import { GitRef } from "#core/settings/git-source.ts";
import { SiteName } from "#core/settings/hosted-site.ts";
import { playbook } from "#core/run/playbook.ts";
import { copyDays, riskOfLoss } from "#core/run/risk-of-loss.ts";
import { repositoryRef } from "#features/hosting/sites/ops/facts/repository-ref.ts";
import { askWebServer } from "../steps/web/ask-web-server.ts";
import { requireRepository, type WantedCode } from "./steps/build-release.ts";
import { deployRelease } from "./steps/deploy-release.ts";
import { deployToCopy } from "./steps/deploy-to-copy.ts";
import { guardInstaller } from "./steps/guard-installer.ts";
import { PinnedCommit } from "./steps/pin-commit.ts";
import { planDeploy } from "./steps/plan-deploy.ts";
import { addClosedNotice } from "./steps/private-link.ts";
import { loadSite, loadSiteDescription } from "./steps/site-releases.ts";

/** Serves new code of a site, or the same code with new settings, to its visitors or in a test copy. */
export const siteDeploy = playbook({
  name: "site deploy",
  summary: "Fetch, build and test the code of a site, then serve it on all web servers at once",
  access: "operator",
  version: 2,
  input: z.object({
    cluster: ClusterName,
    site: SiteName,
    ref: GitRef.optional()
      .describe("branch, tag or commit; defaults to the one that the site or the copy is set to")
      .meta({ examples: ["v1.2"] }),
    commit: PinnedCommit,
    hostkey: GitHostKey.optional()
      .describe("accepts this new SSH key of a git host; the card of a failed deploy fills it in")
      .meta({ examples: ["SHA256:uNiVztksCsDhcc0u9e8BujQXVUpKZIDTMczCvj3tD2s@git.example.org"] }),
    to: z
      .string()
      .regex(/^(?:copy|\d{14})$/, "expected copy, or the name of a copy such as 20261222041530")
      .optional()
      .describe("copy deploys to the staging copy; if there are several, give its name")
      .meta({ examples: ["copy"] }),
    only: z
      .enum(["settings"])
      .optional()
      .describe("settings applies the saved .env to the running commit, without new code or migrations"),
  }),
  risk: riskOfLoss("may delete", copyDays.beforeCommands),
  scope: ownSite(),

  async checkInput(services, input) {
    requireRepository(await loadSiteDescription(services, input.cluster, input.site));
    refuseRefWithSettings(input);
  },

  async isOptionValue(context, { ref, ...input }) {
    const { cluster, site } = await loadSite(context.services, input);
    if (ref === undefined || site.source === undefined) return false;
    const { git } = site.source;
    const { privateKey: key } = await context.services.vault.deployKey(input.cluster, site.name);
    const { web, value: exists } = await askWebServer(
      context,
      cluster,
      repositoryRef({ site: site.name, git, ref, key }),
    );
    if (exists !== null) return exists;
    throw new OpsError({ code: "repository_unreadable", message: `${web.name} cannot read ${git}.` });
  },

  async plan(context, input) {
    const { cluster, site } = await loadSite(context.services, input);
    refuseRefWithSettings(input);
    return planDeploy(context, cluster, site, input);
  },

  async run(run, input) {
    const { cluster, site } = await loadSite(run.services, input);
    if (input.to !== undefined)
      return addClosedNotice(run.services, input, await deployToCopy(run, cluster, site, input), { isBeside: true });
    if (input.only === undefined) await guardInstaller(run, cluster, site, null);
    return addClosedNotice(run.services, input, await deployRelease(run, cluster, site, input));
  },
});

/** @throws OpsError `bad_input` */
function refuseRefWithSettings({ ref, only }: WantedCode): void {
  if (ref === undefined || only === undefined) return;
  throw new OpsError({
    code: "bad_input",
    message: `only=settings keeps the code as it is, so it cannot deploy ${ref}.`,
    state: "Nothing was changed.",
    hint: "Leave out one of the two options. Deploying new code also applies the saved settings.",
  });
}
