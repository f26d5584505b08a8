import { randomBytes } from "node:crypto";
import { mkdir, writeFile } from "node:fs/promises";
import { startApi, type LabApi } from "./api/server.ts";
import type { Region } from "./api/catalog.ts";
import { startDnsmasq } from "./dnsmasq.ts";
import { names, paths, writeLab, type Lab } from "./lab.ts";
import { realMachines } from "./machines.ts";
import { makeRouter, uplink } from "./network.ts";
import type { HostAbilities } from "./host-check.ts";
import { findControllerGroups, startLxcfs } from "./plan-limits.ts";
import { bootId, processRef, programPath } from "./process.ts";
import { listRegions } from "./regions.ts";
import { startRouteServers } from "./route-servers.ts";
import type { Settings } from "./settings.ts";
import { startInLab } from "./start.ts";
import { startStorage } from "./storage.ts";

/** A lab that runs in this process. */
export interface RunningLab {
  readonly lab: Lab;
  /** Ends the API; machines run on until the lab is taken down. */
  close(): Promise<void>;
}

/** Makes the networks, the route servers, DHCP, the package mirror and the API of a new lab. The state folder must hold no lab. */
export async function startLab(settings: Settings, abilities: HostAbilities): Promise<RunningLab> {
  const { stateDir } = settings;
  const plan: Lab = {
    id: randomBytes(2).toString("hex"),
    net: settings.net,
    isSmall: settings.nodes === "container",
    controllerGroups: findControllerGroups(),
    bootId: bootId(),
    daemon: processRef(process.pid),
    apiUrl: null,
  };
  await mkdir(stateDir, { recursive: true, mode: 0o700 });
  // The name is on record before anything carries it.
  await writeLab(stateDir, plan);
  const tokens = { full: randomBytes(32).toString("hex"), fence: randomBytes(32).toString("hex") };
  await writeFile(paths.token(stateDir), tokens.full, { mode: 0o600 });
  await writeFile(paths.fenceToken(stateDir), tokens.fence, { mode: 0o600 });
  await makeRouter(plan);
  const regions = listRegions(plan.net);
  await startRouteServers(stateDir, plan, regions);
  await startDnsmasq(stateDir, plan, regions);
  await startMirror(settings, plan);
  await startInLab(plan, "time", paths.timeLog(stateDir), inRouter(plan, "time-server", uplink(plan.net).router));
  await startLxcfs(stateDir, plan);
  const api = await openApi(settings, plan, { abilities, regions, tokens });
  await startGates(settings, plan);
  const lab = { ...plan, apiUrl: api.url };
  await writeLab(stateDir, lab);
  return { lab, close: () => api.close() };
}

/** Serves the packages of all images. */
async function startMirror({ stateDir, cacheDir }: Settings, lab: Lab): Promise<void> {
  const command = inRouter(lab, "packages-server", cacheDir);
  await startInLab(lab, "packages", paths.packagesLog(stateDir), command);
}

/** As at Linode, where it has a certificate, too. */
const storagePort = 443;

/**
 * The ways of the nodes to the API, at the router's address and the API's own port, and to the object storage, which the bot
 * goes as well.
 */
async function startGates({ stateDir, apiPort }: Settings, lab: Lab): Promise<void> {
  const { router } = uplink(lab.net);
  const api = inRouter(lab, "gate", router, String(apiPort), paths.apiSocket(stateDir), stateDir);
  await startInLab(lab, "gate", paths.gateLog(stateDir), api);
  const storage = inRouter(lab, "gate", router, String(storagePort), paths.storageSocket(stateDir));
  await startInLab(lab, "storage", paths.storageLog(stateDir), storage);
}

/** Runs a program of this folder in the router's network. */
function inRouter(lab: Lab, program: string, ...args: readonly string[]): string[] {
  const script = programPath(program);
  return ["nsenter", `--net=/run/netns/${names.router(lab.id)}`, process.execPath, script, ...args];
}

interface Offer {
  readonly abilities: HostAbilities;
  readonly regions: readonly Region[];
  readonly tokens: { readonly full: string; readonly fence: string };
}

async function openApi(settings: Settings, lab: Lab, { abilities, regions, tokens }: Offer): Promise<LabApi> {
  const hypervisor = realMachines({ settings, lab, abilities });
  const { stateDir, apiPort: port } = settings;
  const storageUrl = `http://${uplink(lab.net).router}:${String(storagePort)}`;
  return startApi({
    hypervisor,
    stateDir,
    port,
    token: tokens.full,
    limitedTokens: { [tokens.fence]: "linodes:read_write" },
    socket: paths.apiSocket(stateDir),
    regions,
    storage: await startStorage(paths.storageSocket(stateDir), storageUrl),
  });
}
