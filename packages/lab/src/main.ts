import { parseArgs } from "node:util";
import {
  announceMaintenance,
  faultApi,
  faultFillDisk,
  faultHang,
  faultHost,
  faultHostNetwork,
  faultIsolate,
  faultOutdated,
  faultPowerOff,
  faultRegion,
  faultSlow,
  faultVlan,
  upgradeInterfaces,
  heal,
  healRegion,
  maintenanceTypes,
  faultBot,
} from "./faults.ts";
import { readConsole, runInside } from "./guest.ts";
import { readLab, type Lab } from "./lab.ts";
import { asTable, findMachine, listMachines } from "./list.ts";
import { uplink } from "./network.ts";
import { isAlive } from "./process.ts";
import { readSettings, type Settings } from "./settings.ts";
import { LabError } from "./shell.ts";
import { teardown } from "./teardown.ts";
import { labForeground, labUp, serveLab, type LabAccess } from "./up.ts";

const usage = `Usage: npm run lab -- COMMAND
  up [--foreground] [--json]    start the lab; the first time builds the machine image
  up --small                    start it with containers only, and a stand-in for DRBD and NFS
  down                          remove the lab with all its machines
  list [--json]                 the machines
  console NODE                  what it has printed on its console since it was last booted
  exec NODE -- COMMAND…         run a command as root inside a machine, past its network
  fault NODE poweroff           cut its power
  fault NODE host-down          take its host down: the API calls it stopped, and refuses to boot or shut it down
  fault NODE isolate            pull its network cables
  fault NODE no-vlan            pull the cable of its VLAN card alone
  fault NODE no-network         take the network from its host: the API calls it running, and its jobs wait
  fault NODE slow [MS] [LOSS]   delay (200 ms) and lose (0 %) its packets, each way
  fault NODE hang               let logins and pages wait for ever, while its peer still sees it
  fault NODE fill-disk          fill its root file system
  fault NODE outdated [PACKAGE] install an older version of a package (tree), so that an update of it waits
  fault NODE new-interfaces     upgrade it to Linode Interfaces, for good
  fault NODE heal               take all faults of the node back (a machine that is off stays off)
  fault region ID power         cut the power of all its machines: the API calls them stopped, and creates none there
  fault region ID cut           cut it off: its machines run on and reach only one another, and their jobs wait
  fault region ID heal          bring it back; machines that lost their power are booted
  fault bot offline|heal        cut the bot off from all nodes; connect it again
  fault api down|closed|429     answer 503, cut connections, limit every request
  fault api sold-out            have no machine left in any region
  fault api limit N             let the account have N machines
  fault api ticket              refuse further IPv4 addresses, until a support ticket is answered
  fault api slow [SECONDS]      take that much longer (60) for each job, as for proving that a machine is off
  fault api tokens-end [DAYS]   let all its tokens end in so many days (20)
  fault api no-image            have no image any more; old-image: say that it will be removed
  fault api linode-interfaces   allow new machines with Linode Interfaces only
  fault api close-region [ID]   create no more machines in a region (us-east)
  fault api restricted          let the tokens belong to a user who may not create machines
  fault api no-prices           name no prices; hourly-prices: only those of an hour
  fault api heal                be well again
  maintenance NODE in 2h [reboot|cold_migration|live_migration]
                                announce maintenance of its host, as Linode does; nothing happens to the node
  maintenance NODE cancel       take it back`;

const say = (line: string): void => console.log(line);

const apiFaults: Readonly<Record<string, (amount: string | undefined) => Parameters<typeof faultApi>[1]>> = {
  down: () => ({ api: "down" }),
  closed: () => ({ api: "closed" }),
  429: () => ({ api: "429" }),
  "sold-out": () => ({ soldOut: true }),
  limit: (most) => ({ maxLinodes: amount(most, 0, 1000) }),
  ticket: () => ({ addressTicket: true }),
  slow: (seconds) => ({ slowSeconds: amount(seconds, 60, 3600) }),
  "tokens-end": (days) => ({ tokensEndAt: Date.now() + amount(days, 20, 3650) * 86_400_000 }),
  "no-image": () => ({ image: "missing" }),
  "old-image": () => ({ image: "deprecated" }),
  "linode-interfaces": () => ({ linodeInterfacesOnly: true }),
  "close-region": (region = "us-east") => ({ closedRegions: [region] }),
  restricted: () => ({ restrictedUser: "may-not-create" }),
  "hourly-prices": () => ({ prices: "hourly" }),
  "no-prices": () => ({ prices: "none" }),
  heal: () => ({}),
};

