import type { Node } from "../../../core/cluster/cluster.ts";
import { readNodeProgram } from "../../../core/cluster/node-program.ts";
import type { DesiredItem } from "../../../core/cluster/operation.ts";
import { leftOutReport } from "../ops/facts/left-out.ts";
import { fileItem } from "../../machine/ops/file.ts";
import { unitItem } from "../../machine/ops/systemd.ts";
import { uploadMb } from "../../nginx/desired/nginx.ts";
import { serviceFile, unitPath } from "../../machine/desired/units.ts";
import { toolsFolder } from "../../machine/desired/tools-folder.ts";

const program = `${toolsFolder}/watch_room.py`;
const unit = "nonet-room.service";

/** Two uploads at once; each takes its size twice, because nginx has all of it before PHP does. */
const leastMb = 4 * uploadMb;

const service = ({ privateIp }: Node): DesiredItem =>
  serviceFile(unit, {
    Unit: [
      "Description=Refuse load balancers while the disk has no room",
      "After=netfilter-persistent.service",
      "StartLimitIntervalSec=0",
    ],
    Service: [
      `ExecStart=/usr/bin/python3 -IS ${program} ${privateIp} ${leastMb} ${leftOutReport}`,
      "RuntimeDirectory=nonet-room",
      "Restart=always",
      "RestartSec=5",
    ],
  });

/** What has load balancers leave a web server out whose disk is full, while another one has room. */
export const roomFiles = (node: Node): DesiredItem[] => [
  fileItem(program, readNodeProgram("cluster/web/programs/watch_room.py")),
  service(node),
];

export const roomUnit: DesiredItem = unitItem(unit, { restartCost: null, watch: [program, unitPath(unit)] });
