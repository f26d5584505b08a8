import PQueue from "p-queue";
import type { Alert } from "#cluster/observation/alert.ts";
import type { SiteSurvey } from "#cluster/health/site-survey.ts";
import { periodicCheck } from "#cluster/observation/periodic-check.ts";
import type { ChangingRun, CheckRound, CheckRoundRecord } from "#core/monitoring/monitoring.ts";
import type { Notice } from "#core/monitoring/notice.ts";
import type { SiteHealth } from "#core/monitoring/site-health.ts";
import type { Services } from "#core/run/services.ts";
import { selectNotices } from "#engine/notices/notice-row.ts";
import { raiseNotice, resolveNotice } from "#engine/notices/raise-notice.ts";
import { updateNotice } from "#engine/notices/update-notice.ts";
import { checkSiteHealth } from "#features/hosting/availability/checks/site-alerts.ts";
import { runCheckRound } from "#monitor/check-round.ts";
import { initialMonitorState, type CheckRoundContext, type MonitorState } from "#monitor/monitor-state.ts";
import { createProviderCache } from "#monitor/provider-cache.ts";
import type { Sql } from "#store/sql/store.ts";
import { aCluster, aSite } from "../fixtures/cluster.ts";
import { watchedNodes } from "../bot/monitored-nodes.ts";

export const cluster = aCluster({ name: "prod", sites: [aSite("shop")] });
export const start = Date.parse("2027-01-04T03:00:00Z");
const roundMs = 12_000;
const recoveryPoints = { databases: start - 60_000, files: start - 600_000 };

export type Fault = (stage: AlertStage) => void;

/** A cluster under the product's own check rounds, whose notices go to a store. */
class AlertStage {
  readonly nodes = watchedNodes(cluster);
  cluster = cluster;
  /** How the shop differs from a healthy site. */
  shop: Partial<SiteHealth> = {};
  /** What the periodic checks find. */
  found: readonly Alert[] = [];
  features: CheckRoundContext["features"] = [];
  /** What the vault has of the backups. */
  backups: { readonly restoring?: object } | null = {};
  runs: readonly ChangingRun[] = [];
  /** Names of the nodes that have missed a ping before the next round. */
  stopped: readonly string[] = [];
  round: CheckRound | undefined;
  now = start;
  openKeys: readonly string[] = [];
  #state = initialMonitorState;
  readonly #sql: Sql;

  constructor(sql: Sql) {
    this.#sql = sql;
  }

  heal(): void {
    this.nodes.heal();
    [this.cluster, this.shop, this.found] = [cluster, {}, []];
  }

  /** Runs check rounds, and returns all notices so far. */
  async look(rounds: number): Promise<Notice[]> {
    for (let round = 0; round < rounds; round += 1) {
      this.now += roundMs;
      const { kept } = await runCheckRound(this.#createContext(), this.cluster, this.#state);
      this.#state = JSON.parse(JSON.stringify(kept.state)) as MonitorState;
      [this.round, this.stopped] = [kept.round, []];
      this.openKeys = kept.round.open.map(({ key }) => key);
      await this.#store(kept);
    }
    return selectNotices(this.#sql, "topic = 'watch' order by first_at");
  }

  /** The lines below the cards. */
  async listReplies(name: "timeline" | "resolved"): Promise<string[]> {
    const rows = await this.#sql.all("select text from outbox where id like ? order by seq", [`line:%:${name}%`]);
    return rows.flatMap(({ text }) => String(text).split("\n"));
  }

  async #store({ raised, updated = [], resolved }: CheckRoundRecord): Promise<void> {
    const context = { at: this.now, routesFor: () => [{ channelRef: "slack:C1", quiet: null, calls: [] }] };
    for (const resolution of resolved) await resolveNotice(this.#sql, resolution.key, this.now, resolution);
    for (const update of updated) await updateNotice(this.#sql, update, context);
    for (const notice of raised) await raiseNotice(this.#sql, notice, context);
  }

  #createContext(): CheckRoundContext {
    const services = {
      ...this.nodes.reached,
      clock: { now: () => this.now, monotonic: () => this.now, sleep: () => Promise.withResolvers().promise },
      monitor: { round: async () => ({ open: [], backups: { recoveryPoints } }) },
      vault: { backups: { read: async () => this.backups } },
      availability: { listRuns: async () => [] },
    } as unknown as Services;
    const sites: SiteHealth[] = [{ site: "shop", state: "up", probe: null, errors: null, servers: [], ...this.shop }];
    const survey: SiteSurvey = {
      listFacts: () => ({}),
      conclude: async () => sites,
      spotCheck: async () => sites,
      findAlerts: (judged) => checkSiteHealth(services, cluster.blueprint.name, judged),
    };
    const evaluate = () => ({ results: [{ alerts: this.found, unknown: [] }] });
    return {
      services,
      provider: createProviderCache(services),
      features: [{ createSiteSurvey: async () => survey }, ...this.features],
      schedules: [
        {
          ...periodicCheck({ name: "scene", everyMs: roundMs, evaluate }),
          keyPrefixes: this.found.map(({ key }) => key),
        },
      ],
      slots: { sound: new PQueue({ concurrency: 9 }), silent: new PQueue({ concurrency: 9 }) },
      changes: async () => this.runs,
      mutes: async () => [],
      stopped: this.stopped,
      signal: new AbortController().signal,
    };
  }
}

/** Empties the store of notices, and lets monitoring see the healthy cluster once. */
export async function createAlertStage(sql: Sql): Promise<AlertStage> {
  await sql.run("delete from outbox");
  await sql.run("delete from notices");
  const stage = new AlertStage(sql);
  await stage.look(1);
  return stage;
}