function announce(settings: Settings, json: boolean): (access: LabAccess) => void {
  return ({ lab, ...access }) => {
    const { operator, stranger } = uplink(lab.net);
    if (json)
      return say(JSON.stringify({ ok: true, id: lab.id, ...access, stateDir: settings.stateDir, operator, stranger }));
    return say(`
The lab is up.${lab.isSmall ? " It is the small one: DRBD and NFS are stand-ins." : ""}
  API      ${access.apiUrl}/v4
  token    in ${access.tokenFile}
  fencing  admin1 reaches the API at ${access.fenceUrl}; its token is in ${access.fenceTokenFile}
  network  ${lab.net}.0.0/16; you are ${operator}, a stranger on the internet is ${stranger}
Next: npm run demo builds a cluster in it; npm run lab -- list shows its machines; npm run lab -- down removes it.`);
  };
}

async function up(given: Settings, args: string[]): Promise<number> {
  const flag = { type: "boolean" } as const;
  const { values } = parseArgs({ args, options: { foreground: flag, json: flag, small: flag } });
  const settings: Settings = values.small === true ? { ...given, nodes: "container" } : given;
  const json = values.json === true;
  const progress = (line: string): void => console.error(line);
  const ready = announce(settings, json);
  if (values.foreground === true) await labForeground(settings, progress, ready);
  else ready(await labUp(settings, progress));
  return 0;
}

async function down(settings: Settings): Promise<number> {
  const removed = await teardown(settings.stateDir);
  say(
    removed
      ? "The lab is gone; only the machine image stays, in the cache."
      : `There is no lab in ${settings.stateDir}.`,
  );
  return 0;
}

async function list(settings: Settings, args: string[]): Promise<number> {
  const { values } = parseArgs({ args, options: { json: { type: "boolean" } } });
  await labOf(settings);
  const machines = await listMachines(settings.stateDir);
  say(values.json === true ? JSON.stringify(machines) : asTable(machines));
  return 0;
}

async function printConsole(settings: Settings, [name = ""]: string[]): Promise<number> {
  await labOf(settings);
  const { machine } = await findMachine(settings.stateDir, name);
  say(await readConsole(settings.stateDir, machine.id));
  return 0;
}

async function exec(settings: Settings, args: string[]): Promise<number> {
  const [name, dashes, ...command] = args;
  if (name === undefined || dashes !== "--" || command.length === 0) throw new LabError(usage);
  await labOf(settings);
  const outcome = await runInside(settings.stateDir, await findMachine(settings.stateDir, name), command);
  process.stdout.write(outcome.stdout);
  process.stderr.write(outcome.stderr);
  return outcome.code;
}

async function fault(settings: Settings, args: string[]): Promise<number> {
  const [name = "", kind = "", ...rest] = args;
  const { stateDir } = settings;
  const lab = await labOf(settings);
  if (name === "api") {
    const play = apiFaults[kind ?? ""];
    if (play === undefined) throw new LabError(usage);
    await faultApi(stateDir, play(rest[0]));
    say(kind === "heal" ? "The API is well again." : `The API is now: ${kind}. Take it back: fault api heal`);
    return 0;
  }
  if (name === "region") return faultWholeRegion(stateDir, args.slice(1));
  if (name === "bot" && ["offline", "heal"].includes(kind)) return faultBot(lab, kind === "offline").then(() => 0);
  const record = await findMachine(stateDir, name);
  const { label } = record.machine;
  const running = isAlive(record.process);
  if (kind !== "heal" && !running) throw new LabError(`${label} is off; boot it through the API first.`);
  if (kind === "poweroff") {
    await faultPowerOff(stateDir, lab, record);
    say(`${label} has lost its power.`);
  } else if (kind === "host-down") {
    await faultHost(stateDir, lab, record);
    say(`The host of ${label} is down.`);
  } else if (kind === "isolate") {
    await faultIsolate(stateDir, lab, record);
    say(`${label} is cut off from every network.`);
  } else if (kind === "no-vlan") {
    await faultVlan(stateDir, lab, record);
    say(`${label} is cut off from its VLAN.`);
  } else if (kind === "no-network") {
    await faultHostNetwork(stateDir, lab, record);
    say(`The host of ${label} has no network.`);
  } else if (kind === "slow") {
    const slow = { ms: amount(rest[0], 200, 60_000), loss: amount(rest[1], 0, 100) };
    await faultSlow(stateDir, lab, record, slow);
    say(`${label}: ${String(slow.ms)} ms and ${String(slow.loss)} % loss, each way.`);
  } else if (kind === "hang") {
    await faultHang(stateDir, record);
    say(`${label} hangs: it takes connections and answers none.`);
  } else if (kind === "fill-disk") {
    say(`The root file system of ${label} is full: ${await faultFillDisk(stateDir, record)}`);
  } else if (kind === "outdated") {
    say(`On ${label}, older than on the mirror: ${await faultOutdated(stateDir, record, packageName(rest[0]))}`);
  } else if (kind === "new-interfaces") {
    await upgradeInterfaces(stateDir, lab, record);
    say(`${label} has Linode Interfaces from now on.`);
  } else if (kind === "heal") {
    await heal(stateDir, lab, record, running);
    say(`${label} has no faults any more${running ? "" : "; it is off, boot it through the API"}.`);
  } else throw new LabError(usage);
  return 0;
}

