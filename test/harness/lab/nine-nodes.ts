import { readFile, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { createMachines } from "#playbooks/steps/machines/create.ts";
import { waitForNode } from "#playbooks/steps/machines/wait-for-ssh.ts";
import { loadCluster } from "#playbooks/steps/load-cluster.ts";
import { linodeCloud } from "#cloud/linode.ts";
import { readConfig } from "#config/config.ts";
import { Blueprint, defaultSystem, type Cluster, type OperatingSystem } from "#core/cluster/cluster.ts";
import { withFencingToken } from "#core/run/fencing-token.ts";
import { runInParallel, type Run } from "#core/run/playbook.ts";
import type { Services } from "#core/run/services.ts";
import { Secret } from "#core/util/secret.ts";
import { plainText } from "#core/util/text.ts";
import type { ClusterSecrets } from "#core/cluster/secrets.ts";
import { systemClock } from "#engine/clock.ts";
import { systems } from "#cluster/machine/desired/debian.ts";
import { openState, type State } from "#store/state.ts";
import { startLab, type RunningLab } from "#packages/lab/src/daemon.ts";
import { ensureImage } from "#packages/lab/src/images.ts";
import { uplink } from "#packages/lab/src/network.ts";
import { probeAbilities } from "#packages/lab/src/host-check.ts";
import { ensureHostPackages } from "#packages/lab/src/host-packages.ts";
import { systemById } from "#packages/lab/src/recipe.ts";
import { readSettings, type Settings } from "#packages/lab/src/settings.ts";
import { teardown } from "#packages/lab/src/teardown.ts";
import { accessTo } from "#packages/lab/src/up.ts";
import { sshAccess } from "#bot/bot.ts";
import { commands } from "#config/registry/registry.ts";
import { ownSettings } from "./own-lab.ts";
import { withoutLeftOut } from "./left-out.ts";

/** How long a step of a playbook took. */
interface Took {
  /** `role db1`. */
  readonly step: string;
  readonly ms: number;
  /** What it found or did, in words. */
  readonly sentence: string;
}

/** A way to the nodes with connections of its own, which open when they are first used. */
export interface Way {
  readonly run: Run;
  readonly services: Services;
  /** Every step so far, in the order in which they ended. */
  readonly took: readonly Took[];
  close(): void;
}

/** The nine machines of a cluster, each a container, in a lab that is there for them alone. */
export interface NineNodes {
  readonly settings: Settings;
  readonly lab: RunningLab["lab"];
  readonly secrets: ClusterSecrets;
  /** Private key of the bot, for `ssh`. */
  readonly keyFile: string;
  /** As the inventory has it now. */
  cluster(): Promise<Cluster>;
  open(): Promise<Way>;
  /** Takes the lab down. */
  remove(): Promise<void>;
}

/** Starts a lab and creates the machines; they answer, and nothing is configured on them yet. The first time takes minutes. */
export async function nineNodes(say: (line: string) => void, os: OperatingSystem = defaultSystem): Promise<NineNodes> {
  const { net, stateDir } = await ownSettings();
  const more = {
    LAB_NET: process.env["LAB_NET"] ?? net,
    NONET_LAB_DIR: stateDir,
    LAB_NODES: "container",
    LAB_PACKAGES: "image",
  };
  const settings = readSettings({ ...process.env, ...more });
  const folder = dirname(settings.stateDir);
  await ensureHostPackages(say);
  const image = await ensureImage(settings, systemById(systems[os].image), say);
  const running = await startLab(settings, await probeAbilities(settings, image, say));
  let state: State | undefined;
  const remove = async () => {
    await state?.close();
    await running.close();
    await teardown(settings.stateDir, { keepDaemon: true });
    await rm(folder, { recursive: true });
  };
  try {
    state = await openState({ stateDir: join(folder, "nonet"), databaseUrl: null }, {});
    const nodes = await createdIn(settings, running.lab, state, os);
    return { settings, lab: running.lab, ...nodes, remove };
  } catch (error) {
    await remove();
    throw error;
  }
}

async function createdIn(settings: Settings, lab: RunningLab["lab"], state: State, os: OperatingSystem) {
  const { apiUrl, tokenFile, fenceUrl, fenceTokenFile } = accessTo(settings, lab);
  const secretIn = async (file: string) => new Secret((await readFile(file, "utf8")).trim());
  const { operator, stranger } = uplink(settings.net);
  const blueprint = Blueprint.parse({ name: "bench", os, operators: [`${operator}/32`], declined: ["backups"] });
  state.vault.giveFencing({ url: fenceUrl, token: await secretIn(fenceTokenFile) });
  await state.clusters.configure(blueprint);
  const cloud = linodeCloud({ token: await secretIn(tokenFile), baseUrl: apiUrl });
  const config = { ...(await readConfig({ NONET_CONFIG: "/dev/null" }, commands)), scanFrom: stranger };
  const open = async (): Promise<Way> => {
    const {
      connect,
      portScanner: outside,
      close,
    } = await sshAccess(
      state,
      () => config,
      () => undefined,
      cloud,
    );
    const services = { ...state, cloud, clock: systemClock, portScanner: outside, connect: withoutLeftOut(connect) };
    return { services, close, ...runWith(services) };
  };
  const first = await open();
  await createMachines(first.run, blueprint);
  const cluster = () => loadCluster(first.services, blueprint.name);
  const made = await cluster();
  await first.run.parallel(made.nodes, (node) => waitForNode(first.run, made, node));
  first.close();
  const keyFile = join(dirname(settings.stateDir), "key");
  await writeFile(keyFile, (await state.vault.botKey()).privateKey.reveal(), { mode: 0o600 });
  const secrets = await state.vault.secrets(blueprint.name);
  return { open, keyFile, secrets, cluster };
}

/** A run without an engine: steps are done as they come, and timed. */
function runWith(services: Services): Pick<Way, "run" | "took"> {
  const took: Took[] = [];
  const { signal } = new AbortController();
  const fencingToken = { run: "bench", epoch: 1, storeId: "bench", actor: "bench" };
  const run: Run = {
    id: fencingToken.run,
    actor: fencingToken.actor,
    services: {
      ...services,
      connect: withFencingToken((cluster, node) => services.connect(cluster, node), fencingToken),
    },
    async step({ name }, work) {
      const started = performance.now();
      const { value, sentence } = await work({
        services: this.services,
        signal,
        shutdownSignal: signal,
        report: () => undefined,
      });
      took.push({ step: name, ms: performance.now() - started, sentence: plainText(sentence) });
      return value as never;
    },
    ask: () => Promise.reject(new Error("a benchmark asks for no approval")),
    parallel: runInParallel,
  };
  return { run, took };
}
