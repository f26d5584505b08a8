import { interruptUpdate } from "../../scenarios/update.ts";
import type { Section } from "../row.ts";

export const setUp: Section = {
  title: "Installation and update",
  lab: "updated",
  rows: [
    {
      name: "install",
      happens: "the last release is installed from its package; `nonet init`, `/cluster build`, `/backup enable`",
      holds: "`/cluster status` is healthy",
      minutes: 6,
      play: async ({ type }) => ({ ok: (await type("/cluster status demo")).ok }),
      isSetUp: true,
    },
    {
      name: "first-update",
      happens: "the bot is updated; in its first build, the active database loses power",
      holds: "the build can be finished; a backup from before restores",
      minutes: 5,
      play: interruptUpdate,
      trials: ["rollout", "busy-site", "busy-database"],
      isSetUp: true,
    },
  ],
};
