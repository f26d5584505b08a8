import { pluralize } from "#core/util/format.ts";
import { z } from "zod";
import { lastLogs } from "#cluster/machine/ops/facts/logs.ts";
import { queryFact, slowQueryTimeouts } from "#cluster/observation/query-node.ts";
import { NodeName } from "#core/command/option.ts";
import { inspection, clusterInput, reportUnknown } from "../steps/inspection/inspection.ts";
import { findNode } from "../steps/load-cluster.ts";

/** Name of a systemd unit; cannot contain shell syntax or begin like an option. */
const Unit = z
  .string()
  .regex(/^[A-Za-z0-9][A-Za-z0-9@_.-]{0,63}$/, "a systemd unit has a name like mariadb or nginx.service")
  .describe("name of a systemd unit; if omitted, all warnings and errors are shown")
  .meta({ examples: ["nginx.service"] });

/** Shows the last lines of a node's journal, with secrets and visitors' data masked. */
export const inspectLogs = inspection({
  name: "inspect logs",
  summary: "Show a node's latest log entries for one systemd unit, or all warnings; secrets are hidden",
  access: "operator",
  title: "Read the journal",
  input: clusterInput.extend({ node: NodeName, unit: Unit.optional() }),
  otherwise: ({ cluster }) => `/cluster status ${cluster}`,
  async inspect(context, cluster, { node: name, unit }) {
    const node = findNode(cluster, name);
    const logs = await queryFact(context, cluster, node, lastLogs(unit), slowQueryTimeouts);
    if (!logs.known) return reportUnknown(`${name}: ${logs.why}`);
    const of = unit === undefined ? "warnings and errors" : unit;
    return {
      findings: [{ level: "note", message: `last ${pluralize(logs.value.length, "line")} of ${of} on ${name}` }],
      lines: logs.value,
    };
  },
});
