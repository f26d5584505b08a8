import { createBotApi } from "#app/bot-api.ts";
import { release } from "#test/harness/fixtures/release.ts";
import type { AccessConfig } from "#auth/access-config.ts";
import { createApprovalPolicy, openAuthorizer } from "#auth/authorize.ts";
import { NotifyConfig, routesFor } from "#chat/notification-routes.ts";
import type { Notice } from "#core/monitoring/notice.ts";
import { Secret } from "#core/util/secret.ts";
import type { Services } from "#core/run/services.ts";
import type { RunEvent } from "#core/run/run-events.ts";
import { openEngine } from "#engine/engine.ts";
import { openRegistry } from "#config/registry/registry.ts";
import { serviceUser } from "#cli/service/host.ts";
import { Monitor } from "#monitor/monitor.ts";
import { createNightJob } from "#background/nights/job.ts";
import { openState } from "#store/state.ts";
import { key } from "#test/harness/engine.ts";
import type { FakeNotifier } from "#test/harness/bot/fake-notifier.ts";
import { simulateCloud } from "./cloud.ts";
import { connectTo, rememberClusters } from "./nodes.ts";
import type { World } from "./world.ts";
import { features } from "#bot/features.ts";

const { commands, playbooks } = await openRegistry(null);

const quiet = { from: "22:00", to: "08:00", timezone: "Europe/Berlin" };
const notify = NotifyConfig.notify.parse([{ channel: "ops", on: ["watch", "failed"], mention: ["alice"], quiet }]);

/** What outlives a bot. */
export interface Surroundings {
  readonly stateDir: string;
  readonly world: World;
  readonly chat: FakeNotifier;
  readonly access: () => AccessConfig;
  /** Hears each notice when it is raised. */
  readonly onNotice: (notice: Notice) => void;
  readonly onEvent: (event: RunEvent) => void;
  readonly onError: (error: unknown) => void;
}

/** The parts of a bot, joined as in `openBot`; a test calls monitoring and the keeper of the nights itself. */
export async function openNightBot({ stateDir, world, chat, access, onNotice, onEvent, onError }: Surroundings) {
  const { clock } = world;
  const state = await openState({ stateDir, databaseUrl: null }, { NONET_KEY: key }, clock.now);
  state.vault.giveFencing({ url: "https://linode.example.org", token: new Secret("simulated") });
  const { snapshots, metricHistory, vault } = state;
  const clusters = rememberClusters(state.clusters);
  const services: Services = {
    availability: state.availability,
    usage: state.usage,
    runResults: state.runResults,
    clusters,
    snapshots,
    metricHistory,
    vault,
    clock,
    monitor: state.monitor,
    cloud: simulateCloud(world),
    connect: connectTo(world, clusters),
    portScanner: { scan: async () => null },
  };
  const authorizer = openAuthorizer({ current: access, owner: serviceUser, commands });
  const engine = await openEngine({
    state,
    services,
    playbooks,
    storeId: "store",
    notifiers: [chat],
    log: { error: (context: object) => onError(context) },
    rules: createApprovalPolicy(authorizer, access),
    routesFor: (notice, at) => {
      if ("id" in notice) onNotice(notice as Notice);
      return routesFor({ notify, accessConfig: access() }, notice, at);
    },
    observe: async (opened) => void opened.subscribe(null, onEvent),
  });
  const stopping = new AbortController();
  const { signal } = stopping;
  const monitor = new Monitor(
    {
      services,
      monitorStore: engine.monitorStore,
      mutes: engine.mutes,
      features,
      onError,
      settings: () => ({ interval: 10, off: [] }),
      record: async () => undefined,
      onDecision: () => undefined,
      onRound: () => undefined,
    },
    signal,
  );
  return {
    state,
    services,
    engine,
    monitor,
    api: createBotApi({ commands, release, services, engine, authorizer }),
    visit: createNightJob({ services, engine, rules: authorizer, hasChat: () => true, signal }),
    async close() {
      stopping.abort();
      await engine.close();
      await state.close();
    },
  };
}

export type NightBot = Awaited<ReturnType<typeof openNightBot>>;
