import { peerOf, type Cluster, type Node } from "../../../core/cluster/cluster.ts";
import type { Stage } from "../../../core/cluster/converge.ts";
import { readNodeProgram } from "../../../core/cluster/node-program.ts";
import { fileItem } from "../../machine/ops/file.ts";
import { peerFile } from "../ops/replication.ts";
import { timerItems } from "../../machine/desired/units.ts";
import { toolsFolder } from "../../machine/desired/tools-folder.ts";

const path = `${toolsFolder}/resume_replication`;

/** What the timer runs. It leaves to the sync guard whether a standby that replicates may take over. */
export const resumeProgram = fileItem(path, readNodeProgram("cluster/database/programs/resume_replication.sh"), {
  mode: "0755",
});

/**
 * Compares both databases every few seconds while replication is stopped, and starts it where nothing old could flow in.
 * What it leaves stopped is for `/node rejoin`.
 */
export function resumeReplicationStages(cluster: Cluster, node: Node): Stage[] {
  const { files, loaded, running } = timerItems("nonet-replication", {
    description: "Start the replication of the database again",
    timerDescription: "Start the replication of the database again, when it may",
    // Only what the program says is logged, not that it ran.
    Service: [
      `ExecStart=${path} ${peerOf(cluster, node)?.privateIp} ${peerFile}`,
      "TimeoutStartSec=60",
      "LogLevelMax=notice",
    ],
    Timer: ["OnActiveSec=5s", "OnUnitInactiveSec=5s", "AccuracySec=1s"],
  });
  return [
    { name: "replication timer configuration", items: files },
    { name: "replication timer", items: [loaded, running] },
  ];
}
