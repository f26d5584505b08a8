import { createBotApi } from "#app/bot-api.ts";
import type { BotApiOptions } from "#app/context.ts";
import { createShutdownGuard } from "#app/shutdown-guard.ts";
import { createApprovalPolicy, openAuthorizer } from "#auth/authorize.ts";
import { createConsoleNotifier, type ConsoleNotifier } from "#chat/console/notifier.ts";
import { serveConsole } from "#chat/console/server.ts";
import { createNoticeRouting } from "#chat/substitute-routes.ts";
import { lazyCloud } from "#cloud/lazy-cloud.ts";
import type { BotApi } from "#core/command/bot-api.ts";
import { sha256 } from "#core/util/hash.ts";
import { plainText } from "#core/util/text.ts";
import { describeClosedChannel, type NoticeInput } from "#core/monitoring/notice.ts";
import { platformOf, type ChannelRef } from "#core/command/channel-ref.ts";
import type { Services } from "#core/run/services.ts";
import { systemClock } from "#engine/clock.ts";
import { openEngine, type Engine } from "#engine/engine.ts";
import { createFleet, type Fleet, type FleetOptions } from "#ssh/fleet.ts";
import { createPortScanner } from "#ssh/port-scan.ts";
import { openState, type State } from "#store/state.ts";
import { startBackgroundWork } from "./background-work.ts";
import { openChats, sharedChannelNotice, type Chats } from "./chats.ts";
import { loadConfig, type Config } from "#config/config.ts";
import { features } from "./features.ts";
import { openRegistry } from "#config/registry/registry.ts";
import { liveConfig, reload, type LiveConfig } from "#config/reload.ts";
import { machineOwner, socketPath } from "#config/state-dir.ts";
import { openTelemetry, type Telemetry } from "./telemetry.ts";
import { describeVersion, readRelease } from "./version.ts";
import { serveWeb, type WebServer } from "./web.ts";
import type { Routes } from "#telemetry/http.ts";
import { findBotSafeguards } from "#config/bot-safeguards.ts";
import { isService } from "#telemetry/systemd.ts";
import { announceStop, announceWatching } from "./watch-notices.ts";

/** A bot in this process. */
export interface Bot {
  readonly api: BotApi;
  /** Where the key that encrypts the store's secrets comes from, in words. */
  readonly keySource: string;
  /** Address of health and metrics; `null` if not configured. */
  readonly httpUrl: string | null;
  /** Address of the web console; `null` if not configured. */
  readonly webUrl: string | null;
  /** Starts monitoring and connects to the configured chats; consoles can connect before. Resolves with a sentence about each chat. */
  listen(): Promise<string[]>;
  /** Tells the channels that their clusters are no longer watched, if so. Waits for the chats, at most `timeoutMs`. */
  announceStop(timeoutMs: number): Promise<void>;
  /** Refuses new commands; resolves when no step is running any more, or after `timeoutMs`. */
  drain(timeoutMs: number): Promise<void>;
  /** Loads the configuration again; returns the result in one sentence, which is logged as well. */
  reload(): Promise<string>;
  close(): Promise<void>;
}

/** How nodes are reached: over SSH, or in a simulation. */
export type NodeAccess = (
  state: State,
  current: () => Config,
  onRoundTrip: NonNullable<FleetOptions["onRoundTrip"]>,
  cloud: Services["cloud"],
) => Promise<Pick<Services, "connect" | "portScanner" | "cloud" | "isSimulated"> & { readonly close: () => void }>;

