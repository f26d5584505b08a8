import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { sh, type Script } from "../../../../src/core/cluster/shell.ts";
import { backupSettings, backupTools } from "../../../../src/features/backups/ops/backup-files.ts";
import { checkOut } from "../../../harness/update/old-version.ts";
import { backupRelease, type openDatabaseBackups, type ReplicatingPair } from "./database-backups.ts";

type Backups = Awaited<ReturnType<typeof openDatabaseBackups>>;

/** Runs a script, and prints the KiB of its largest process. The servers, whose buffers are fixed, are not among them. */
const measureMemory = `import resource, subprocess, sys
subprocess.run(["sh", "-c", sys.argv[1]], check=True, stdout=subprocess.DEVNULL)
print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)`;

interface Way {
  readonly programs: string;
  readonly load: (id: string) => Script;
}

async function loadReleasedWay(): Promise<Way> {
  const root = mkdtempSync(join(tmpdir(), "nonet-released-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const folder = join(root, "code");
  checkOut(backupRelease, folder);
  const released = (await import(join(folder, "src/ops/restored-databases.ts"))) as {
    loadRestored: (accounts: string) => Script;
  };
  return { programs: join(folder, "packages/node-programs/backup"), load: () => released.loadRestored("127.0.%") };
}

const today: Way = {
  programs: backupTools,
  load: (id) => sh`python3 ${backupTools}/load_databases.py ${backupSettings("databases")} ${id} 127.0.%`,
};

/**
 * Restores `site_shop` into the first server as the released version did and as today's does, twice each and in the
 * order ABBA, so that a change of the machine's speed counts for both. The other server does not replicate meanwhile.
 */
export async function compareRestoreSpeed(pair: ReplicatingPair, backups: Backups, moment: number) {
  const ways = { released: await loadReleasedWay(), today };
  const checksums = "CHECKSUM TABLE site_shop.pictures, site_shop.posts, site_shop.meta";
  const wanted = pair.sql(2, checksums);
  pair.sql(2, "STOP SLAVE");
  const measure = async (script: Script) => {
    const begun = performance.now();
    const done = await backups.onNode(1, sh`python3 -c ${measureMemory} ${script}`);
    expect(done).toMatchObject({ code: 0 });
    return { seconds: Math.round(performance.now() - begun) / 1000, peakMb: Math.round(Number(done.output) / 1024) };
  };
  const rounds = [];
  for (const [at, name] of (["released", "today", "today", "released"] as const).entries()) {
    const { programs, load } = ways[name];
    const id = `round-${at}`;
    pair.sql(1, "DROP DATABASE IF EXISTS site_shop; FLUSH BINARY LOGS; PURGE BINARY LOGS BEFORE '2037-01-01'");
    const server = await measure(
      sh`python3 ${programs}/restore_databases.py ${backupSettings("databases")} ${moment} ${id}`,
    );
    rounds.push({ name, server, load: await measure(load(id)) });
    expect(pair.sql(1, checksums)).toBe(wanted);
    await backups.run(1, "restore_databases.py", "stop");
  }
  const seconds = { released: 0, today: 0 };
  for (const { name, server, load } of rounds) seconds[name] += server.seconds + load.seconds;
  return { ratio: Math.round((100 * seconds.today) / seconds.released) / 100, rounds };
}
