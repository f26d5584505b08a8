// @module-tag full
import { beforeEach, expect, it } from "vitest";
import { OpsError } from "../../../src/core/util/errors.ts";
import { joinWithAnd } from "../../../src/core/util/format.ts";
import { desiredItem, type DesiredItem } from "../../../src/core/cluster/operation.ts";
import type { Target } from "../../../src/core/cluster/target.ts";
import { fenceAgentPath, fenceDevice, ownToken } from "../../../src/cluster/pair/desired/fencing.ts";
import { fenceTrial } from "../../../src/cluster/pair/ops/facts/fence-trial.ts";
import { syncGuardUnitPath } from "../../../src/cluster/pair/ops/facts/sync-state.ts";
import { fileItem } from "../../../src/cluster/machine/ops/file.ts";
import { absent } from "../../../src/cluster/machine/ops/paths.ts";
import { unitItem } from "../../../src/cluster/machine/ops/systemd.ts";
import { builtStage } from "../main/cluster-harness.ts";

const harness = await builtStage();
const pairs = ["db1", "db2", "nfs1", "nfs2"];
const { signal } = new AbortController();
const token = desiredItem(absent, { path: ownToken.key, absent: false });
const oldAgent = fileItem(fenceAgentPath, "old\n", { mode: "0755" });
const oldRules = fileItem("/usr/lib/nonet/hear_vlan", "old\n", { mode: "0755" });
const oldService = fileItem("/usr/lib/nonet/fencing_service.py", "old\n");
const noGuard = fileItem(syncGuardUnitPath, "");
const stopped = unitItem("nonet-fencing.service", { running: false });

/** Those who could not fence their peer after a change of any node. */
let unable: string[];

async function put(name: string, items: readonly DesiredItem[], changing: Parameters<Target["apply"]>[1]) {
  const differences = items.map((item) => ({ item, have: undefined, changes: [] }));
  await (await harness.node(name)).apply(differences, changing);
}

/** Lets nodes of pairs fence as earlier versions set them up. Nodes can only be changed while a run changes something. */
async function age(names: readonly string[]): Promise<void> {
  let isOld = false;
  harness.script().afterChange = async (_target, _changed, changing) => {
    if (isOld) return;
    isOld = true;
    for (const name of names) await put(name, [token, oldAgent, oldRules], changing);
    for (const name of pairs) await put(name, [noGuard], changing);
    await put("admin1", [stopped, oldService], changing);
  };
  await harness.type("/node reboot demo web2");
  expect(isOld).toBe(true);
  harness.resetScript();
}

/** Watches all pairs during a run; `broken` is a node that takes no changes. */
function watch(broken?: string): void {
  harness.script().afterChange = async ({ node }, _changed, changing) => {
    if (node === broken) await put(node, [stopped], changing);
    for (const name of pairs) {
      const target = await harness.node(name);
      const [reason] = await target.read([fenceTrial(fenceAgentPath, fenceDevice({ name }))], { signal });
      if (reason !== null) unable.push(name);
    }
    if (node === broken) throw new OpsError({ code: "disk_full", node, message: "No space left on device." });
  };
}

const hasToken = async (name: string) =>
  ((await (await harness.node(name)).check([ownToken], { signal })) as { absent: boolean }[])[0]?.absent === false;

beforeEach(() => void (unable = []));

it.each([[pairs], [["db2", "nfs1"]]])(
  "pairs fence as an earlier version set them up until they can by way of admin1: %j",
  async (old) => {
    await age(old);
    watch("admin1");
    const failed = await harness.type("/cluster build demo");
    expect(failed.result).toMatchObject({ ok: false, verdict: expect.stringContaining("No space left on device.") });
    expect(failed.result.verdict).toContain(`${joinWithAnd(old)} cannot fence through admin1 yet`);
    const sentences = failed.card.checklist.map(({ sentence }) => sentence);
    expect(sentences).toContainEqual(expect.stringMatching(/^It keeps fencing db1 with its own token/));
    expect(await Promise.all(old.map(hasToken))).not.toContain(false);
    watch();
    const { result } = await harness.type("/cluster build demo");
    expect(result).toMatchObject({ ok: true });
    expect(await Promise.all(pairs.map(hasToken))).not.toContain(true);
    expect(unable.filter((name) => old.includes(name))).toEqual([]);
  },
  120_000,
);

it.each(["/cluster scale demo web 3", "/node rejoin demo db2", "/node reboot demo nfs2", "/failover db demo"])(
  "%s before that build leaves pairs their way to fence",
  async (command) => {
    await age(pairs);
    watch();
    expect((await harness.type(command)).result).toMatchObject({ ok: true });
    expect(await Promise.all(pairs.map(hasToken))).not.toContain(false);
    expect(unable).toEqual([]);
  },
  120_000,
);

it("new secrets before that build reach admin1 once it has the service that needs them", async () => {
  await age(pairs);
  watch();
  expect((await harness.type("/cluster rekey demo")).result).toMatchObject({ ok: true });
  const { changes } = harness.script();
  const [program, certificate] = ["/usr/lib/nonet/fencing_service.py", "/etc/nonet/fencing/certificate.pem"];
  const order = changes.filter((change) => [program, certificate].some((path) => change === `admin1 ${path}`));
  expect(order[0]).toBe(`admin1 ${program}`);
  expect(order).toContain(`admin1 ${certificate}`);
  expect(unable).toEqual([]);
}, 120_000);

it("a node is not rebuilt while admin1 cannot be prepared to fence for it", async () => {
  await age(pairs);
  watch("admin1");
  const { disks } = await harness.machine("db2");
  const { result } = await harness.type("/node replace demo db2");
  expect(result).toMatchObject({ ok: false, verdict: "admin1: No space left on device." });
  expect((await harness.machine("db2")).disks).toEqual(disks);
  expect(await hasToken("db1")).toBe(true);
}, 120_000);
