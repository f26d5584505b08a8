import { ownSite } from "#core/run/site-scope.ts";
import { z } from "zod";
import { ClusterName } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import { SiteName } from "#core/settings/hosted-site.ts";
import { playbook } from "#core/run/playbook.ts";
import { ReleaseName } from "#features/hosting/sites/ops/site-release.ts";
import type { SiteReleases } from "#features/hosting/sites/ops/facts/site-releases.ts";
import { completeSite } from "#core/settings/site-app.ts";
import { nameSafetyCopy } from "./steps/copy-before-commands.ts";
import { nameReleaseCommit } from "./steps/pin-commit.ts";
import { listSiteCopies } from "./steps/site-copies.ts";
import {
  findCommit,
  loadSite,
  prepareRelease,
  readReleases,
  serveRelease,
  siteChanges,
} from "./steps/site-releases.ts";

/** Serves an earlier release of a site again: the one that the current one has replaced, unless another is named. */
export const siteRollback = playbook({
  name: "site rollback",
  summary: "Undo the last deploy: roll a site back to an earlier release",
  access: "operator",
  input: z.object({
    cluster: ClusterName,
    site: SiteName,
    release: ReleaseName.optional().meta({ examples: ["2026-12-21-083112"] }),
  }),
  risk: "reversible",
  scope: ownSite({ isBrief: true }),
  needsBuild: () => false,
  impact: "No outage expected. Visitors get the earlier code and settings, with today's data.",

  async plan(context, input) {
    const { cluster, site } = await loadSite(context.services, input);
    const releases = await readReleases(context, cluster, site);
    const earlier = findEarlier(site.name, releases, input.release);
    const describe = (release: string | null) => `${release} ${findCommit(releases, release) ?? ""}`;
    // A stored plan of 0.4.0 pins no release, and its approval holds only for the same change.
    const change =
      context.isAgain === true && input.release === undefined
        ? { field: "release", have: describe(releases.current), want: describe(earlier.name) }
        : {
            field: "earlier release",
            have: releases.current,
            want: `${earlier.name}, with ${nameReleaseCommit(earlier.commit)}`,
          };

    const copies = await listSiteCopies(context, cluster, site);
    const hasMigrations = completeSite(site).migrate.length > 0;
    const migrated = hasMigrations ? releases.kept.filter(({ name }) => name > earlier.name) : [];
    const summary = `Rolls ${site.name} back to release ${earlier.name}. ${describeMigrations(migrated, copies)}`;
    // Only a first plan settles the input.
    const settled = context.isAgain !== true && { input: { ...input, release: earlier.name } };
    return { summary, ...settled, changes: siteChanges(cluster, site.name, change) };
  },

  async run(run, input) {
    const { cluster, site } = await loadSite(run.services, input);
    const step = { name: "look", title: `List the releases of ${site.name}`, value: Rollback };
    const rollback = await run.step(step, async (context) => {
      const releases = await readReleases(context, cluster, site);
      const { name, commit } = findEarlier(site.name, releases, input.release);
      return { sentence: `${name}: ${commit}.`, value: { before: releases.current, release: name } };
    });

    const ready = await prepareRelease(run, cluster, { site, release: rollback.release });
    return serveRelease(run, cluster, { site, ...rollback, ready });
  },
});

const Rollback = z.object({ before: z.string().nullable(), release: z.string() });

/** A rollback does not undo the migrations of newer releases; only restoring a copy does. */
function describeMigrations(migrated: SiteReleases["kept"], copies: readonly string[]): string {
  const oldest = migrated.findLast(({ name }) => copies.includes(nameSafetyCopy(name)));
  if (oldest === undefined) return "Database changes by newer releases are kept.";
  return `Careful: release ${oldest.name} changed the database, and the rollback does not undo that. /site import can restore ${nameSafetyCopy(oldest.name)}, the copy from before that release, which lacks later writes.`;
}

/** @throws OpsError `no_such_release` */
function findEarlier(site: string, { current, kept }: SiteReleases, wanted: string | undefined) {
  // After a rollback, the release before the next one by name is the one that was taken back.
  const replaced = kept.find(({ name }) => name === current)?.replaced;
  const earlier =
    kept.find(({ name }) => name === (wanted ?? replaced)) ??
    kept.find(({ name }) => wanted === undefined && current !== null && name < current);
  if (earlier !== undefined) return earlier;

  const others = kept.map(({ name }) => name).filter((name) => name !== current);
  throw new OpsError({
    code: "no_such_release",
    message: wanted === undefined ? `${site} has no earlier release.` : `${site} has no release ${wanted}.`,
    state: "The live site is unchanged.",
    hint: others.length === 0 ? "It has no other release." : `Its other releases: ${others.join(", ")}.`,
  });
}
