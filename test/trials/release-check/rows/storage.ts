import { toRow } from "../../agency/case.ts";
import { restoreFolder, restoreTable } from "../../agency/cases.ts";
import { failOverWithApache } from "../../scenarios/apache-failover.ts";
import { runDrill } from "../../scenarios/drill.ts";
import { keepFiles, withstand } from "../../scenarios/faults.ts";
import { useUpInodes, useUpMemory } from "../../scenarios/overload.ts";
import { playRemount } from "../../scenarios/remount.ts";
import { withSlowPage } from "../../scenarios/visitors.ts";
import { drainPair } from "../../scenarios/working-day.ts";
import type { Section } from "../row.ts";

export const storage: Section = {
  title: "Real storage",
  lab: "storage",
  rows: [
    {
      name: "nfs-planned-move",
      happens: "nine nodes are built; `/failover nfs`",
      holds: "files wait 30 s at most",
      minutes: 13,
      play: keepFiles(30, "/failover nfs demo"),
      trials: ["storage", "failover", "takeovers"],
    },
    {
      name: "active-nfs-power-cut",
      happens: "the active storage node loses power",
      holds: "files wait 45 s at most",
      minutes: 4,
      play: keepFiles(45, "active-nfs:power"),
      trials: ["storage", "failover", "takeovers", "faults"],
    },
    {
      name: "apache-nfs-power-cut",
      happens: "the active storage node loses power under a site with Apache",
      holds: "no request fails, and a temporary file from before is read",
      minutes: 10,
      play: failOverWithApache,
      trials: ["storage"],
      isOnRequest: true,
    },
    {
      name: "standby-nfs-power",
      happens: "the standby storage node loses power, and the API is down",
      holds: "files wait 20 s at most",
      minutes: 6,
      play: keepFiles(20, "api:down", "standby-nfs:power"),
      trials: ["storage", "takeovers", "faults"],
      isOnRequest: true,
    },
    {
      name: "grow-nfs",
      happens: "the storage is enlarged",
      holds: "files wait 30 s at most",
      minutes: 12,
      play: keepFiles(30, "/cluster scale demo nfs larger-size"),
      trials: ["storage", "faults"],
      isOnRequest: true,
    },
    {
      name: "replace-nfs",
      happens: "a storage node is replaced",
      holds: "files wait 20 s at most",
      minutes: 12,
      play: keepFiles(20, "/node replace demo standby-nfs"),
      trials: ["storage"],
      isOnRequest: true,
    },
    {
      name: "remount",
      happens: "a build brings new mount options",
      holds: "no request fails",
      minutes: 10,
      play: playRemount,
      trials: ["storage"],
      isOnRequest: true,
    },
    {
      name: "nfs-with-web",
      happens: "the active storage node and a web server lose power together",
      holds: "service in 90 s",
      minutes: 8,
      play: withstand(90, "active-nfs:power", "web1:power"),
      trials: ["storage"],
      isOnRequest: true,
    },
    {
      name: "drain-nfs",
      happens: "the active storage node is drained",
      holds: "its peer serves; no alert",
      minutes: 5,
      play: drainPair("nfs"),
      trials: ["working-day"],
      isOnRequest: true,
    },
    toRow({ ...restoreTable, name: "nfs-restore-table", minutes: 5 }, ["storage", "judge-nfs"]),
    toRow({ ...restoreFolder, name: "nfs-restore-folder", minutes: 5 }, ["storage", "judge-nfs"]),
    {
      name: "memory",
      happens: "one page uses up the memory of its site",
      holds: "the other site is served",
      minutes: 1,
      play: withSlowPage(useUpMemory),
      trials: ["busy-site"],
    },
    {
      name: "inodes",
      happens: "a site uses up its inodes",
      holds: "the other site is served",
      minutes: 1,
      play: withSlowPage(useUpInodes),
      trials: ["busy-site"],
    },
    {
      name: "drill-hard",
      happens: "a drill cuts the power of each active node",
      holds: "the roles end where they began",
      minutes: 12,
      play: runDrill(true),
      trials: ["drill"],
      isOnRequest: true,
    },
    {
      name: "storage-check",
      happens: "the cluster has been through all of the above",
      holds: "the closing check passes",
      minutes: 9,
      play: (lab) => lab.check(),
    },
  ],
};
