import type { Cluster } from "../../../core/cluster/cluster.ts";
import { readNodeProgram } from "../../../core/cluster/node-program.ts";
import type { DesiredItem } from "../../../core/cluster/operation.ts";
import { fileItem } from "../../machine/ops/file.ts";
import { toolsFolder } from "../../machine/desired/tools-folder.ts";

const command = `${toolsFolder}/hold_connections`;
const program = fileItem(`${command}.py`, readNodeProgram("cluster/database/programs/hold_connections.py"));

/** What lets clients wait while the active database moves. The address is no parameter of `db_writer`: a new one would restart it. */
export function connectionHoldItems({ floating: { db } }: Cluster): DesiredItem[] {
  const script = `#!/bin/sh
# Written by Nonet. The agent db_writer runs this before it closes the database.
exec /usr/bin/python3 -BES ${command}.py ${db.address} ${db.nic}
`;
  return [program, fileItem(command, script, { mode: "0755" })];
}
