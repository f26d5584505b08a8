import type { Feature } from "../feature.ts";
import { findDamage, toDamageNotice, nameDamageNotice } from "./damage.ts";
import { plainText } from "#core/util/text.ts";

/** Tells people of options of sites in which a release up to 0.4.0 has stored its mask for secrets. */
export const maskedOptions: Feature = {
  createBackgroundJob({ services: { clusters }, engine: { notices } }) {
    /** The text of the notice, by cluster; `null` without damage. */
    const reported = new Map<string, string | null>();
    return {
      failure: "The stored options of sites could not be checked.",
      async visit(cluster) {
        const [newest, applied] = await Promise.all([clusters.blueprint(cluster), clusters.applied(cluster)]);
        const damage = findDamage(newest?.sites ?? [], applied?.sites ?? []);
        const notice = damage.length === 0 ? null : toDamageNotice(cluster, damage);
        const last = reported.get(cluster);
        if (last === (notice && plainText(notice.text))) return;
        if (notice === null) await notices.resolve(nameDamageNotice(cluster), "The options have been repaired.");
        else await (typeof last === "string" ? notices.update(notice) : notices.raise(notice));
        reported.set(cluster, notice && plainText(notice.text));
      },
    };
  },
};
