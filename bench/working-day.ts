import { readFile } from "node:fs/promises";
import { setTimeout } from "node:timers/promises";
import { onNode } from "#test/harness/lab/on-nodes.ts";
import { openTrialLab } from "#test/harness/lab/open-lab.ts";
import { measureWait } from "#test/harness/poll-until.ts";
import { mountPoint } from "#cluster/storage/desired/replicated-disk.ts";
import { ClusterName } from "#core/cluster/blueprint.ts";

const times = 9;
const status = "/cluster status demo";
const readers = [
  "/db sessions demo",
  "/inspect disk demo",
  "/inspect disk demo web1",
  "/inspect cpu demo",
  "/firewall list demo",
];

/** In memory, because the lab's disks have too few inodes. */
const createFiles = `mkdir -p ${mountPoint} && mount -t tmpfs -o nr_inodes=0 none ${mountPoint} && python3 -c '
import os
for folder in range(100):
    os.mkdir(f"${mountPoint}/{folder}")
    for name in range(10000): os.mknod(f"${mountPoint}/{folder}/{name}")'`;

/** The commands that only read, each in turn with `/cluster status`, on the lab's cluster. */
export async function* workingDay(): AsyncGenerator<object> {
  const settings = { watch: { interval: 10, off: [ClusterName.parse("demo")] } };
  const { harness, stateDir, close } = await openTrialLab({ keepsCluster: true, settings });
  const run = (node: string, script: string) => onNode(stateDir, node, ["sh", "-ec", script]);

  async function compare(command: string, beside: string) {
    const took = new Map<string, number[]>([
      [status, []],
      [command, []],
    ]);
    let said = "";
    for (let at = 0; at < times; at += 1) {
      for (const [line, all] of took) {
        await setTimeout(200);
        const begun = performance.now();
        const { verdict, text = "" } = await harness.answer(line);
        all.push(performance.now() - begun);
        said = `${verdict} ${/^The search was stopped.*/m.exec(text)?.[0] ?? ""}`.trim();
      }
    }
    const [statusMs = 0, ms = 0] = [...took.values()].map((all) =>
      Math.round(all.toSorted((a, b) => a - b)[times >> 1] ?? 0),
    );
    return {
      bench: "working-day",
      command,
      beside,
      p50_ms: ms,
      status_p50_ms: statusMs,
      ratio: Number((ms / statusMs).toFixed(2)),
      said,
    };
  }

  const { name: db } = await harness.active("db");
  const limit = (await run(db, "mariadb -Ne 'SELECT @@max_connections'")).trim();
  try {
    for (const command of readers) yield await compare(command, "nothing");

    const program = await readFile(new URL("open_sessions.py", import.meta.url), "utf8");
    await onNode(stateDir, db, ["sh", "-c", "cat >/run/open_sessions.py"], program);
    await run(
      db,
      `mariadb -e "SET GLOBAL max_connections = 2500; CREATE OR REPLACE USER bench@localhost; GRANT SELECT ON mysql.* TO bench@localhost"
systemd-run --quiet --collect --unit nonet-bench-sessions -p LimitNOFILE=9000 python3 /run/open_sessions.py 2000`,
    );
    const count = "mariadb -Ne \"SELECT COUNT(*) FROM information_schema.processlist WHERE user = 'bench'\"";
    if ((await measureWait(60, async () => Number(await run(db, count)) >= 2000)) === null)
      throw new Error(`MariaDB has only ${await run(db, count)} of the 2,000 sessions`);
    yield await compare("/db sessions demo", "2,000 sessions");
    await run(db, "systemctl stop nonet-bench-sessions");

    await run("web1", createFiles);
    yield await compare("/inspect disk demo web1", "a million files");
  } finally {
    await run(
      db,
      `mariadb -e "KILL USER bench; DROP USER IF EXISTS bench@localhost; SET GLOBAL max_connections = ${limit}"`,
    );
    await run("web1", `! mountpoint -q ${mountPoint} || umount ${mountPoint}`);
    await close();
  }
}
