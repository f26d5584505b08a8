import { recover } from "../../harness/lab/faults/recover.ts";
import { listDifferences, markRestorePoint, sumTables, withRestored } from "../../harness/lab/in-use/compare-data.ts";
import type { LabInUse } from "../../harness/lab/in-use/lab-in-use.ts";
import { report } from "../../harness/lab/open-lab.ts";
import { startWriters } from "../../harness/lab/writers.ts";
import { toolsFolder } from "../../src/cluster/desired/corosync.ts";

/** The first build of this version. The active database loses its power when only one of the two has the new programs. */
export async function interruptUpdate(lab: LabInUse) {
  const { harness, type } = lab;
  const before = await markRestorePoint(harness);
  const writers = await startWriters(harness, { rowsPerSecond: 20 });
  const updated = new Set<string>();
  let cut: { node: string; isUpdated: boolean; hasTakenOver: boolean } | undefined;
  using _ = lab.beforeChanges(async (node, differences) => {
    if (cut !== undefined || !node.startsWith("db")) return;
    if (!differences.some(({ item }) => item.key.startsWith(toolsFolder)) || updated.add(node).size < 2) return;
    const { name } = await harness.active("db");
    await writers.writeLarge();
    const heal = await harness.inject(`${name}:host-down`);
    cut = { node: name, isUpdated: name !== node, hasTakenOver: await writers.waitForWrites(90) };
    report(`power cut: ${JSON.stringify(cut)}`);
    await heal();
  });
  report((await type("/cluster build demo")).plan);
  const { status, commands } = await recover(harness);
  const built = await type("/cluster build demo");
  const written = await writers.finish();
  const restored = await withRestored(harness, before.until, (node, client) => sumTables(harness, node, client));
  const differences = listDifferences(before.live, restored);
  const isWhole = written.lost === 0 && written.checked.length === 2 && differences.length === 0;
  return { ok: cut?.hasTakenOver === true && built.ok && isWhole, cut, status, commands, written, differences };
}
