import { useApplications } from "../../applications/in-lab.ts";
import { restoreDroppedTable, testBackups } from "../../scenarios/backups.ts";
import { destroyAndRestore } from "../../scenarios/bad-day.ts";
import { addWordPress, deployAndRollBack, lookAfterSites, runCronOnce } from "../../scenarios/sites.ts";
import type { Section } from "../row.ts";

export const sites: Section = {
  title: "Sites and backups",
  lab: "updated",
  rows: [
    {
      name: "wordpress",
      happens: "`/site add` of WordPress",
      holds: "a browser trusts and shows it",
      minutes: 1,
      play: addWordPress,
      trials: ["sites"],
    },
    {
      name: "deploy",
      happens: "`/site deploy` and `/site rollback`",
      holds: "no request fails or mixes two releases",
      minutes: 1,
      play: deployAndRollBack,
      trials: ["sites"],
    },
    {
      name: "cron",
      happens: "a job is due each minute, and a web server restarts",
      holds: "it runs exactly once each time",
      minutes: 5.5,
      play: runCronOnce,
      trials: ["hosting"],
      isOnRequest: true,
    },
    {
      name: "site-care",
      happens: "`/site pause`, `/site resume`, `/site logs`, `/site copy`, `/site import`, `/mail test`",
      holds: "the copy reaches nobody; the cache mixes no carts",
      minutes: 3.5,
      play: lookAfterSites,
      trials: ["sites"],
    },
    {
      name: "applications",
      happens: "people edit WordPress, DokuWiki and phpMyAdmin through failovers; a site is imported for Apache",
      holds: "no logout, and no edit is lost; its `.htaccess` takes effect",
      minutes: 6,
      play: useApplications,
    },
    {
      name: "backup-test",
      happens: "`/backup test` after all the above",
      holds: "it passes; backups are at most 16 minutes old",
      minutes: 1.5,
      play: testBackups,
      trials: ["backups"],
    },
    {
      name: "site-restore",
      happens: "`/site restore` after a table was dropped",
      holds: "all rows are back",
      minutes: 0.5,
      play: restoreDroppedTable,
      trials: ["backups", "restore"],
    },
    {
      name: "closing-check",
      happens: "the cluster has been through all of the above",
      holds: "the closing check passes",
      minutes: 2,
      play: (lab) => lab.check(),
    },
    {
      name: "cluster-restore",
      happens: "`/cluster destroy`, `/cluster restore`",
      holds: "the same tables and files; the closing check passes",
      minutes: 7,
      play: destroyAndRestore,
      trials: ["bad-day", "restore"],
    },
  ],
};
