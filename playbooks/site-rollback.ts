import { z } from "zod";
import { ClusterName, nodesWith } from "../src/core/cluster.ts";
import { OpsError } from "../src/core/errors.ts";
import { SiteName } from "../src/core/hosted-site.ts";
import { playbook } from "../src/core/playbook.ts";
import { ReleaseName } from "../src/ops/site-release.ts";
import type { SiteReleases } from "../src/ops/facts/site-releases.ts";
import { loadCluster } from "./steps/load-cluster.ts";
import { completeSite } from "../src/core/site-app.ts";
import { copyBefore } from "./steps/sites/copy-before-commands.ts";
import { listSiteCopies } from "./steps/sites/site-copies.ts";
import { findSite, prepareRelease, readReleases, serveRelease } from "./steps/sites/site-releases.ts";

/** Serves an earlier release of a site again: the one before the current one, unless another is named. */
export const siteRollback = playbook({
  name: "site rollback",
  summary: "Serve an earlier release of a site again",
  access: "operator",
  input: z.object({
    cluster: ClusterName,
    site: SiteName,
    release: ReleaseName.optional().meta({ examples: ["2026-12-21-083112"] }),
  }),
  risk: "reversible",

  async plan(context, { cluster: name, site: wanted, release }) {
    const cluster = await loadCluster(context.services, name);
    const site = findSite(cluster, wanted);
    const known = await readReleases(context.services, cluster, site, context);
    const earlier = findEarlier(site.name, known, release);
    const [have, want] = [known.current, earlier.name].map((one) => `${one} ${commitOf(known, one)}`);
    const copies = await listSiteCopies(context.services, cluster, site, context);
    // What later releases did to the database stays, unless somebody puts a copy back.
    const later =
      completeSite(site).migrate.length === 0 ? [] : known.kept.filter(({ name: one }) => one > earlier.name);
    const changed = later.findLast(({ name: one }) => copies.includes(copyBefore(one)));
    const note =
      changed === undefined
        ? "What newer code changed in the database stays."
        : `Careful: release ${changed.name} has changed the database, which stays as it is. Its copy from before that is ${copyBefore(changed.name)}: /site import puts it back, without what was written since.`;
    return {
      summary: `Serves release ${earlier.name} of ${site.name} again. ${note}`,
      changes: nodesWith(cluster, "web").map((web) => ({
        ...{ node: web.name, operation: "site", key: site.name },
        changes: [{ field: "release", have: have ?? null, want: want ?? earlier.name }],
      })),
    };
  },

  async run(run, { cluster: name, site: wanted, release }) {
    const cluster = await loadCluster(run.services, name);
    const site = findSite(cluster, wanted);
    const found = await run.step(
      { name: "look", title: `Look at the releases of ${site.name}`, value: Found },
      async (context) => {
        const known = await readReleases(run.services, cluster, site, context);
        const earlier = findEarlier(site.name, known, release);
        return {
          sentence: `${earlier.name}: ${earlier.commit}.`,
          value: { before: known.current, release: earlier.name },
        };
      },
    );
    const ready = await prepareRelease(run, cluster, { site, release: found.release });
    return serveRelease(run, cluster, { site, ...found, ready });
  },
});

const Found = z.object({ before: z.string().nullable(), release: z.string() });

const commitOf = ({ kept }: SiteReleases, name: string | null): string =>
  kept.find((one) => one.name === name)?.commit ?? "";

/** @throws OpsError `no_such_release` */
function findEarlier(site: string, { current, kept }: SiteReleases, wanted: string | undefined) {
  const earlier = kept.find(({ name }) =>
    wanted === undefined ? current !== null && name < current : name === wanted,
  );
  if (earlier !== undefined) return earlier;
  const others = kept.flatMap(({ name }) => (name === current ? [] : [name]));
  throw new OpsError({
    code: "no_such_release",
    message: wanted === undefined ? `${site} has no earlier release.` : `${site} has no release ${wanted}.`,
    state: "Visitors get what they got before.",
    hint: others.length === 0 ? "There is no other one." : `There are: ${others.join(", ")}.`,
  });
}