/** Opens store and engine, and serves consoles. */
export async function openBot(live: LiveConfig, access: NodeAccess = sshAccess): Promise<Bot> {
  const { current } = live;
  const config = current();
  const registry = await openRegistry(config.extensions);
  const state = await openState(config, process.env, Date.now, (line) => console.error(line));
  if (config.fencing !== null) state.vault.giveFencing(config.fencing);
  const saveBlueprints = async () => {
    state.vault.giveMailPassword(current().mailPassword);
    state.vault.giveConfiguredFiles(current().configuredFiles);
    for (const blueprint of current().clusters)
      await state.clusters.configure(blueprint, current().writtenOptions?.[blueprint.name]);
  };
  await saveBlueprints();
  const telemetry = openTelemetry(config, state, registry);
  const { log, ioMetrics } = telemetry;
  const { services, disconnect } = await openServices(state, access, current, telemetry);
  const { commands, playbooks, extension } = registry;
  const accessConfig = () => current().accessConfig;
  const custom = extension.commands;
  const authorizer = openAuthorizer({ current: accessConfig, owner: machineOwner, commands, custom, web: config.web });
  const consoles = createConsoleNotifier();
  const told = new Set<string>();
  const tellOnce = (notice: NoticeInput | null): void => {
    if (notice === null || told.has(notice.key)) return;
    told.add(notice.key);
    // The engine delivers messages before it is open; then the next failure says it.
    const raise = async () => engine.notices.raise(notice);
    raise().catch((error: unknown) => {
      told.delete(notice.key);
      log.error({ err: error }, "a notice about a channel was lost");
    });
  };
  const onShared = (channelRef: ChannelRef) => tellOnce(sharedChannelNotice(current(), channelRef));
  const chats = await openChats({ current, commands, custom, log, onRateLimit: ioMetrics.rateLimit, onShared });
  const engine = await openEngine({
    state,
    services,
    playbooks,
    log,
    observe: telemetry.observe,
    rules: createApprovalPolicy(authorizer, accessConfig, chats.isMember),
    release: describeVersion(),
    guards: features.flatMap(({ runGuard }) => runGuard ?? []),
    // Made with the store, so that no other store has it.
    storeId: sha256((await state.vault.botKey()).publicKey),
    notifiers: [consoles, ...chats.notifiers],
    ...createNoticeRouting(current),
    onChatFailure: ({ channelRef, gone }) => ioMetrics.chatFailure(platformOf(channelRef), gone),
  });
  const parts = { live, saveBlueprints, state, telemetry, services, disconnect, engine, chats };
  return serve({ ...parts, commands, extension, authorizer, consoles, startNotices: registry.notices });
}

interface BotParts extends Pick<BotApiOptions, "commands" | "extension" | "services" | "authorizer"> {
  readonly live: LiveConfig;
  readonly saveBlueprints: () => Promise<void>;
  readonly state: State;
  readonly telemetry: Telemetry;
  readonly disconnect: () => void;
  readonly engine: Engine;
  readonly chats: Chats;
  readonly consoles: ConsoleNotifier;
  /** Raised by a bot that stays, not by one that runs a single command. */
  readonly startNotices: readonly NoticeInput[];
}

/** Lets people reach the engine. */
async function serve(parts: BotParts): Promise<Bot> {
  const { live, state, telemetry, services, engine, chats } = parts;
  const { stateDir, web: webSettings } = live.current();
  let web: WebServer | null = null;
  const guard = createShutdownGuard();
  const api = createBotApi({
    ...parts,
    // Read now: after a git pull, the files are no longer those that run.
    release: readRelease(),
    isMember: chats.isMember,
    findUnreached: chats.findUnreached,
    middleware: [telemetry.requestLog, guard.middleware],
    webUrl: () => web?.url ?? null,
  });
  const stopConsoles = await serveConsole(api, socketPath(stateDir), parts.consoles);
  let monitoring: ReturnType<typeof startBackgroundWork> | undefined;
  let watching: Promise<void> | undefined;
  const logLostNotice = (error: unknown) => telemetry.log.error({ err: error }, "a notice was lost");
  // A token that stays does no harm while its agent is not listed.
  const deleteOldTokens = () =>
    engine.agentTokens
      .keepOnly(parts.authorizer.agents())
      .catch((error: unknown) => telemetry.log.error({ err: error }, "the tokens of removed agents were not deleted"));
  const bot = {
    api,
    keySource: state.keySource,
    async listen() {
      monitoring ??= startBackgroundWork(state, services, engine, parts.authorizer, live.current, telemetry);
      await (watching ??= announceWatching(parts, live.current().watch.off).catch(logLostNotice));
      await raiseStartNotices(parts);
      await deleteOldTokens();
      return chats.listen(api);
    },
    async announceStop(timeoutMs: number) {
      const timeout = AbortSignal.timeout(timeoutMs);
      await watching?.then(() => announceStop(parts, live.current().watch.off, timeout)).catch(logLostNotice);
    },
    reload: () => reload(live, () => deleteOldTokens().then(parts.saveBlueprints), telemetry.reloadLog),
    async drain(timeoutMs: number) {
      guard.close();
      await telemetry.stopping();
      const timeout = AbortSignal.timeout(timeoutMs);
      await Promise.all([monitoring?.stop(timeout), engine.drain(timeout)]);
    },
    async close() {
      await stopConsoles();
      await web?.close();
      await chats.close();
      await monitoring?.stop(AbortSignal.abort());
      await engine.close();
      await telemetry.close();
      parts.disconnect();
      await state.close();
    },
  };
  try {
    web =
      webSettings &&
      (await serveWeb(webSettings, {
        api,
        signIns: engine.signIns,
        hasAgents: () => live.current().accessConfig.agents.length > 0,
        scrub: (text) => state.vault.scrub(text),
        version: readRelease().version,
        log: telemetry.log,
      }));
    const vital = { store: () => state.clusters.list(), engine: () => engine.check() };
    const ready = { commands: () => guard.check(), ...chats.vital, notices: () => noteClosedChannels(engine) };
    const featureRoutes = features.map((feature) => feature.createRoutes?.({ services, engine, log: telemetry.log }));
    const routes: Routes = Object.assign({}, chats.routes, ...featureRoutes);
    return { ...bot, httpUrl: await telemetry.open(vital, ready, routes), webUrl: web?.url ?? null };
  } catch (error) {
    await bot.close();
    throw error;
  }
}

