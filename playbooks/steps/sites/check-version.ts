import { nodesWith, type Cluster, type Node } from "../../../src/core/cluster.ts";
import { OpsError } from "../../../src/core/errors.ts";
import type { HostedSite } from "../../../src/core/hosted-site.ts";
import { nodeStep, type Run } from "../../../src/core/playbook.ts";
import { unlessUnreachable } from "./ask-web-server.ts";
import { describeAnswer, isWell, requestPage } from "./visit-site.ts";

/** Where applications send visitors who shall set them up: whoever comes first would own the site. */
const installer = /\/(?:install|installation|setup)(?:\.php|\/|$)/;

/**
 * Asks each web server for the page of a version that visitors do not get yet. One that does not answer shows it like the others when it is
 * back.
 * @throws OpsError `version_fails` when the page fails
 */
export async function checkVersion(
  run: Run,
  cluster: Cluster,
  { site, key, hasData }: { readonly site: HostedSite; readonly key: string; readonly hasData: boolean },
): Promise<void> {
  const [domain = ""] = site.domains;
  const question = { domain, path: site.check, at: { preview: key } };
  await run.parallel(nodesWith(cluster, "web"), (web) =>
    run.step(nodeStep(web, "try", "Test the new site"), async (context) => {
      const reply = await unlessUnreachable(context, () => requestPage(context, cluster, web, question));
      if (!reply.known) return { sentence: reply.why };
      const answer = reply.value;
      if (hasData && installer.test(answer.location ?? "")) throw notInstalledError(web, answer.location ?? "");
      if (isWell(answer)) return { sentence: `${site.check} ${describeAnswer(answer)}.` };
      throw new OpsError({
        code: "version_fails",
        node: web.name,
        message: `${site.check} of the new site ${describeAnswer(answer)}.`,
        state: "No visitor has seen it; the live site is unchanged.",
        hint: `Fix the archive and import it again. To test another page instead, set it as “check” of ${site.name} in nonet.yaml.`,
      });
    }),
  );
}

const notInstalledError = (web: Node, location: string): OpsError =>
  new OpsError({
    code: "version_fails",
    node: web.name,
    message: `The new site redirects to its installer at ${location}: it cannot find its tables in the database.`,
    state: "No visitor has seen it; the live site is unchanged.",
    hint: "Export all tables of the old database with their data, and import it again.",
  });