async function faultWholeRegion(stateDir: string, [region = "", kind]: string[]): Promise<number> {
  if (kind === "heal") {
    await healRegion(stateDir, region);
    say(`${region} is back.`);
  } else if (kind === "power" || kind === "cut") {
    await faultRegion(stateDir, region, kind);
    say(`${region} ${kind === "cut" ? "is cut off" : "has lost its power"}. Take it back: fault region ${region} heal`);
  } else throw new LabError(usage);
  return 0;
}

async function maintenance(settings: Settings, args: string[]): Promise<number> {
  const [name = "", when = "", ...rest] = args;
  await labOf(settings);
  const { machine } = await findMachine(settings.stateDir, name);
  const { label } = machine;
  if (when === "cancel") {
    await announceMaintenance(settings.stateDir, machine, null);
    say(`No maintenance of ${label} is announced any more.`);
    return 0;
  }
  const [, count, unit = ""] = /^(\d{1,4})([smhd])$/.exec(rest[0] ?? "") ?? [];
  const type = maintenanceTypes.find((one) => one === (rest[1] ?? "reboot"));
  if (when !== "in" || count === undefined || type === undefined) throw new LabError(usage);
  const seconds: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3600, d: 86_400 };
  const at = Date.now() + Number(count) * (seconds[unit] ?? 0) * 1000;
  await announceMaintenance(settings.stateDir, machine, { type, at });
  say(`${label}: ${type} announced for ${new Date(at).toISOString().slice(0, 16).replace("T", " ")} UTC.`);
  return 0;
}

function packageName(text = "tree"): string {
  if (/^[a-z0-9][a-z0-9+.-]+$/.test(text)) return text;
  throw new LabError(`"${text}" is no name of a package.`);
}

function amount(text: string | undefined, standard: number, most: number): number {
  const value = text === undefined ? standard : Number(text.replace(/(ms|%)$/, ""));
  if (value >= 0 && value <= most) return value;
  throw new LabError(`"${text ?? ""}" must be a number from 0 to ${String(most)}.`);
}

async function labOf(settings: Settings): Promise<Lab> {
  const lab = await readLab(settings.stateDir);
  if (lab === null) throw new LabError(`There is no lab in ${settings.stateDir}. Start one: npm run lab -- up`);
  return lab;
}

async function main([command, ...args]: string[]): Promise<number> {
  const settings = readSettings(process.env);
  if (command === "up") return up(settings, args);
  if (command === "down") return down(settings);
  if (command === "list") return list(settings, args);
  if (command === "console") return printConsole(settings, args);
  if (command === "exec") return exec(settings, args);
  if (command === "fault") return fault(settings, args);
  if (command === "maintenance") return maintenance(settings, args);
  if (command === "serve") {
    await serveLab(settings);
    return 0;
  }
  console.error(usage);
  return 2;
}

try {
  process.exitCode = await main(process.argv.slice(2));
} catch (error) {
  console.error(error instanceof LabError ? error.message : error);
  process.exitCode = 1;
}
