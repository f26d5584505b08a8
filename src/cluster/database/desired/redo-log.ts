import type { Blueprint, Node } from "../../../core/cluster/cluster.ts";
import type { Stage } from "../../../core/cluster/converge.ts";
import { desiredItem, type DesiredItem } from "../../../core/cluster/operation.ts";
import { estimateMemoryGb } from "../../../core/cluster/plan-size.ts";
import { fileItem } from "../../machine/ops/file.ts";
import { redoLog } from "../ops/redo-log.ts";
import { isSetByPeople } from "../../machine/desired/own-settings.ts";

export const redoLogConf = "/etc/mysql/mariadb.conf.d/91-nonet-redo.cnf";
const setting = "innodb_log_file_size";

/** A copy fails if the log wraps before it was read, but a larger log lengthens the recovery after a crash. */
const computeMegabytes = ({ type, machineType }: Pick<Node, "type" | "machineType">): number =>
  Math.min(4096, 256 * estimateMemoryGb(machineType ?? type));

/** The size of the redo log from the next start; nothing restarts MariaDB for it. */
export const redoLogFileItem = ({ mariadb }: Blueprint, node: Pick<Node, "type" | "machineType">): DesiredItem =>
  fileItem(
    redoLogConf,
    `[mariadbd]\n${isSetByPeople(mariadb, setting) ? "" : `${setting} = ${computeMegabytes(node)}M\n`}`,
  );

/** Tells the running server the same. */
export const redoLogStage = ({ mariadb }: Blueprint, node: Pick<Node, "type" | "machineType">): Stage => ({
  name: "redo log",
  items: isSetByPeople(mariadb, setting)
    ? []
    : [desiredItem(redoLog, { megabytes: computeMegabytes(node), fits: true })],
});
