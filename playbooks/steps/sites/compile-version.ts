import { nodesWith, type Cluster } from "../../../src/core/cluster.ts";
import type { HostedSite } from "../../../src/core/hosted-site.ts";
import { nodeStep, type Run } from "../../../src/core/playbook.ts";
import { observeValue } from "../../../src/checks/collect/query-node.ts";
import { compiledCode } from "../../../src/ops/facts/compiled-code.ts";
import type { SiteVersion } from "../../../src/ops/site-version.ts";

/** Prepares PHP for the visitors of a version, of whom the first would wait for it otherwise. Fails nowhere: they can wait. */
export async function compileVersion(
  run: Run,
  cluster: Cluster,
  { domains: [domain = ""] }: HostedSite,
  version: SiteVersion,
): Promise<void> {
  await run.parallel(nodesWith(cluster, "web"), (web) =>
    run.step(nodeStep(web, "compile", "Compile its code"), async (context) => {
      const target = run.services.connect(cluster.blueprint.name, web);
      const options = { signal: context.signal, deadlineMs: 90_000 };
      const files = await observeValue(
        context,
        async () => (await target.read([compiledCode(domain, version)], options))[0],
      );
      return { sentence: files.known ? `${files.value} files.` : `Its first pages take longer: ${files.why}` };
    }),
  );
}
