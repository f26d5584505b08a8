import { addAgencySites } from "./agency/sites.ts";
import { interruptUpdate } from "./steps/update.ts";
import type { Section } from "../scenario.ts";
import { requireOk } from "./steps/outcome.ts";

export const setUp: Section = {
  title: "Installation and update",
  scenarios: [
    {
      name: "install",
      happens: "the last release is installed from its package; `nonet init`, `/cluster build`, `/backup enable`",
      holds: "`/cluster status` is healthy",
      minutes: 6,
      needs: "cluster",
      run: "release",
      isSetUp: true,
      play: requireOk(async ({ type }) => ({ ok: (await type("/cluster status demo")).ok })),
    },
    {
      name: "agency-sites",
      groups: ["agency"],
      happens: "a WordPress, a Laravel, a site on Apache and a mail relay are added",
      holds: "each site can store rows and files, sign users in and send mail",
      minutes: 4,
      needs: "cluster",
      run: "release",
      isSetUp: true,
      play: requireOk(addAgencySites),
    },
    {
      name: "first-update",
      groups: ["rollout", "busy-site", "busy-database"],
      happens: "the active database loses power during the first build after an update of the bot",
      holds: "the build can be finished; a backup from before the update can be restored",
      minutes: 15,
      needs: "cluster",
      run: "release",
      isSetUp: true,
      judged: [],
      play: requireOk(interruptUpdate),
    },
  ],
};