/** A store that is full must not keep the bot from starting. */
async function raiseStartNotices({ startNotices, engine, telemetry: { log } }: BotParts): Promise<void> {
  for (const notice of startNotices) {
    log.warn(`${notice.title}. ${plainText(notice.text)}`);
    await engine.notices.raise(notice).catch((error: unknown) => log.error({ err: error }, "a notice was lost"));
  }
}

/** For the health check, which passes all the same: the bot itself works. */
async function noteClosedChannels({ notices }: Engine): Promise<string | undefined> {
  const closed = await notices.closedChannels();
  return closed.length === 0
    ? undefined
    : closed.map((notice) => describeClosedChannel(notice, systemClock.now())).join(" ");
}

/** Opens a bot with the configuration of this process. */
export const openConfiguredBot = async (): Promise<Bot> => openBot(await liveConfig(() => loadConfig(process.env)));

async function openServices(
  state: State,
  access: NodeAccess,
  current: () => Config,
  { ioMetrics, recordCall }: Telemetry,
): Promise<{ readonly services: Services; readonly disconnect: () => void }> {
  const { linodeToken: token, linodeUrl: baseUrl } = current();
  const cloud = lazyCloud({ token, baseUrl, onCall: recordCall });
  const { close: disconnect, ...nodes } = await access(state, current, ioMetrics.roundTrip, cloud);
  const { clusters, snapshots, availability, usage, metricHistory, monitor, runResults, vault } = state;
  const stored = { clusters, snapshots, availability, usage, metricHistory, monitor, runResults, vault };
  const readBotSafeguards = (cluster: string) => findBotSafeguards(current(), cluster, isService(process.env));
  const lacksAdminRegion = (cluster: string) => current().withoutAdminRegion?.includes(cluster) === true;
  return { services: { ...stored, readBotSafeguards, lacksAdminRegion, clock: systemClock, ...nodes }, disconnect };
}

/** One persistent connection for each machine. Clusters and their generations are kept apart, because their nodes have the same names. */
export async function sshAccess(
  ...[state, current, onRoundTrip, cloud]: Parameters<NodeAccess>
): ReturnType<NodeAccess> {
  const { vault } = state;
  const { privateKey: key } = await vault.botKey();
  const fleets = new Map<string, Fleet>();
  const fleetOf = (...[cluster, { label, hostKey, isRetired = false }]: Parameters<Services["connect"]>): Fleet => {
    const loginKeys = async (node: string) => ({
      ...(await vault.loginKeys(cluster, node)),
      ...(isRetired && { hostKeys: [hostKey] }),
    });
    const id = [cluster, label, isRetired].join();
    const fleet = fleets.get(id) ?? createFleet({ key, loginKeys, onRoundTrip });
    fleets.set(id, fleet);
    return fleet;
  };
  return {
    cloud,
    portScanner: createPortScanner(current().scanFrom),
    connect: (cluster, node) =>
      fleetOf(cluster, node).target({
        name: node.name,
        host: node.ipv4.address,
        port: node.sshPort,
        otherPorts: node.sshPort === 322 ? [22] : [322],
        hostKey: node.hostKey,
      }),
    close: () => fleets.forEach((fleet) => fleet.close()),
  };
}
