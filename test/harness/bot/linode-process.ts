import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { submit } from "#chat/console/client.ts";
import { readConfig, type Config } from "#config/config.ts";
import { Blueprint } from "#core/cluster/cluster.ts";
import type { PlainResult } from "#core/run/playbook.ts";
import { Secret } from "#core/util/secret.ts";
import { simulatedLimits } from "#packages/lab/src/api/limits.ts";
import { startApi } from "#packages/lab/src/api/server.ts";
import type { Hypervisor } from "#packages/lab/src/hypervisor.ts";
import { simulatedHypervisor } from "#packages/lab/src/simulated.ts";
import { machineOwner, socketPath } from "#config/state-dir.ts";
import { commands } from "#config/registry/registry.ts";

/** As long and as odd as a real one, so that it can be searched for. */
const token = "5f0c2d7e9b1a44c2a7d3e8f1b6c09d52aa";
export const fenceToken = "c3b1a7e09f2d4a6688d1f5e2b7c4a90e13";

/** Suffices for everything but backups. */
export const builderToken = "7d2e9c4b8a1f4e0399b6c5d8e7f0a1b2c3";

/** A Linode API with simulated machines, which outlives the bots that use it. */
export interface Bench {
  readonly token: string;
  readonly apiUrl: string;
  readonly stateDir: string;
  /** State of the API, with its faults. */
  readonly apiDir: string;
  close(): Promise<void>;
}

export async function openBench(
  hypervisor: Hypervisor = simulatedHypervisor({ bootMs: 0, shutdownMs: 0 }),
): Promise<Bench> {
  const dir = mkdtempSync(join(tmpdir(), "nonet-bench-"));
  const apiDir = join(dir, "api");
  const limitedTokens = { [builderToken]: "linodes:read_write ips:read_write events:read_only" };
  const settings = { stateDir: apiDir, port: 0, token, limitedTokens, limits: simulatedLimits, stageMs: 0 };
  const api = await startApi({ hypervisor, ...settings });
  return {
    token,
    apiUrl: api.url,
    stateDir: join(dir, "state"),
    apiDir,
    async close() {
      await api.close();
      rmSync(dir, { recursive: true, force: true });
    },
  };
}

/** A bot on a bench: every line is logged, and HTTP answers on a free port. */
export async function benchConfig({ apiUrl, stateDir }: Pick<Bench, "apiUrl" | "stateDir">): Promise<Config> {
  return {
    ...(await readConfig({ NONET_CONFIG: "/dev/null", NONET_LOG_LEVEL: "debug" }, commands)),
    stateDir,
    linodeToken: new Secret(token),
    linodeUrl: apiUrl,
    fencing: { url: "http://198.18.254.1", token: new Secret(fenceToken) },
    scanFrom: "198.18.254.3",
    http: { host: "127.0.0.1", port: 0 },
    clusters: [Blueprint.parse({ name: "demo", operators: ["198.18.254.2/32"], declined: ["backups"] })],
  };
}

/** Types a command at the console of a bot and approves what it asks. */
export async function type(stateDir: string, text: string): Promise<PlainResult> {
  const ask = (card: Parameters<Parameters<typeof submit>[3]["ask"]>[0]) =>
    Promise.resolve(card.question?.approveWith ?? null);
  const { result } = await submit(socketPath(stateDir), text, machineOwner, { card: () => undefined, ask });
  return result;
}

/** A line of the log. */
export type Line = Readonly<Record<string, unknown>>;

/** What a bot has logged, in order. */
export function logOf(stateDir: string): Line[] {
  const text = readFileSync(join(stateDir, "nonet.log"), "utf8");
  return text
    .split("\n")
    .filter(Boolean)
    .map((line) => JSON.parse(line));
}
