import { chatNames } from "#test/harness/operator/chat.ts";
import type { ClusterScenario, Section } from "../scenario.ts";
import { timeReadOnlyCommand } from "./week/command-time.ts";
import { playWeek } from "./week/play-week.ts";
import { checkReadOnly } from "./week/read-only.ts";

const weeks = chatNames.map((chat): ClusterScenario => ({
  name: `week-${chat}`,
  groups: ["week"],
  happens: `an agency does a week's tasks for a WordPress and a Laravel, in ${chat === "slack" ? "Slack" : "Discord"}`,
  holds: "no task needs nonet.yaml or root, and no secret reaches the channel or the audit log",
  minutes: 7,
  needs: "cluster",
  run: chat === "slack" ? "release" : "on request",
  play: (lab) => playWeek(lab, chat),
}));

/** All need the sites of the scenario `agency-sites`. */
export const week: Section = {
  title: "Daily work on sites",
  scenarios: [
    {
      name: "read-only-commands",
      groups: ["week"],
      happens: "read-only commands try to write rows and files, to send mail, and to reach the site's processes",
      holds: "nothing changes, and their arguments are treated as plain text",
      minutes: 1,
      needs: "cluster",
      run: "release",
      play: checkReadOnly,
    },
    ...weeks,
    {
      name: "read-only-time",
      groups: ["week"],
      happens:
        "`artisan migrate:status` runs through `/site run` and directly on a web server, including with a 2 GB database",
      holds: "both show the same migrations",
      minutes: 4,
      needs: "cluster",
      run: "on request",
      play: timeReadOnlyCommand,
    },
  ],
};
