import { searchPath } from "../../core/cluster/shell.ts";
import { peerOf, type Cluster, type Node } from "../../core/cluster/cluster.ts";
import type { Stage } from "../../core/cluster/converge.ts";
import { readNodeProgram } from "../../core/cluster/node-program.ts";
import type { DesiredItem } from "../../core/cluster/operation.ts";
import { fileItem } from "../ops/file.ts";
import { directoryItem } from "../ops/paths.ts";
import { peerFile } from "../ops/replication.ts";
import { toolsFolder } from "./corosync.ts";
import { timerItems } from "./units.ts";

const folder = `${toolsFolder}/events`;

/** The program that keeps the status of scheduled events through failovers, and the modules that restores use too. */
export const eventKeeperPrograms = ["keep_events.py", "event_log.py", "event_states.py"].map(
  (name) => `cluster/programs/database/${name}`,
);

const programItems: readonly DesiredItem[] = eventKeeperPrograms.map((source) =>
  fileItem(`${folder}/${source.replace(/^.*\//, "")}`, readNodeProgram(source)),
);

/**
 * Notes the true status of events on both databases. The interval only limits how much of the binary log is read after
 * a promotion, and how old the time of an event's last run may be after a takeover.
 */
export function eventKeeperStages(cluster: Cluster, node: Node): Stage[] {
  const { files, loaded, running } = timerItems("nonet-events", {
    description: "Note the status of scheduled database events",
    Service: [
      `ExecStart=/usr/bin/python3 -BES ${folder}/keep_events.py ${peerOf(cluster, node)?.privateIp} ${peerFile}`,
      `Environment=PATH=${searchPath}`,
      "TimeoutStartSec=600",
      "LogLevelMax=notice",
    ],
    Timer: ["OnActiveSec=1s", "OnUnitInactiveSec=30s", "AccuracySec=1s"],
  });
  return [
    { name: "event timer configuration", items: [directoryItem(folder), ...programItems, ...files] },
    { name: "event timer", items: [loaded, running] },
  ];
}
