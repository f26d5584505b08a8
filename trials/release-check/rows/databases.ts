import { cloneAgain, fillDisk } from "../../scenarios/bad-day.ts";
import {
  cutBoth,
  cutOnlyCopy,
  returnDuringFencing,
  returnLink,
  updateAcrossTakeover,
} from "../../scenarios/power-cuts.ts";
import { hangServer, sendGreedyQueries, stallServer } from "../../scenarios/slow-server.ts";
import { repairKeyless } from "../../scenarios/tables.ts";
import type { Section } from "../row.ts";

export const databases: Section = {
  title: "Databases",
  lab: "updated",
  rows: [
    {
      name: "db-stall",
      happens: "MariaDB stalls for 9 s",
      holds: "connections stay open",
      minutes: 0.5,
      play: stallServer,
      trials: ["busy-database"],
    },
    {
      name: "db-hang",
      happens: "MariaDB hangs for good",
      holds: "writes go on in 30 s",
      minutes: 1,
      play: hangServer,
      trials: ["busy-database", "faults"],
    },
    {
      name: "db-link",
      happens: "the active database's network returns while it is fenced",
      holds: "writes go on in 30 s",
      minutes: 1,
      play: returnLink,
      trials: ["busy-database"],
    },
    {
      name: "db-goes-again",
      happens: "the active database boots while it is fenced, and fails again",
      holds: "writes go on in 30 s",
      minutes: 1,
      play: (lab) => returnDuringFencing(lab, 6, true),
      trials: ["busy-database"],
    },
    {
      name: "db-order",
      happens: "a row is changed just before a power cut, and again after the takeover",
      holds: "both databases end with the later value",
      minutes: 1,
      play: updateAcrossTakeover,
      trials: ["busy-database"],
    },
    {
      name: "db-only-copy",
      happens: "the active database writes alone, and then loses power",
      holds: "the outdated peer takes no writes",
      minutes: 1.5,
      play: cutOnlyCopy,
      trials: ["busy-database"],
    },
    {
      name: "db-both",
      happens: "both databases lose power",
      holds: "they return by themselves",
      minutes: 1,
      play: cutBoth,
      trials: ["busy-database"],
    },
    {
      name: "db-greedy",
      happens: "queries would use up the disk and the memory",
      holds: "only they fail",
      minutes: 1,
      play: sendGreedyQueries,
      trials: ["busy-database"],
    },
    {
      name: "db-disk",
      happens: "the active database's disk fills",
      holds: "the standby takes over; backups go on",
      minutes: 1,
      play: fillDisk,
      trials: ["bad-day"],
    },
    {
      name: "db-clone",
      happens: "the standby has replicated with a filter",
      holds: "`/node rejoin` copies it anew",
      minutes: 0.5,
      play: cloneAgain,
      trials: ["bad-day"],
    },
    {
      name: "db-keyless",
      happens: "a table has no key, and the standby lags",
      holds: "a failover waits; `/repair tables` adds the key",
      minutes: 2,
      play: repairKeyless,
      trials: ["busy-database"],
    },
  ],
};
